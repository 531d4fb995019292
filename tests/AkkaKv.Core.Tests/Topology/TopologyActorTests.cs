using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using static AkkaKv.Core.Tests.Topology.TopologyWorld;

namespace AkkaKv.Core.Tests.Topology;

public sealed class TopologyActorTests
{
    [Fact]
    public void A_cluster_is_founded_once_all_members_have_reported()
    {
        var world = new TopologyWorld(1);
        world.Crash(Named(3));
        world.Advance(TimeSpan.FromSeconds(30));
        world.History.Keys.ShouldBe([1]);
        world.View(Named(1)).Waiting.Text.ShouldContain("node-3 has been unreachable");
        TopologyChangeResponse refused = world.Stage(Named(1), new StagedChange(ChangeKind.Leave, Named(2), null));
        refused.IsDone.ShouldBeFalse();
        refused.Detail.Text.ShouldContain("node-3");

        world.Start(Named(3));
        world.Until(() => world.IsSettled(), "founded");
        ClusterConfiguration founded = world.History[2];
        founded.Members.Select(member => member.StoreId).ShouldBe(founded.Members.Select(member => world.DiskOf(member.Node).StoreId));
        world.Wanted[Named(2)].ClusterId.ShouldBe(founded.ClusterId);
        world.View(Named(2)).Waiting.Text.ShouldBeEmpty();
    }

