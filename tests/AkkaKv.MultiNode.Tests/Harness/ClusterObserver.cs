using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Sharding;
using AkkaCluster = Akka.Cluster.Cluster;

namespace AkkaKv.MultiNode.Tests.Harness;

/// <summary>
/// A member of the servers' Akka cluster without a node: it hosts no shard and asks AkkaKv for no change. It sees what any program
/// in that cluster sees, and has a proxy of the shard region.
/// </summary>
internal sealed class ClusterObserver
{
    private const string ServerRole = "akkakv";

    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(3);

    private readonly TestConductor _conductor;
    private readonly int _partitions;

    private ClusterObserver(ActorSystem system, TestConductor conductor, int partitions, IActorRef region) =>
        (Cluster, _conductor, _partitions, Region) = (AkkaCluster.Get(system), conductor, partitions, region);

    public AkkaCluster Cluster { get; }

    /// <summary>The proxy of the servers' shard region.</summary>
    public IActorRef Region { get; }

    /// <summary>The servers that the Akka cluster counts as up, the oldest first: that one has the shard coordinator.</summary>
    public IReadOnlyList<Role> Oldest =>
        [.. Servers.Where(member => member.Status == MemberStatus.Up).Order(Member.AgeOrdering).Select(member => RoleOf(member.Address))];

    /// <summary>Every member that any member found unreachable since the observer joined.</summary>
    public ConcurrentQueue<string> Unreachable { get; } = new();

    private IEnumerable<Member> Servers => Cluster.State.Members.Where(member => member.HasRole(ServerRole));

    /// <summary>Joins the servers' Akka cluster, and waits until all of them are members.</summary>
    /// <param name="seeds">The servers that are asked to let the observer in.</param>
    public static async Task<ClusterObserver> JoinAsync(ActorSystem system, TestConductor conductor, int partitions, Role[] seeds)
    {
        var observer = new ClusterObserver(system, conductor, partitions, await ReplicaSharding.StartProxyAsync(system, partitions));
        IActorRef watch = system.ActorOf(Props.Create(() => new ReachabilityWatch(observer.Unreachable)));
        observer.Cluster.Subscribe(
            watch, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.UnreachableMember));
        observer.Cluster.JoinSeedNodes([.. seeds.Select(seed => seed.Address)]);
        await observer.UntilMembersAsync(conductor.Roles);
        return observer;
    }

    /// <summary>The number that distinguishes the server's member from those of its other starts; null if it has no member.</summary>
    public int? IncarnationOf(Role role) => Servers.FirstOrDefault(member => member.Address == role.Address)?.UniqueAddress.Uid;

    /// <summary>Waits until exactly these servers are members of the Akka cluster, up and reachable.</summary>
    public Task UntilMembersAsync(IReadOnlyList<Role> roles) => Wait.UntilAsync(
        $"the members of the Akka cluster are {string.Join(", ", roles)}",
        () => Servers.Count() == roles.Count && Oldest.ToHashSet().SetEquals(roles) && Cluster.State.Unreachable.IsEmpty);

    /// <summary>Waits until every shard is on the first of its owners that is among the given roles.</summary>
    /// <returns>How many shards each server has.</returns>
    public async Task<string> UntilShardsFollowTheRingAsync(IReadOnlyList<Role> reachable)
    {
        string last = "";
        try
        {
            return await Wait.ForAsync("each shard is on the first reachable owner of the ring", async () =>
            {
                IReadOnlyDictionary<string, string> expected = await ExpectedAsync(reachable);
                if (await PlacedAsync() is not { } placed)
                    return null;
                last = CountsOf(placed);
                return placed.Count == expected.Count && placed.All(shard => expected[shard.Key] == shard.Value) ? last : null;
            });
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"{late.Message} Placed at last: {last}.", late);
        }
    }

    // Null while no coordinator answers, or a server that it counts on does not answer it.
    private async Task<IReadOnlyDictionary<string, string>?> PlacedAsync()
    {
        try
        {
            var stats = await Region.Ask<ClusterShardingStats>(new GetClusterShardingStats(AskMax), 2 * AskMax);
            if (stats.Regions.Values.Any(region => region.Failed.Count > 0))
                return null;
            var places = stats.Regions
                .SelectMany(region => region.Value.Stats.Keys.Select(shard => (Shard: shard, At: RoleOf(region.Key).Name)))
                .ToLookup(placed => placed.Shard, placed => placed.At, StringComparer.Ordinal);
            return places.ToDictionary(shard => shard.Key, shard => string.Join(" and ", shard), StringComparer.Ordinal);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private async Task<IReadOnlyDictionary<string, string>> ExpectedAsync(IReadOnlyList<Role> reachable) =>
        (await reachable[0].Diagnostics.RingAsync()).Value.Owners.Index().ToDictionary(
            partition => PartitionShards.ShardOf(partition.Index, _partitions),
            partition => partition.Item.First(owner => reachable.Any(role => role.Name == owner)),
            StringComparer.Ordinal);

    private Role RoleOf(Address address) => _conductor.Roles.Single(role => role.Address == address);

    private static string CountsOf(IReadOnlyDictionary<string, string> placed) => string.Join(
        ", ", placed.Values.CountBy(name => name).Select(count => $"{count.Key} {count.Value}").Order(StringComparer.Ordinal));

    private sealed class ReachabilityWatch : ReceiveActor
    {
        public ReachabilityWatch(ConcurrentQueue<string> unreachable) =>
            Receive<ClusterEvent.UnreachableMember>(found => unreachable.Enqueue(found.Member.ToString()));
    }
}
