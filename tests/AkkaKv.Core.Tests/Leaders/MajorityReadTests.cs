using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Leaders;

public sealed class MajorityReadTests
{
    private static readonly EntryKey Key = EntryKey.FromText("carts", "k");
    private static readonly StoreKey Stored = StoreKey.Of(Key.Bucket, Key.Name.Span);

    private readonly OriginWorld _cluster = new(nodes: 3);

    private TestWorld World => _cluster.World;

    [Fact]
    public void A_refilling_leader_misses_no_plain_write_of_its_lost_disk_and_hands_over()
    {
        NodeId leader = _cluster.LeaderOf("k");
        NodeId[] followers = [.. World.Nodes.Except([leader])];
        PutOnlyAt(followers[1]);
        World.Post(ReplicaAt(leader), new CompletenessChanged(Completeness.Refilling));
        World.Loses = (from, to, _) => from.Node == followers[1] && to.Node == leader;

        Increment(leader).ShouldBe($"{KvOutcome.NotAttempted}");

        World.Advance(TimeSpan.FromSeconds(1));
        Increment(followers[0]).ShouldBe("42");
    }

    [Fact]
    public void A_follower_that_sends_its_version_spares_the_leader_a_round_trip()
    {
        NodeId follower = World.Nodes.Except([_cluster.LeaderOf("k")]).First();
        World.Trace.Clear();

        Increment(follower).ShouldBe("1");
        Increment(follower).ShouldBe("2");

        World.Trace.ShouldNotContain(sent => sent.Message is ReplicaReadRequest && sent.From.Node != sent.To.Node);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_leader_gets_a_plain_write_that_the_origin_has_or_has_lost(bool hasLost)
    {
        NodeId[] followers = [.. World.Nodes.Except([_cluster.LeaderOf("k")])];
        PutOnlyAt(followers[hasLost ? 1 : 0]);
        if (hasLost)
            World.Post(ReplicaAt(followers[0]), new CompletenessChanged(Completeness.Refilling));
        else
            World.Loses = (from, _, message) => from.Node == followers[1] && message is ReplicaReadResponse;

        Increment(followers[0]).ShouldBe("42");
    }

    [Fact]
    public void A_refilling_leader_asks_the_third_voter_although_the_origin_has_answered()
    {
        NodeId leader = _cluster.LeaderOf("k");
        NodeId[] followers = [.. World.Nodes.Except([leader])];
        PutOnlyAt(followers[1]);
        World.Post(ReplicaAt(leader), new CompletenessChanged(Completeness.Refilling));

        Increment(followers[0]).ShouldBe("42");
    }

    private void PutOnlyAt(NodeId node)
    {
        var content = new ValueContent("41"u8.ToArray(), null, WrittenAtMillis: 1);
        ulong put = World.Ask(ReplicaAt(node), to => new ReplicaPutRequest(Stored, VersionVector.Empty, content, true, 0, to));
        World.Wait<ReplicaPutResponse>(put).Outcome.ShouldBe(ReplicaOutcome.Done);
    }

    private Address ReplicaAt(NodeId node) => new(node, ActorRole.Replica, (ulong)World.Ring.PartitionOf(Stored));

    private string Increment(NodeId node) =>
        World.Finish(World.Ask(node, to => new GatewayOperationRequest(Key, OrderWorld.CommandOf("incr k"), RequestOptions.Default, to)));
}
