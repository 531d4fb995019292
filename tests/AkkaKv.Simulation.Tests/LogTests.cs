using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Simulation.Raft;
using AkkaKv.Simulation.Seeds;
using AkkaKv.Simulation.Tests.Mutants;

namespace AkkaKv.Simulation.Tests;

/// <summary>The replicated log keeps its promises under faults, and costs what its page says. All times are virtual.</summary>
public sealed class LogTests(ITestOutputHelper output)
{
    private const int MutantSeedsMax = 2000;
    private const ulong DrillSeeds = 20;

    private static readonly string[] Messages =
        [nameof(AppendRequest), nameof(AppendResponse), nameof(Heartbeat), nameof(LeaderQuery), nameof(VoteRequest), nameof(SnapshotRequest)];

    public static TheoryData<string> MutantNames => [.. LogMutants.All.Select(mutant => mutant.Name)];

    [Fact]
    public void A_few_seeds_keep_every_promise() => Sweep(first: 1, seeds: 10);

    [Theory]
    [InlineData(804)]
    [InlineData(1344)]
    public void An_empty_start_does_not_win_against_voters_that_get_their_start_late(int seed) => Sweep((ulong)seed, seeds: 1);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Five_hundred_seeds_keep_every_promise() => Sweep(first: 11, seeds: 500);

    [Theory]
    [MemberData(nameof(MutantNames))]
    [Trait(Tier.Name, Tier.Ci)]
    public void A_broken_rule_is_caught_by_the_checker_of_its_promise(string name)
    {
        LogMutant mutant = LogMutants.All.Single(one => one.Name == name);
        ulong seed = Enumerable.Range(1, MutantSeedsMax).Select(one => (ulong)one).Prepend(mutant.Seed)
            .FirstOrDefault(one => mutant.Run(one)?.Promise == mutant.Breaks);

        output.WriteLine($"seed {seed}");
        seed.ShouldNotBe(0ul, $"none of {MutantSeedsMax} seeds breaks {mutant.Breaks}");
        (mutant with { Mutation = new LogMutation() }).Run(seed).ShouldBeNull("the seed passes without the fault");
    }

    [Fact]
    public void Every_promise_has_a_mutant() =>
        Enum.GetValues<LogPromise>().Except(LogMutants.All.Select(mutant => mutant.Breaks)).ShouldBe([LogPromise.Invariants]);

