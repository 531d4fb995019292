using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Origins;

public sealed class ReplacedStringTests
{
    private const int Length = 1_000_000;

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    private readonly OriginWorld _cluster = new(nodes: 3);

    private TestWorld World => _cluster.World;

    [Fact]
    public void An_acknowledged_edit_survives_a_concurrent_plain_write_and_the_loss_of_its_leader()
    {
        (NodeId leader, NodeId follower) = (_cluster.LeaderOf("k"), _cluster.OtherThanLeadersOf("k"));
        World.RunAll(follower, $"setrange k {Length} x");
        CausalContext? read = World.Get(follower, OrderWorld.Key).Value.Context;

        // The plain write reaches only the followers, and of the leader's messages only the edit does.
        World.Loses = (from, to, message) => from.Node != to.Node
            && (from.Node == leader ? !HasEdit(message) : to.Node == leader && message is not RaftEnvelopes);
        ulong put = World.StartPut(follower, OrderWorld.Key, "plain", read, OrderWorld.Unordered);
        World.Advance(Moment);
        World.RunAll(leader, "append k y").ShouldBe([$"{Length + 2}"]);

        _cluster.Kill(leader);
        World.Loses = (from, to, _) => (from.Node == leader) != (to.Node == leader);

        World.Wait<PutResponse>(put).Result.Error.ShouldBeNull();
        World.Get(follower, OrderWorld.Key).Value.Siblings.Select(static one => one.Value.Length).Order().ShouldBe([5, Length + 2]);
    }

    private static bool HasEdit(Message message) =>
        message is RaftEnvelopes { Envelopes: [{ Message: AppendRequest { Entries: [{ Bytes: < Length }] } }] };
}
