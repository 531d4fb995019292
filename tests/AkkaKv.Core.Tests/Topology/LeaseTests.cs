using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using static AkkaKv.Core.Tests.Topology.TopologyWorld;

namespace AkkaKv.Core.Tests.Topology;

/// <summary>Leases of worker numbers. A lease lasts one minute in these tests.</summary>
public sealed class LeaseTests
{
    private static readonly TimeSpan Length = TimeSpan.FromMinutes(1);

    [Fact]
    public void A_cluster_without_ids_leases_nothing()
    {
        var world = new TopologyWorld(1);
        world.Advance(TimeSpan.FromMinutes(5));
        world.History.Keys.ShouldBe([1, 2]);
        world.History[2].Workers.ShouldBeNull();
        ReasonOf(world, 1).ShouldContain("without ids");
    }

    [Fact]
    public void Each_member_gets_a_number_of_its_own_and_keeps_it()
    {
        TopologyWorld world = Leased(3);
        world.History.Count.ShouldBe(3, "one decision for all");
        for (int minutes = 0; minutes < 10; minutes++)
        {
            for (int number = 1; number <= 3; number++)
            {
                WorkerLease lease = LeaseOf(world, number)!;
                lease.Worker.ShouldBe(number - 1);
                lease.FromMillis.ShouldBe(0);
                lease.UntilMillis.ShouldBeGreaterThan(MillisOf(world, number) + 25_000);
            }

            world.Advance(Length);
        }

        // Two renewals in the duration of a lease.
        world.History.Count.ShouldBeInRange(3 + 18, 3 + 22);
        world.Leases.Moves.ShouldBe(0);
    }

    [Fact]
    public void Before_the_cluster_is_founded_the_missing_lease_is_explained()
    {
        var world = new TopologyWorld(2, workers: 8);
        world.Crash(Named(3));
        world.Advance(TimeSpan.FromSeconds(20));
        LeaseOf(world, 1).ShouldBeNull();
        ReasonOf(world, 1).ShouldContain("once the cluster is founded");
        ReasonOf(world, 1).ShouldContain("node-3 has been unreachable");
    }

    [Fact]
    public void The_clock_of_the_driver_does_not_affect_leases()
    {
        TopologyWorld world = Leased(3);
        world.Clocks[Named(1)] = TimeSpan.FromDays(-400);
        world.Clocks[Named(3)] = TimeSpan.FromMinutes(9);
        world.Advance(Length);
        foreach (int number in (int[])[1, 2, 3])
            LeaseOf(world, number)!.UntilMillis
                .ShouldBeInRange(MillisOf(world, number) + 25_000, number == 1 ? long.MaxValue - 1 : MillisOf(world, number) + 60_000);
        LeaseOf(world, 3)!.UntilMillis.ShouldBeGreaterThan(LeaseOf(world, 2)!.UntilMillis + (8 * 60_000));
    }

    [Fact]
    public void A_clock_that_is_years_ahead_does_not_extend_a_lease()
    {
        TopologyWorld world = Leased(3);
        WorkerLease before = LeaseOf(world, 2)!;
        world.Clocks[Named(2)] = TimeSpan.FromDays(5 * 365);
        world.Advance(2 * Length);
        LeaseOf(world, 2)!.UntilMillis.ShouldBeLessThan(before.UntilMillis + (3 * (long)Length.TotalMilliseconds));
        world.View(Named(1)).Waiting.Text.ShouldContain("node-2 issues no Snowflake ids: its clock is 157,679,999 s ahead");
        world.Clocks.Clear();
        world.Until(() => LeaseOf(world, 2)!.UntilMillis > MillisOf(world, 2), "renewed");
        world.View(Named(1)).Waiting.Text.ShouldBeEmpty();
    }