    [Fact]
    public void A_founder_that_loses_its_directory_is_not_recorded_with_the_old_one()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var world = new TopologyWorld(seed);
            world.Crash(Named(3));
            world.Advance(TimeSpan.FromSeconds(5));
            world.Crash(Named(2));
            world.Wipe(Named(2));
            world.Start(Named(2));
            world.Start(Named(3));
            world.Until(() => world.IsSettled(), $"founded, seed {seed}");
            world.History[2].Members.Select(member => member.StoreId)
                .ShouldBe(world.History[2].Members.Select(member => world.DiskOf(member.Node).StoreId));
        }
    }

    [Fact]
    public void A_single_node_founds_itself()
    {
        var world = new TopologyWorld(2, nodes: 1);
        world.Until(() => world.IsSettled(), "founded");
    }

    [Fact]
    public void A_join_goes_through_all_phases_in_order()
    {
        TopologyWorld world = Founded(3);
        Join(world, 4);
        TopologyPlanResponse plan = world.AskNow<TopologyPlanResponse>(Named(2), to => new TopologyPlanRequest(to));
        plan.Plan!.Moves.ShouldAllBe(move => move.To == Named(4).Name);
        world.Commit(Named(2)).IsDone.ShouldBeTrue();
        world.Until(() => world.IsSettled(4), "joined");
        world.History.Values.Select(configuration => configuration.Phase).Distinct().ShouldBe(
            [TopologyPhase.Settled, TopologyPhase.WriteBothReadOld, TopologyPhase.WriteBothReadNew, TopologyPhase.WriteNew]);
        ClusterConfiguration last = world.History.Values.Last();
        last.Members.Select(member => member.Node).ShouldBe([Named(1), Named(2), Named(3), Named(4)]);
        last.Members[3].StoreId.ShouldBe(world.DiskOf(Named(4)).StoreId);
        world.Wanted[Named(1)].Others.Count.ShouldBe(3);
    }

    [Fact]
    public void A_node_that_left_learns_of_it_and_reports_it()
    {
        TopologyWorld world = Founded(4);
        world.Stage(Named(1), new StagedChange(ChangeKind.Leave, Named(1), null)).IsDone.ShouldBeTrue();
        world.Commit(Named(1)).IsDone.ShouldBeTrue();
        world.Until(() => world.IsSettled(3), "left");
        world.Advance(TimeSpan.FromSeconds(20));
        world.View(Named(1)).Waiting.Text.ShouldContain($"node-1 left the cluster in epoch {world.History.Keys.Last()}");
        world.Wanted[Named(1)].Others.Count.ShouldBe(3);
        world.Wanted[Named(2)].Others.Select(member => member.Node).ShouldBe([Named(3), Named(4)]);
        world.Stage(Named(1), new StagedChange(ChangeKind.Leave, Named(2), null)).Detail.Text.ShouldContain("is not a member");
    }

    [Fact]
    public void Concurrent_operators_see_the_same_staged_changes()
    {
        TopologyWorld world = Founded(5);
        ulong first = world.Ask(Named(1), to => new TopologyStageRequest(new StagedChange(ChangeKind.Leave, Named(4), null), false, to));
        var weight = new StagedChange(ChangeKind.Weight, Named(5), new RingMember(Named(5), 2));
        ulong second = world.Ask(Named(2), to => new TopologyStageRequest(weight, false, to));
        world.Advance(TimeSpan.FromSeconds(6));
        world.Answer<TopologyChangeResponse>(first)!.IsDone.ShouldBeTrue();
        world.Answer<TopologyChangeResponse>(second)!.IsDone.ShouldBeTrue();
        world.History.Values.Last().Staged.Count.ShouldBe(2);
    }

    [Fact]
    public void A_commit_of_a_plan_that_has_changed_is_refused()
    {
        TopologyWorld world = Founded(5);
        world.Stage(Named(1), new StagedChange(ChangeKind.Leave, Named(4), null)).IsDone.ShouldBeTrue();
        long seen = world.AskNow<TopologyPlanResponse>(Named(1), to => new TopologyPlanRequest(to)).Plan!.Epoch;
        world.Stage(Named(2), new StagedChange(ChangeKind.Leave, Named(5), null)).IsDone.ShouldBeTrue();
        TopologyChangeResponse refused = world.AskNow<TopologyChangeResponse>(Named(1), to => new TopologyCommitRequest(seen, to));
        refused.IsDone.ShouldBeFalse();
        refused.Detail.Text.ShouldContain("Get the plan again");
        world.AskNow<TopologyChangeResponse>(
            Named(3), to => new TopologyStageRequest(new StagedChange(ChangeKind.Leave, Named(5), null), true, to)).IsDone.ShouldBeTrue();
        world.History.Values.Last().Staged.Count.ShouldBe(1);
        world.Abort(Named(3)).IsDone.ShouldBeTrue();
        world.History.Values.Last().Staged.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(TopologyPhase.WriteBothReadOld)]
    [InlineData(TopologyPhase.WriteBothReadNew)]
    [InlineData(TopologyPhase.WriteNew)]
    public void No_phase_ends_before_all_members_are_done(TopologyPhase phase)
    {
        TopologyWorld world = Founded(3);
        Join(world, 4);
        StopIn(world, phase);
        world.Advance(TimeSpan.FromMinutes(1));
        world.History.Values.Last().Phase.ShouldBe(phase);
        world.View(Named(2)).Waiting.Text.ShouldContain("node-3 has not entered epoch");

        world.Idle.Add(Named(3));
        world.Busy.Clear();
        world.Advance(TimeSpan.FromMinutes(1));
        if (phase != TopologyPhase.WriteBothReadNew)
        {
            world.History.Values.Last().Phase.ShouldBe(phase);
            world.View(Named(1)).Waiting.Text.ShouldContain("node-3 has not started its work");
        }

        world.Idle.Clear();
        world.Until(() => world.IsSettled(4), "joined");
    }

    [Theory]
    [InlineData(TopologyPhase.WriteBothReadOld)]
    [InlineData(TopologyPhase.WriteBothReadNew)]
    [InlineData(TopologyPhase.WriteNew)]
    public void A_crash_of_any_member_in_any_phase_only_delays_the_change(TopologyPhase phase)
    {
        for (int crashed = 1; crashed <= 4; crashed++)
        {
            TopologyWorld world = Founded(3, (ulong)crashed);
            Join(world, 4);
            StopIn(world, phase);
            world.Crash(Named(crashed));
            world.Busy.Clear();
            world.Advance(TimeSpan.FromSeconds(30));
            world.Start(Named(crashed));
            world.Until(() => world.IsSettled(4), "joined");
            world.History.Values.Last().Members.Count.ShouldBe(4);
        }
    }

    [Theory]
    [InlineData(TopologyPhase.WriteBothReadOld)]
    [InlineData(TopologyPhase.WriteBothReadNew)]
    [InlineData(TopologyPhase.WriteNew)]
    public void A_change_can_be_aborted_until_its_last_phase(TopologyPhase phase)
    {
        TopologyWorld world = Founded(3);
        Join(world, 4);
        StopIn(world, phase);
        TopologyChangeResponse answer = world.Abort(Named(2));
        answer.IsDone.ShouldBe(phase != TopologyPhase.WriteNew, answer.Detail.Text);
        world.Busy.Clear();
        world.Until(() => world.IsSettled(4), "taken back");
        world.History.Values.Last().Members.Count.ShouldBe(phase == TopologyPhase.WriteNew ? 4 : 3);
        world.History.Values.Count(configuration => configuration.IsTakenBack).ShouldBe(phase switch
        {
            TopologyPhase.WriteBothReadOld => 1,
            TopologyPhase.WriteBothReadNew => 2,
            _ => 0,
        });
    }

    [Fact]
    public void A_change_can_be_aborted_when_the_joining_node_has_died()
    {
        TopologyWorld world = Founded(3);
        Join(world, 4);
        StopIn(world, TopologyPhase.WriteBothReadNew);
        world.Crash(Named(4));
        world.Busy.Clear();
        world.Abort(Named(1), Named(4)).IsDone.ShouldBeTrue();
        world.Until(() => world.IsSettled(5), "taken back");
        world.History.Values.Last().Members.Count.ShouldBe(3);
    }

    [Fact]
    public void A_dead_member_leaves_once_it_is_declared_dead()
    {
        TopologyWorld world = Founded(4);
        world.Crash(Named(1));
        world.Stage(Named(2), new StagedChange(ChangeKind.Leave, Named(1), null, IsDead: true)).IsDone.ShouldBeTrue();
        world.Commit(Named(2)).IsDone.ShouldBeTrue();
        world.Until(() => world.IsSettled(3), "left");
        world.History.Values.Last().Members.Select(member => member.Node).ShouldBe([Named(2), Named(3), Named(4)]);
    }

    [Fact]
    public void A_member_that_dies_while_leaving_can_be_declared_dead()
    {
        TopologyWorld world = Founded(4);
        world.Stage(Named(1), new StagedChange(ChangeKind.Leave, Named(4), null)).IsDone.ShouldBeTrue();
        StopIn(world, TopologyPhase.WriteNew);
        world.Crash(Named(4));
        world.Busy.Clear();
        world.Advance(TimeSpan.FromMinutes(1));
        world.History.Values.Last().Phase.ShouldBe(TopologyPhase.WriteNew);
        world.Stage(Named(2), new StagedChange(ChangeKind.Leave, Named(4), null, IsDead: true)).IsDone.ShouldBeTrue();
        world.Until(() => world.IsSettled(6), "left");
    }

    [Fact]
    public void A_member_that_stays_can_be_declared_dead_only_by_an_abort()
    {
        TopologyWorld world = Founded(3);
        Join(world, 4);
        world.Crash(Named(3));
        world.Commit(Named(2)).IsDone.ShouldBeTrue();
        TopologyChangeResponse refused = world.Stage(Named(2), new StagedChange(ChangeKind.Leave, Named(3), null, IsDead: true));
        refused.IsDone.ShouldBeFalse();
        refused.Detail.Text.ShouldContain("Abort the change with node-3 declared dead");
        world.Abort(Named(2), Named(3)).IsDone.ShouldBeTrue();
        world.Until(() => world.IsSettled(4), "taken back");
        world.Members[Named(1)].ShouldBe([Named(1), Named(2), Named(3)], "nodes that left stay connected, but are not members");
    }

    [Fact]
    public void A_new_data_directory_of_a_member_is_recorded()
    {
        TopologyWorld world = Founded(3);
        world.Crash(Named(1));
        world.Wipe(Named(1));
        world.Start(Named(1));
        world.Until(() => world.IsSettled(2), "identified");
        world.History[3].Members[0].StoreId.ShouldBe(world.DiskOf(Named(1)).StoreId);
        world.View(Named(1)).Configuration.ClusterId.ShouldBe(world.History[2].ClusterId);
    }

    [Fact]
    public void A_member_with_outdated_state_serves_no_requests_until_its_directory_is_recorded()
    {
        TopologyWorld world = Founded(3);
        ClusterConfiguration old = world.History[2];
        Join(world, 4);
        world.Commit(Named(2)).IsDone.ShouldBeTrue();
        world.Until(() => world.IsSettled(4), "joined");
        world.Crash(Named(1));
        world.Wipe(Named(1));
        foreach (int other in (int[])[2, 3, 4])
            world.Cut(Named(1), Named(other));
        world.Entered.Remove(Named(1));
        world.Start(Named(1), old);
        world.Advance(TimeSpan.FromMinutes(1));
        world.Entered.ShouldNotContainKey(Named(1));
        world.View(Named(1)).Waiting.Text.ShouldContain("node-1 has another data directory");

        world.Heal();
        long before = world.History.Keys.Last();
        world.Until(() => world.IsSettled(before), "identified");
        world.Entered[Named(1)].ShouldBe(before + 1);
    }

    [Fact]
    public void When_a_majority_lost_their_directories_they_serve_once_all_have_reported_it()
    {
        TopologyWorld world = Founded(3);
        ClusterConfiguration known = world.History[2];
        foreach (int lost in (int[])[1, 2])
        {
            world.Crash(Named(lost));
            world.Wipe(Named(lost));
            world.Entered.Remove(Named(lost));
            world.Start(Named(lost), known);
        }

        world.Until(() => world.Entered.ContainsKey(Named(1)) && world.Entered.ContainsKey(Named(2)), "they serve");
        world.History.Keys.Last().ShouldBe(2);
    }

    [Fact]
    public void A_joining_node_that_loses_its_directory_is_recorded_with_the_new_one()
    {
        TopologyWorld world = Founded(3);
        Join(world, 4);
        world.Idle.Add(Named(4));
        world.Commit(Named(2)).IsDone.ShouldBeTrue();
        world.Until(() => world.Entered.GetValueOrDefault(Named(4)) >= 4, "joining");
        world.Idle.Clear();
        ClusterConfiguration joining = world.History.Values.Last();
        world.Crash(Named(4));
        world.Wipe(Named(4));
        world.Start(Named(4), joining);
        world.Until(() => world.IsSettled(4), "joined");
        world.History.Values.Last().Members[3].StoreId.ShouldBe(world.DiskOf(Named(4)).StoreId);
    }

    [Fact]
    public void Without_a_majority_the_operator_gets_the_reason_in_time()
    {
        TopologyWorld world = Founded(3);
        world.Crash(Named(2));
        world.Crash(Named(3));
        TopologyChangeResponse answer = world.Stage(Named(1), new StagedChange(ChangeKind.Leave, Named(3), null, IsDead: true));
        answer.IsDone.ShouldBeFalse();
        answer.Detail.Text.ShouldContain("2 of 3 members must vote, but only 1 can");
        answer.Detail.Text.ShouldContain("node-2 has been unreachable for");
    }

    [Fact]
    public void A_node_with_a_failing_disk_keeps_the_old_configuration_until_it_recovers()
    {
        TopologyWorld world = Founded(3);
        world.DiskOf(Named(3)).Fails = true;
        world.Stage(Named(1), new StagedChange(ChangeKind.Leave, Named(2), null)).IsDone.ShouldBeTrue();
        world.Advance(TimeSpan.FromSeconds(10));
        TopologyViewResponse told = world.View(Named(3));
        told.Configuration.Epoch.ShouldBe(2);
        told.Waiting.Text.ShouldContain("could not write the configuration of epoch 3");
        world.DiskOf(Named(3)).Fails = false;
        world.Until(() => world.IsSettled(2), "kept");
        world.View(Named(3)).Waiting.Text.ShouldBeEmpty();
    }

    [Fact]
    public void Configurations_of_other_clusters_are_refused()
    {
        TopologyWorld world = Founded(3);
        ClusterConfiguration own = world.History[2];
        RingMember[] more = [.. own.Members, new RingMember(Named(9))];
        foreach (ClusterConfiguration news in (ClusterConfiguration[])[
            own with { Epoch = 50, ClusterId = own.ClusterId + 1 },
            own with { Epoch = 50, Partitions = 32 },
            own with { Epoch = 50, Members = more },
            own with { Epoch = 1 }])
        {
            world.Ask(Named(1), _ => new TopologyNews(news));
            world.Ask(Named(1), to => new TopologyDigest(long.MaxValue, to with { Role = ActorRole.Topology }));
            world.Ask(Named(1), to => new TopologyPollRequest(long.MaxValue, true, to with { Role = ActorRole.Topology }));
            world.Ask(Named(1), _ =>
                new TopologyPollResponse(new NodeId("stranger"), long.MaxValue, 9, 9, new EpochWork(9, true, 0, 0, 0, 0, 0, Reason.None)));
        }

        world.Advance(TimeSpan.FromSeconds(5));
        world.History.Keys.ShouldBe([1, 2]);
        world.View(Named(1)).Configuration.Epoch.ShouldBe(2);
    }

    private static TopologyWorld Founded(int nodes, ulong seed = 7)
    {
        var world = new TopologyWorld(seed, nodes);
        world.Until(() => world.IsSettled(), "founded");
        return world;
    }

    private static void Join(TopologyWorld world, int number)
    {
        TopologyChangeResponse staged = world.Stage(Named(1), new StagedChange(ChangeKind.Join, Named(number), Joiner(number)));
        staged.IsDone.ShouldBeTrue(staged.Detail.Text);
        world.Start(Named(number), world.View(Named(1)).Configuration);
        world.Advance(TimeSpan.FromSeconds(5));
    }

    // node-3 does not confirm the ring of that phase.
    private static void StopIn(TopologyWorld world, TopologyPhase phase)
    {
        if (phase == TopologyPhase.WriteBothReadOld)
            world.Busy.Add(Named(3));
        world.Commit(Named(1)).IsDone.ShouldBeTrue();
        while (world.History.Values.Last().Phase != phase)
        {
            world.Busy.Clear();
            ClusterConfiguration last = world.History.Values.Last();
            while (world.History.Values.Last() == last)
                world.Advance(TimeSpan.FromTicks(1_000));
            world.Busy.Add(Named(3));
        }
    }
}