    [Fact]
    public void A_seed_runs_the_same_way_twice()
    {
        List<string> first = [], second = [];
        new LogWorld(LogScenario.Draw(3), tell: first.Add).Run().ShouldBeNull();
        new LogWorld(LogScenario.Draw(3), tell: second.Add).Run().ShouldBeNull();

        first.Count.ShouldBeGreaterThan(1000);
        first.SequenceEqual(second).ShouldBeTrue();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Writes_continue_within_300_ms_after_the_leader_is_killed(int nodes) => ForSeeds(nodes, drill =>
    {
        LogNode[] followers = drill.Followers;
        LogClient client = drill.World.Clients[followers[^1].Number];
        drill.Write(followers[^1]);
        client.Begin(ring: 0, key: 0, writes: true);
        drill.World.RunFor(TimeSpan.TicksPerMillisecond);
        drill.Leader.Stop(drill.Leader.Disk.Written);

        drill.Write(followers[^1]).ShouldBeLessThan(TimeSpan.FromMilliseconds(300));
        client.Succeeded.ShouldBe(3, "the write that was in flight has its reply too");
    });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Writes_continue_within_a_second_after_an_idle_leader_hangs(int nodes) => ForSeeds(nodes, drill =>
    {
        drill.Leader.PausedUntil = long.MaxValue / 2;

        drill.Write(drill.Followers[^1]).ShouldBeLessThan(TimeSpan.FromSeconds(1));
    });

    [Fact]
    public void A_write_is_one_append_and_one_commit_for_each_follower_and_then_the_group_is_silent() => ForSeeds(3, drill =>
    {
        (long appends, long heartbeats) = (drill.CountOf(nameof(AppendRequest)), drill.CountOf(nameof(Heartbeat)));
        drill.Write(drill.Leader);
        drill.World.RunFor(60 * Ticks.Second);

        (drill.CountOf(nameof(AppendRequest)) - appends, drill.CountOf(nameof(Heartbeat)) - heartbeats).ShouldBe((2, 2));
        drill.World.Nodes.ShouldAllBe(node => drill.MemberOn(node)!.Deadline == null && node.Disk.Cells[0].Value == 101);
    });

    [Fact]
    public void A_read_stores_nothing_and_needs_no_round_if_one_of_three_voters_sends_it() => ForSeeds(3, drill =>
    {
        (long messages, long records) = (drill.CountOf(Messages), drill.World.Nodes.Sum(node => node.Disk.Count));

        drill.Try(drill.Followers[0], writes: false).ShouldBeTrue();
        drill.CountOf(Messages).ShouldBe(messages);

        drill.Try(drill.Leader, writes: false).ShouldBeTrue();
        drill.CountOf(Messages).ShouldBe(messages + 4);
        drill.World.Nodes.Sum(node => (long)node.Disk.Count).ShouldBe(records);
    });

    [Fact]
    public void One_cut_link_deposes_no_leader() => ForSeeds(3, drill =>
    {
        (LogNode leader, ulong term) = (drill.Leader, drill.MemberOn(drill.Leader)!.Term);
        drill.Cut(leader, drill.Followers[0]);
        drill.World.Network.RefreshViews();
        drill.World.RunFor(60 * Ticks.Second);

        drill.Try(leader, writes: true).ShouldBeTrue();
        drill.World.Nodes.ShouldAllBe(node => drill.MemberOn(node)!.Term == term);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_was_away_needs_a_snapshot_only_after_a_compaction(bool compacts) => ForSeeds(3, drill =>
    {
        (LogNode leader, LogNode away) = (drill.Leader, drill.Followers[0]);
        away.Stop(away.Disk.Written);
        for (int write = 0; write < 20; write++)
            drill.Write(leader);
        if (compacts)
            leader.Disk.Compact(drill.Log);
        long copies = drill.CountOf(nameof(CopySnapshot));
        away.Start();
        drill.World.RunFor(2 * Ticks.Second);

        away.Disk.Cells[0].Value.ShouldBe(120);
        (drill.CountOf(nameof(CopySnapshot)) - copies).ShouldBe(compacts ? 1 : 0);
    });

    [Fact]
    public void A_member_with_a_new_disk_elects_no_leader_that_lacks_its_lost_entries() => ForSeeds(3, drill =>
    {
        (LogNode leader, LogNode behind, LogNode wiped) = (drill.Leader, drill.Followers[0], drill.Followers[1]);
        behind.Stop(behind.Disk.Written);
        drill.Write(leader);
        leader.Stop(leader.Disk.Written);
        drill.World.Faults.LoseDisk(wiped, keptRecords: 0);
        behind.Start();
        wiped.Start();
        drill.World.RunFor(30 * Ticks.Second);
        drill.Leader.ShouldBeNull();

        leader.Start();
        drill.World.RunFor(5 * Ticks.Second);
        drill.World.Nodes.ShouldAllBe(node => node.Disk.Cells[0].Value == 101 && !drill.MemberOn(node)!.IsRecovering);
    });

    [Fact]
    public void The_last_disk_of_three_restores_the_others() => ForSeeds(3, drill =>
    {
        drill.Write(drill.Leader);
        drill.World.RunFor(Ticks.Second);
        foreach (LogNode node in (LogNode[])[drill.Leader, drill.Followers[0]])
            drill.World.Faults.LoseDisk(node, keptRecords: 0);
        Array.ForEach(drill.World.Nodes, node => node.Start());

        drill.Write(drill.World.Nodes[0]);
        drill.World.RunFor(2 * Ticks.Second);
        drill.MemberOn(drill.Leader)!.Term.ShouldBeGreaterThan(1000ul, "the term begins above all that the lost disks may have had");
        drill.World.Nodes.ShouldAllBe(node => node.Disk.Cells[0].Value == 102 && !drill.MemberOn(node)!.IsRecovering);
    });

    [Fact]
    public void A_leader_with_a_hung_disk_is_replaced_when_its_memory_is_full() => ForSeeds(3, drill =>
    {
        (LogNode hung, LogNode origin) = (drill.Leader, drill.Followers[0]);
        hung.DiskStalledUntil = long.MaxValue / 2;
        for (int write = 0; write < 100; write++)
            drill.Write(origin);

        drill.Leader.ShouldNotBe(hung);
        drill.World.Clients[origin.Number].Succeeded.ShouldBe(100);
    });

    [Fact]
    public void A_near_recovering_member_with_the_longest_log_delays_no_election() => ForSeeds(5, drill =>
    {
        (LogNode leader, LogNode recovering, LogNode[] sound) = (drill.Leader, drill.Followers[0], drill.Followers[1..]);
        drill.World.Network.Latency = (from, to) => TimeSpan.TicksPerMillisecond * (from == recovering.Number || to == recovering.Number ? 10 : 15);
        Array.ForEach(sound, node => drill.Cut(leader, node));
        drill.Try(leader, writes: true).ShouldBeFalse();
        drill.World.Faults.LoseDisk(recovering, keptRecords: recovering.Disk.Count);
        recovering.Start();
        leader.Stop(leader.Disk.Written);

        drill.Write(sound[0]).ShouldBeLessThan(TimeSpan.FromSeconds(1));
    });

    [Theory]
    [InlineData(3, 0)]
    [InlineData(3, 1)]
    [InlineData(5, 0)]
    public void Syncs_of_four_seconds_still_elect_a_leader(int nodes, int quickDisks) => ForSeeds(nodes, drill =>
    {
        LogNode[] followers = drill.Followers;
        Array.ForEach(followers[quickDisks..], node => node.SlowSyncTicks = 4 * Ticks.Second);
        drill.Leader.Stop(drill.Leader.Disk.Written);

        drill.Write(followers[0]);
        drill.World.Clients[followers[0].Number].Succeeded.ShouldBe(1);
    });

    [Fact]
    public void A_deposed_leader_makes_no_entry() => ForSeeds(3, drill =>
    {
        Leader old = drill.MemberOn(drill.Leader)!.Leader!;
        drill.DeposeUnnoticed().HostOf(drill.Log)!.Post(old.BeginRound);
        drill.World.RunFor(Ticks.Second);

        old.TakesProposals.ShouldBeFalse();
        Should.Throw<InvariantException>(old.Seal);
    });

    [Fact]
    public void A_leader_hands_over_without_a_timeout() => ForSeeds(3, drill =>
    {
        (LogHost host, LogNode next) = (drill.Leader.HostOf(drill.Log)!, drill.Followers[^1]);
        host.Post(() => host.Member.Leader!.TransferTo(next.Number));
        drill.World.RunFor(Ticks.Second / 10);

        drill.Leader.ShouldBe(next);
    });

    private void Sweep(ulong first, ulong seeds)
    {
        output.WriteLine($"seeds {first} to {first + seeds - 1}");
        for (ulong seed = first; seed < first + seeds; seed++)
        {
            if (new LogWorld(LogScenario.Draw(seed)).Run() is { } violation)
                Assert.Fail(LogCommand.Describe(seed, violation));
        }
    }

    private void ForSeeds(int nodes, Action<LogDrill> check)
    {
        for (ulong seed = 1; seed <= DrillSeeds; seed++)
        {
            output.WriteLine($"seed {seed}");
            check(new LogDrill(seed, nodes));
        }
    }
}
