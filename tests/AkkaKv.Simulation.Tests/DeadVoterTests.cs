using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>An operator declares voters of a replicated log dead.</summary>
public sealed class DeadVoterTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void A_prepare_is_settled_although_another_group_has_no_majority_left(int replicas, int writesLeft)
    {
        var cluster = new RacingCluster(replicas: replicas);
        SimNode dead = cluster.LeaderOf(cluster.B);
        LogDrills.CommitWithoutDecision(cluster);
        cluster.Kill(dead);

        // The coordinator gives up its decision meanwhile.
        cluster.Pass(seconds: 5);
        cluster.Network.Loses = null;

        cluster.BeginChange(new StagedChange(ChangeKind.Leave, dead.Id, null, true));
        cluster.Settle();

        Booking both = cluster.Commit(cluster.Origin, (cluster.A, StepVerb.Read), (cluster.B, StepVerb.Read));
        both.Steps.Select(static step => step.Found!.Length).ShouldBe([writesLeft, writesLeft]);
    }

    [Fact]
    public void An_abort_keeps_a_write_whose_last_copy_is_in_the_tail_of_a_joining_node()
    {
        var cluster = new RacingCluster();
        cluster.Network.Loses = static (_, to, _) => IsOfTransfers(to);
        cluster.BeginJoin();
        cluster.Pass(seconds: 3);
        Account account = RacingCluster.Accounts(index: 0).First(one => cluster.GroupOf(one).RankOf(cluster.Spare.Id) >= 0);
        (SimNode leader, SimNode[] followers) = (cluster.LeaderOf(account), cluster.FollowersOf(account));
        cluster.Network.Loses = (_, to, part) =>
            IsOfTransfers(to) || part is Heartbeat || (part is AppendRequest && to.Node == followers[1].Id);
        Booking write = cluster.Succeed(cluster.Command(leader, account, StepVerb.Set));
        cluster.Kill(leader, followers[0]);
        cluster.Network.Loses = null;

        cluster.Decide(to => new TopologyAbortRequest([leader.Id, followers[0].Id], to));
        cluster.Settle();

        cluster.Succeed(cluster.PlainRead(followers[1], account, r: 1)).Steps[0].Found.ShouldBe([write.Number]);
    }

    private static bool IsOfTransfers(Address to) => to.Role is ActorRole.TransferSource or ActorRole.AntiEntropy;
}
