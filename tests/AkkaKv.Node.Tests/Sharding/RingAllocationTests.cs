using System.Collections.Immutable;
using Akka.Actor;
using Akka.TestKit.Xunit;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Sharding;

namespace AkkaKv.Node.Tests.Sharding;

/// <summary>Where shards are placed, and which are moved.</summary>
public sealed class RingAllocationTests : TestKit
{
    private const int Partitions = 64;

    private static readonly NodeId[] Names = [new("node-1"), new("node-2"), new("node-3"), new("node-4")];

    private readonly Dictionary<NodeId, IActorRef> _regions;
    private readonly HashSet<NodeId> _unreachable = [];
    private RingSnapshot _ring = RingOf(1, Names[..3]);
    private bool _isProxyReachable = true;

    public RingAllocationTests()
        : base("akka { loglevel = WARNING, stdout-loglevel = OFF }") =>
        _regions = Names.ToDictionary(name => name, name => (IActorRef)CreateTestProbe(name.Name).Ref);

    private RingAllocation Strategy => new(
        new ShardPlacement(() => _ring),
        regions => _regions.Where(pair => regions.Contains(pair.Value) && !_unreachable.Contains(pair.Key)).ToDictionary(pair => pair.Value, pair => pair.Key),
        () => _isProxyReachable);

    [Fact]
    public async Task Each_shard_lies_on_the_first_owner_of_the_ring()
    {
        for (int partition = 0; partition < Partitions; partition++)
            (await AllocateAsync(partition, Names[1], Names[..3])).ShouldBe(_ring.OwnersOf(partition)[0]);

        (await Strategy.Rebalance(AsTheRingNames(), ImmutableHashSet<string>.Empty)).ShouldBeEmpty();
    }

    [Fact]
    public async Task While_the_first_owner_is_away_the_next_takes_the_shard_and_hands_it_back()
    {
        int partition = Enumerable.Range(0, Partitions).First(each => _ring.OwnersOf(each)[0] == Names[2]);
        NodeId second = _ring.OwnersOf(partition)[1];

        (await AllocateAsync(partition, Names[0], Names[..2])).ShouldBe(second);
        var away = Lying(Names[..2]).SetItem(_regions[second], ImmutableList.Create(ShardOf(partition)));
        (await Strategy.Rebalance(away, ImmutableHashSet<string>.Empty)).ShouldBeEmpty();

        (await Strategy.Rebalance(away.Add(_regions[Names[2]], ImmutableList<string>.Empty), ImmutableHashSet<string>.Empty)).ShouldBe([ShardOf(partition)]);
    }

    [Fact]
    public async Task A_shard_on_an_unreachable_member_is_not_moved()
    {
        var placed = AsTheRingNames();
        _unreachable.Add(Names[2]);

        (await Strategy.Rebalance(placed, ImmutableHashSet<string>.Empty)).ShouldBeEmpty();
        int partition = Enumerable.Range(0, Partitions).First(each => _ring.OwnersOf(each)[0] == Names[2]);
        (await AllocateAsync(partition, Names[0], Names[..3])).ShouldBe(_ring.OwnersOf(partition)[1]);
    }

    [Fact]
    public async Task No_shard_moves_while_a_region_or_a_proxy_cannot_confirm_the_hand_off()
    {
        var placed = AsTheRingNames();
        _ring = RingOf(2, Names);
        _unreachable.Add(Names[2]);
        (await Strategy.Rebalance(placed, ImmutableHashSet<string>.Empty)).ShouldBeEmpty();

        _unreachable.Clear();
        _isProxyReachable = false;
        (await Strategy.Rebalance(placed, ImmutableHashSet<string>.Empty)).ShouldBeEmpty();

        _isProxyReachable = true;
        (await Strategy.Rebalance(placed, ImmutableHashSet<string>.Empty)).ShouldNotBeEmpty();
    }

    [Fact]
    public async Task A_new_ring_moves_what_it_names_elsewhere_a_bounded_number_at_once()
    {
        var placed = AsTheRingNames();
        _ring = RingOf(2, Names);
        string[] misplaced = [.. Enumerable.Range(0, Partitions)
            .Where(partition => !placed[_regions[_ring.OwnersOf(partition)[0]]].Contains(ShardOf(partition))).Select(ShardOf)];
        misplaced.ShouldNotBeEmpty();

        IImmutableSet<string> moved = await Strategy.Rebalance(placed, ImmutableHashSet<string>.Empty);

        moved.Order(StringComparer.Ordinal).ShouldBe(misplaced.Order(StringComparer.Ordinal).Take(RingAllocation.MovesMax));
        (await Strategy.Rebalance(placed, moved)).Intersect(moved).ShouldBeEmpty();
    }

    private static string ShardOf(int partition) => PartitionShards.ShardOf(partition, Partitions);

    private static RingSnapshot RingOf(long epoch, NodeId[] members) =>
        RingSnapshot.Of(new RingTopology(epoch, Partitions, 3, [.. members.Select(member => new RingMember(member))]));

    private async Task<NodeId> AllocateAsync(int partition, NodeId requester, NodeId[] present)
    {
        IActorRef region = await Strategy.AllocateShard(_regions[requester], ShardOf(partition), Lying(present));
        return _regions.Single(pair => pair.Value.Equals(region)).Key;
    }

    private ImmutableDictionary<IActorRef, IImmutableList<string>> Lying(NodeId[] present) =>
        present.ToImmutableDictionary(node => _regions[node], _ => (IImmutableList<string>)ImmutableList<string>.Empty);

    private ImmutableDictionary<IActorRef, IImmutableList<string>> AsTheRingNames() => Names.ToImmutableDictionary(
        node => _regions[node],
        node => (IImmutableList<string>)Enumerable.Range(0, Partitions).Where(partition => _ring.OwnersOf(partition)[0] == node).Select(ShardOf).ToImmutableList());
}
