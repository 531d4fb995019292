using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>A restarted node is ready only when another owner may stop.</summary>
public sealed class CatchUpTests
{
    private readonly OriginWorld _cluster = new(nodes: 3);

    private TestWorld World => _cluster.World;

    private NodeId Follower => _cluster.OtherThanLeadersOf("k");

    [Fact]
    public void A_restarted_follower_of_an_idle_log_reaps_its_last_tombstones()
    {
        World.RunAll(_cluster.LeaderOf("k"), "set k 1", "del k").ShouldBe(["OK", "1"]);
        World.Advance(TimeSpan.FromSeconds(3));
        World.Restart(Follower);

        World.Advance(TimeSpan.FromMinutes(15));

        World.Nodes.Where(node => !World.Stores[node].Object(StoreKey.Of("db0", "k"u8)).IsEmpty).ShouldBeEmpty();
    }

    [Fact]
    public void A_restarted_member_catches_up_until_it_has_the_committed_entries()
    {
        World.Loses = (_, to, message) => to.Node == Follower && OrderWorld.IsAppend(message);
        World.RunAll(_cluster.LeaderOf("k"), "set k 1").ShouldBe(["OK"]);

        World.Restart(Follower);
        World.Advance(TimeSpan.FromSeconds(5));
        IsCatchingUp(Follower).ShouldBeTrue();

        World.Loses = (_, _, _) => false;
        World.Advance(TimeSpan.FromSeconds(2));
        IsCatchingUp(Follower).ShouldBeFalse();
    }

    [Fact]
    public void A_member_without_a_majority_does_not_wait_for_a_leader()
    {
        World.Restart(Follower);
        World.Split(Follower);
        World.Advance(TimeSpan.FromSeconds(2));

        IsCatchingUp(Follower).ShouldBeFalse();
    }

    [Fact]
    public void A_member_that_reaches_only_a_follower_waits_for_a_bounded_time()
    {
        NodeId[] ends = [Follower, _cluster.LeaderOf("k")];
        World.Loses = (from, to, _) => from.Node != to.Node && ends.Contains(from.Node) && ends.Contains(to.Node);
        World.Restart(Follower);
        World.Disconnect(ends[0], ends[1]);

        World.Advance(TimeSpan.FromSeconds(1));
        IsCatchingUp(Follower).ShouldBeTrue();
        World.Advance(TimeSpan.FromSeconds(3));
        IsCatchingUp(Follower).ShouldBeFalse();
    }

    private bool IsCatchingUp(NodeId node) => World.TakeReply<CatchUpResponse>(
        World.Ask(new Address(node, ActorRole.Groups, 0), static caller => new CatchUpRequest(caller))).IsCatchingUp;
}