    [Fact]
    public void A_number_that_is_given_up_is_exchanged_for_one_that_the_node_never_had()
    {
        TopologyWorld world = Leased(3, workers: 4);
        WorkerLease old = LeaseOf(world, 2)!;
        world.Until(() => Exchange(old).Worker != old.Worker, "exchanged");
        LeaseOf(world, 2)!.Worker.ShouldBe(3);
        world.History.Values.Last().Workers!.Of(old.Worker)!.IsGivenUp.ShouldBeTrue();

        // All others are in use, and the old number is not free before the end of its lease.
        WorkerLease kept = LeaseOf(world, 2)!;
        Exchange(kept);
        world.Advance(TimeSpan.FromSeconds(5));
        Exchange(kept).Worker.ShouldBe(kept.Worker);
        world.Until(() => Exchange(kept).Worker != kept.Worker, "exchanged again");
        LeaseOf(world, 2)!.FromMillis.ShouldBeGreaterThanOrEqualTo(old.UntilMillis);

        WorkerLease Exchange(WorkerLease held) => world
            .AskNow<WorkerLeaseResponse>(Named(2), to => new WorkerLeaseRequest(1, to) { GivesUp = held.Worker }).Lease!;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_copy_of_a_running_nodes_directory_gets_no_number(int number)
    {
        TopologyWorld world = Leased(3);
        WorkerLease original = LeaseOf(world, number)!;

        // The copy sends, but what others send to the node reaches the original, so they don't know its process. Node 1 is the driver:
        // its copy proposes to confirm itself, and gets no votes.
        world.StartCopy(Named(number));
        world.Advance(Length);
        WorkerLeaseResponse told = world.AskCopy<WorkerLeaseResponse>(to => new WorkerLeaseRequest(1, to));
        told.Lease.ShouldBeNull();
        told.Reason.Text.ShouldContain($"reach node-{number} at its agreed address only");
        LeaseOf(world, number)!.Process.ShouldBe(original.Process);
    }

    [Fact]
    public void A_confirmed_process_stops_when_another_one_on_its_directory_is_confirmed()
    {
        TopologyWorld world = Leased(3);
        world.StartCopy(Named(2));

        // The agreed address leads to the copy from now on.
        world.SwapCopy();
        world.Advance(TimeSpan.FromSeconds(10));
        LeaseOf(world, 2).ShouldNotBeNull();
        long epoch = world.History.Keys.Last();
        world.SwapCopy();
        world.Advance(TimeSpan.FromSeconds(10));
        LeaseOf(world, 2).ShouldBeNull();
        ReasonOf(world, 2).ShouldContain("another process of node-2 with a copy of this data directory");
        world.History.Keys.Last().ShouldBeLessThanOrEqualTo(epoch + 1, "the two do not replace each other in turn");
    }

    [Fact]
    public void A_confirmed_process_keeps_its_number_while_the_majority_is_away_and_a_new_process_waits_for_it()
    {
        TopologyWorld world = Leased(3);
        world.Crash(Named(1));
        world.Crash(Named(3));
        world.Advance(TimeSpan.FromSeconds(10));
        LeaseOf(world, 2).ShouldNotBeNull();
        Restart(world, 2, new WorkerSettings(1_024, "bits", null));
        LeaseOf(world, 2).ShouldBeNull();
        ReasonOf(world, 2).ShouldContain("2 of 3 members must vote");
        world.Start(Named(3));
        world.Until(() => LeaseOf(world, 2) is { Worker: 1 }, "confirmed");
    }

    [Fact]
    public void A_node_that_lost_its_disk_is_another_holder()
    {
        TopologyWorld world = Leased(3, workers: 4);
        WorkerLease lost = LeaseOf(world, 2)!;
        Wipe(world, 2);
        LeaseOf(world, 2)!.Worker.ShouldBe(3);

        // It gets the number whose lease ended first, for timestamps after its end.
        Wipe(world, 2);
        world.Until(() => LeaseOf(world, 2) is not null, "leased");
        WorkerLease next = LeaseOf(world, 2)!;
        next.Worker.ShouldBe(1);
        next.FromMillis.ShouldBeGreaterThanOrEqualTo(lost.UntilMillis);
        world.Leases.Moves.ShouldBe(1);
    }

    [Fact]
    public void More_members_than_numbers_are_refused_with_a_reason()
    {
        TopologyWorld world = Leased(3, workers: 2);
        LeaseOf(world, 2)!.Worker.ShouldBe(1);
        LeaseOf(world, 3).ShouldBeNull();
        ReasonOf(world, 3).ShouldContain("all 2 worker numbers");
        world.View(Named(1)).Waiting.Text.ShouldContain("a cluster of 3 members needs a layout with more");
    }

    [Fact]
    public void Nothing_is_leased_until_all_members_have_the_same_layout()
    {
        var world = new TopologyWorld(3);
        foreach (int number in (int[])[1, 2, 3])
            Restart(world, number, new WorkerSettings(8, number == 2 ? "other bits" : "bits", null));
        world.Until(() => world.IsSettled(), "founded");
        world.Advance(TimeSpan.FromSeconds(20));
        world.History.Count.ShouldBe(2);
        world.View(Named(3)).Waiting.Text.ShouldContain("other bits on node-2");
        ReasonOf(world, 1).ShouldContain("have not agreed on an id layout");

        Restart(world, 2, new WorkerSettings(8, "bits", null));
        world.Until(() => LeaseOf(world, 2) is not null, "leased");
        Restart(world, 2, new WorkerSettings(8, "other bits", null));
        world.Advance(TimeSpan.FromSeconds(20));
        LeaseOf(world, 2).ShouldBeNull();
        ReasonOf(world, 2).ShouldContain("copy Ids:* from another node");
        world.View(Named(1)).Waiting.Text.ShouldContain("node-2 issues no Snowflake ids");
    }

    [Fact]
    public void A_manually_assigned_number_is_reserved_for_its_node()
    {
        var world = new TopologyWorld(4);
        world.Crash(Named(1));
        Restart(world, 2, new WorkerSettings(8, "bits", 0));
        Restart(world, 3, new WorkerSettings(8, "bits", 0));
        LeaseOf(world, 3)!.IsByHand.ShouldBeTrue("before the cluster is founded the operator is responsible for it");
        world.Settled[Named(1)] = new WorkerSettings(8, "bits", null);
        world.Start(Named(1));
        world.Until(() => world.History.Values.Last().ClusterId != 0, "founded");
        LeaseOf(world, 3).ShouldBeNull("from now on it must be reserved first");
        world.Until(() => world.History.Values.Last().Workers is not null, "leased");
        world.Advance(TimeSpan.FromSeconds(5));
        LeaseOf(world, 1)!.Worker.ShouldBe(1);
        (LeaseOf(world, 2)! with { Process = 0 }).ShouldBe(new WorkerLease(0, Named(2), world.DiskOf(Named(2)).StoreId, 0, long.MaxValue));
        LeaseOf(world, 3).ShouldBeNull();
        ReasonOf(world, 3).ShouldContain("worker number 0 is assigned to node-2 permanently");
        world.View(Named(2)).Waiting.Text.ShouldContain("node-3 issues no Snowflake ids");

        // A number leased to another node is refused as well. Without a manual number the node keeps its lease.
        Restart(world, 3, new WorkerSettings(8, "bits", 1));
        world.Advance(TimeSpan.FromSeconds(5));
        ReasonOf(world, 3).ShouldContain("is leased to node-1");
        Restart(world, 3, new WorkerSettings(8, "bits", null));
        Restart(world, 2, new WorkerSettings(8, "bits", null));
        world.Until(() => LeaseOf(world, 3) is not null, "leased");
        LeaseOf(world, 3)!.Worker.ShouldBe(2);
        LeaseOf(world, 2)!.IsByHand.ShouldBeTrue();

        // The operator assigns the number again to the node that lost its disk.
        Restart(world, 2, new WorkerSettings(8, "bits", 0));
        Wipe(world, 2);
        world.Until(() => LeaseOf(world, 2) is not null, "reserved");
        LeaseOf(world, 2)!.StoreId.ShouldBe(world.DiskOf(Named(2)).StoreId);
    }

    [Fact]
    public void Leases_are_renewed_while_a_change_waits_and_do_not_disturb_it()
    {
        TopologyWorld world = Leased(4);
        world.Idle.Add(Named(4));
        world.Stage(Named(1), new StagedChange(ChangeKind.Weight, Named(2), new RingMember(Named(2), 2))).IsDone.ShouldBeTrue();
        world.Commit(Named(1)).IsDone.ShouldBeTrue();
        world.Until(() => world.Done.Contains((Named(2), world.History.Values.Last().WorkEpoch)), "the others have done their work");
        world.Crash(Named(4));
        world.Advance(4 * Length);
        ClusterConfiguration waiting = world.History.Values.Last();
        waiting.Phase.ShouldBe(TopologyPhase.WriteBothReadOld);
        waiting.LeaseEpochs.ShouldBeInRange(6, 9);
        waiting.WorkEpoch.ShouldBe(waiting.RingEpoch);
        LeaseOf(world, 2)!.UntilMillis.ShouldBeGreaterThan(MillisOf(world, 2));
        world.Done.ShouldContain((Named(2), waiting.WorkEpoch), "what was done stays done");
        waiting.Workers!.Of(Named(4), world.DiskOf(Named(4)).StoreId)!.UntilMillis
            .ShouldBeLessThan(MillisOf(world, 4), "the lease of a silent node is not renewed");

        world.Idle.Clear();
        world.Start(Named(4));
        world.Until(() => world.IsSettled(waiting.Epoch), "the change continues");
        world.Until(() => LeaseOf(world, 4)!.UntilMillis > MillisOf(world, 4), "renewed");
        LeaseOf(world, 4)!.Worker.ShouldBe(3);
    }

    [Fact]
    public void A_plan_is_still_valid_after_a_lease_renewal()
    {
        TopologyWorld world = Leased(3);
        world.Stage(Named(1), new StagedChange(ChangeKind.Weight, Named(2), new RingMember(Named(2), 2))).IsDone.ShouldBeTrue();
        ChangePlan plan = world.AskNow<TopologyPlanResponse>(Named(2), to => new TopologyPlanRequest(to)).Plan!;
        long seen = world.History.Keys.Last();
        world.Until(() => world.History.Keys.Last() > seen, "renewed");
        world.Advance(TimeSpan.FromSeconds(2));
        world.AskNow<TopologyChangeResponse>(Named(1), to => new TopologyCommitRequest(plan.Epoch - 1, to)).Detail.Text
            .ShouldContain("is out of date");
        world.AskNow<TopologyChangeResponse>(Named(1), to => new TopologyCommitRequest(plan.Epoch, to)).IsDone.ShouldBeTrue();
    }

    [Fact]
    public void A_joining_node_gets_a_number_and_a_leaving_node_keeps_its_lease_to_the_end()
    {
        TopologyWorld world = Leased(3, workers: 4);
        world.Stage(Named(1), new StagedChange(ChangeKind.Join, Named(4), Joiner(4))).IsDone.ShouldBeTrue();
        world.Start(Named(4), world.View(Named(1)).Configuration);
        world.Advance(TimeSpan.FromSeconds(5));
        LeaseOf(world, 4).ShouldBeNull();
        ReasonOf(world, 4).ShouldContain("node-4 is not a member");
        world.Commit(Named(1)).IsDone.ShouldBeTrue();
        world.Until(() => world.IsSettled(5), "joined");
        world.Until(() => LeaseOf(world, 4) is not null, "leased");
        LeaseOf(world, 4)!.Worker.ShouldBe(3);

        world.Stage(Named(1), new StagedChange(ChangeKind.Leave, Named(2), null)).IsDone.ShouldBeTrue();
        world.Commit(Named(1)).IsDone.ShouldBeTrue();
        world.Until(() => world.History.Values.Last() is { Phase: TopologyPhase.Settled, Members.Count: 3 }, "left");
        WorkerLease left = world.History.Values.Last().Workers!.Of(1)!;
        left.Node.ShouldBe(Named(2));
        world.Advance(10 * Length);
        world.History.Values.Last().Workers!.Of(1).ShouldBe(left);
    }

    [Fact]
    public void Members_and_clients_never_get_each_others_numbers()
    {
        TopologyWorld world = Leased(3, workers: 9);
        Restart(world, 3, new WorkerSettings(9, "bits", 7));
        world.Until(() => LeaseOf(world, 3) is { Worker: 7 }, "assigned");
        world.AskNow<TopologyChangeResponse>(Named(2), to => new ReserveWorkersRequest(64, to)).IsDone.ShouldBeTrue();
        ClientWorkers.Of(world.History.Values.Last().Workers).Select(lease => lease.Worker).ShouldBe([6, 8]);
        ClientWorkers.CanGrow(world.History.Values.Last()).ShouldBeFalse();
        for (int losses = 0; losses < 6; losses++)
        {
            Wipe(world, 2);
            LeaseOf(world, 2)!.Worker.ShouldBeLessThan(6);
        }

        Restart(world, 2, new WorkerSettings(9, "bits", 8));
        world.Advance(TimeSpan.FromSeconds(20));
        LeaseOf(world, 2).ShouldBeNull();
        ReasonOf(world, 2).ShouldContain("assigned to (clients) permanently");
    }

    private static TopologyWorld Leased(int nodes, int workers = 1_024)
    {
        var world = new TopologyWorld(9, nodes, workers: workers);
        world.Until(() => world.History.Values.Last().Workers is not null, "leased");
        world.Advance(TimeSpan.FromSeconds(3));
        return world;
    }

    private static void Restart(TopologyWorld world, int number, WorkerSettings settings)
    {
        world.Crash(Named(number));
        world.Settled[Named(number)] = settings;
        world.Start(Named(number));
        world.Advance(TimeSpan.FromSeconds(1));
    }

    private static void Wipe(TopologyWorld world, int number)
    {
        world.Crash(Named(number));
        world.Wipe(Named(number));
        world.Start(Named(number));
        world.Until(() => world.History.Values.Last().Members.Any(member => member.StoreId == world.DiskOf(Named(number)).StoreId),
            "known");
        world.Advance(TimeSpan.FromSeconds(5));
    }

    private static WorkerLease? LeaseOf(TopologyWorld world, int number) =>
        world.AskNow<WorkerLeaseResponse>(Named(number), to => new WorkerLeaseRequest(1, to)).Lease;

    private static string ReasonOf(TopologyWorld world, int number) =>
        world.AskNow<WorkerLeaseResponse>(Named(number), to => new WorkerLeaseRequest(1, to)).Reason.Text;

    private static long MillisOf(TopologyWorld world, int number) => world.WallOf(Named(number)).ToUnixTimeMilliseconds();
}
