using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Tests.Topology;

public sealed class ConfigurationTests(ITestOutputHelper output)
{
    private static readonly ClusterConfiguration Settled = TopologyActor.FirstOf(Rings.Even(4, 64)) with { Epoch = 2, ClusterId = 77 };

    [Fact]
    public void Encoding_round_trips_and_hostile_bytes_never_throw()
    {
        ulong seed = (ulong)Random.Shared.NextInt64();
        output.WriteLine($"seed {seed}");
        var random = new RandomSource(seed);
        ClusterConfiguration[] configurations =
            [Settled, Staged(Settled), Commit(Staged(Settled)), Leased(Settled), Leased(Commit(Staged(Settled)))];
        foreach (ClusterConfiguration configuration in configurations)
        {
            byte[] bytes = ConfigurationCodec.Encode(configuration).ToArray();
            ConfigurationCodec.TryDecode(bytes, out ClusterConfiguration? back).ShouldBeTrue();
            ConfigurationRules.AreEqual(back!, configuration).ShouldBeTrue();
            for (int length = 0; length < bytes.Length; length++)
                ConfigurationCodec.TryDecode(bytes.AsMemory(0, length), out _).ShouldBeFalse();
            for (int i = 0; i < 5_000; i++)
            {
                byte[] spoiled = [.. bytes];
                spoiled[random.Next(spoiled.Length)] ^= (byte)(1 + random.Next(255));
                if (ConfigurationCodec.TryDecode(spoiled, out ClusterConfiguration? other))
                    ConfigurationCodec.Encode(other).ToArray().ShouldBe(spoiled, "the encoding is canonical");
            }
        }
    }

    [Fact]
    public void A_configuration_out_of_bounds_is_invalid()
    {
        ShouldBeInvalid(Settled with { Epoch = 0 }, "The epoch");
        ShouldBeInvalid(Settled with { RingEpoch = 3 }, "The ring's epoch");
        ShouldBeInvalid(Settled with { Members = [.. Settled.Members.Reverse()] }, "must be ordered by name");
        ShouldBeInvalid(Settled with { Members = [.. Settled.Members, Rings.Member(new string('x', 256))] }, "at most 255 bytes");
        ShouldBeInvalid(Settled with { Next = Settled.Members }, "if and only if a change is in progress");
        ShouldBeInvalid(Settled with { Gone = [Settled.Members[0].Node] }, "only during a change");
        ShouldBeInvalid(Settled with { Members = [] }, "1 to 1024 members");
        ShouldBeInvalid(Settled with { IsTakenBack = true }, "An aborted change");
        ShouldBeInvalid(Settled with { Staged = [new StagedChange(ChangeKind.Join, new NodeId("x"), null)] },
            "must not describe a member");
    }

    [Theory]
    [InlineData("node-1", ChangeKind.Join, 1.0, "is a member already")]
    [InlineData("stranger", ChangeKind.Leave, 1.0, "is not a member")]
    [InlineData("node-1", ChangeKind.Replace, 1.0, "can't replace")]
    [InlineData("node-1", ChangeKind.Weight, 0.01, "The weight of node-1")]
    [InlineData("node-1", ChangeKind.Weight, 1.0, "already")]
    [InlineData("new", ChangeKind.Join, double.NaN, "The weight of new")]
    public void An_invalid_change_is_refused_with_a_reason(string name, ChangeKind kind, double weight, string expected)
    {
        var node = new NodeId(name);
        RingMember? member = kind switch
        {
            ChangeKind.Leave => null,
            ChangeKind.Replace => new RingMember(Settled.Members[2].Node),
            _ => new RingMember(node, weight),
        };
        ConfigurationStep step = ConfigurationSteps.Stage(Settled, new StagedChange(kind, node, member));
        step.Configuration.ShouldBeNull();
        step.Problem.Text.ShouldContain(expected);
    }

    [Fact]
    public void Two_changes_of_one_node_exclude_each_other_and_at_least_one_member_stays()
    {
        ConfigurationSteps.Stage(Staged(Settled), new StagedChange(ChangeKind.Leave, new NodeId("new"), null)).Problem.Text
            .ShouldContain("Unstage that first");
        StagedChange[] all = [.. Settled.Members.Select(member => new StagedChange(ChangeKind.Leave, member.Node, null))];
        StagedChanges.Apply(Settled.Members, all).Problems.ShouldHaveSingleItem().Text.ShouldContain("At least one member must stay");
        var replacement = new StagedChange(ChangeKind.Replace, new NodeId("node-0"), new RingMember(new NodeId("a")), IsDead: true);
        StagedOutcome replaced = StagedChanges.Apply(Settled.Members, [replacement]);
        replaced.Problems.ShouldBeEmpty();
        replaced.Members.Select(member => member.Node.Name).ShouldBe(["a", "node-1", "node-2", "node-3"]);
        replaced.Gone.ShouldBe([new NodeId("node-0")]);
    }

    [Fact]
    public void Each_step_may_follow_its_predecessor_and_no_phase_may_be_skipped()
    {
        ClusterConfiguration old = Commit(Staged(Settled));
        ClusterConfiguration read = ConfigurationSteps.Advance(old);
        ClusterConfiguration write = ConfigurationSteps.Advance(read);
        ClusterConfiguration end = ConfigurationSteps.Advance(write);
        ClusterConfiguration[] line = [Settled, Staged(Settled), old, read, write, end];
        for (int i = 1; i < line.Length; i++)
            ConfigurationRules.WhyNot(line[i - 1], line[i]).ShouldBeNull();
        end.Members.Count.ShouldBe(5);
        end.RingEpoch.ShouldBe(write.RingEpoch);

        ConfigurationRules.CanFollow(old, write with { Epoch = old.Epoch + 1, RingEpoch = old.Epoch + 1 })
            .ShouldBeFalse("reading new is left out");
        ConfigurationRules.CanFollow(read, end with { Epoch = read.Epoch + 1, RingEpoch = read.Epoch + 1 })
            .ShouldBeFalse("writing new is left out");
        ConfigurationRules.CanFollow(read, ConfigurationSteps.ClearAway(read, []))
            .ShouldBeFalse("the phase that reads from the old owners again is skipped");
        ConfigurationRules.CanFollow(write, ConfigurationSteps.ClearAway(write, [])).ShouldBeFalse("no way back");
        ConfigurationRules.CanFollow(Settled, read with { Epoch = Settled.Epoch + 1, RingEpoch = Settled.Epoch + 1 })
            .ShouldBeFalse("nothing was staged");
        ConfigurationRules.CanFollow(Settled, Settled with { Epoch = 3, ClusterId = 78 }).ShouldBeFalse("another cluster");
        ConfigurationRules.CanFollow(Settled, Staged(Settled) with { Epoch = 9 }).ShouldBeFalse("an epoch is left out");
        ConfigurationRules.WhyNot(old, ConfigurationSteps.ClearAway(old, [])).ShouldBeNull();
        ClusterConfiguration back = ConfigurationSteps.Abort(read, [new NodeId("new")]).Configuration!;
        ConfigurationRules.WhyNot(read, back).ShouldBeNull();
        back.Everyone.Count.ShouldBe(4);
        ConfigurationRules.WhyNot(back, ConfigurationSteps.Advance(back)).ShouldBeNull();
        ClusterConfiguration cleared = ConfigurationSteps.Advance(back);
        cleared.Phase.ShouldBe(TopologyPhase.WriteNew);
        cleared.Ring.Members.ShouldBe(Settled.Members);
        ConfigurationRules.WhyNot(cleared, ConfigurationSteps.Advance(cleared)).ShouldBeNull();
        ConfigurationSteps.Advance(cleared).Members.ShouldBe(Settled.Members);
        ClusterConfiguration other = ConfigurationSteps.Reidentify(read, node => node == read.Members[0].Node ? 5UL : 0);
        ConfigurationRules.WhyNot(read, other).ShouldBeNull();
        other.RingEpoch.ShouldBe(read.RingEpoch);
    }

    [Fact]
    public void A_plan_shows_the_moves_and_the_minimum_that_must_move()
    {
        ClusterConfiguration staged = Staged(Settled);
        ChangePlan plan = ChangePlanning.Of(staged, _ => true).Plan!;
        RingSnapshot before = RingSnapshot.Of(staged.Ring);
        RingSnapshot after = RingSnapshot.Of(Rings.Even(4, 64).With(Rings.Member("new")));
        plan.Epoch.ShouldBe(staged.Epoch);
        plan.PartitionsMoved.ShouldBe(Rings.Moved(before, after));
        plan.PartitionsMin.ShouldBeLessThanOrEqualTo(plan.PartitionsMoved);
        plan.PartitionsMin.ShouldBeGreaterThanOrEqualTo(after.ReplicasOf(new NodeId("new")));
        plan.Moves.Sum(move => move.Partitions).ShouldBe(plan.PartitionsMoved);
        plan.After.Sum(load => load.Replicas).ShouldBe(64 * 3);
        plan.After.Average(load => load.Share).ShouldBe(1, 0.001);
        plan.Warnings.ShouldBeEmpty();
        ChangePlanning.Of(staged, node => node.Name != "new").Plan!.Warnings.ShouldHaveSingleItem().Text.ShouldContain("Start it");

        ClusterConfiguration leaving = ConfigurationSteps
            .Stage(Settled, new StagedChange(ChangeKind.Leave, new NodeId("node-0"), null)).Configuration!;
        leaving = ConfigurationSteps
            .Stage(leaving, new StagedChange(ChangeKind.Leave, new NodeId("node-1"), null, IsDead: true)).Configuration!;
        ChangePlan leave = ChangePlanning.Of(leaving, node => node.Name != "node-0").Plan!;
        leave.Moves.ShouldAllBe(move => move.From != "node-1");
        leave.Warnings.Count.ShouldBe(2);
        leave.Warnings[0].Text.ShouldContain("2 members for 3 replicas");
        leave.Warnings[1].Text.ShouldContain("declare it dead");
        ChangePlanning.Of(Settled, _ => true).Problem.Text.ShouldContain("No change is staged");
    }

    [Fact]
    public void A_member_that_stays_can_not_be_declared_dead_during_a_change()
    {
        ClusterConfiguration leaving = Settled;
        foreach (string node in (string[])["node-0", "node-1"])
            leaving = ConfigurationSteps.Stage(leaving, new StagedChange(ChangeKind.Leave, new NodeId(node), null)).Configuration!;
        ClusterConfiguration changing = Commit(leaving);
        changing.Next!.Count.ShouldBe(2);
        var dead = new StagedChange(ChangeKind.Leave, new NodeId("node-2"), null, IsDead: true);
        ConfigurationSteps.Stage(changing, dead).Problem.Text.ShouldContain("can't be declared dead during it");
        ConfigurationSteps.Stage(changing, dead with { Node = new NodeId("node-0") }).Configuration!.Gone.ShouldHaveSingleItem();
        ClusterConfiguration last = ConfigurationSteps.Advance(ConfigurationSteps.Advance(changing));
        ConfigurationSteps.Stage(last, dead).Problem.Text.ShouldContain("Start one of them again");

        ConfigurationSteps.Abort(changing, [dead.Node]).Configuration!.Gone.ShouldHaveSingleItem();
    }

    [Fact]
    public void A_configuration_of_version_1_without_leases_is_still_readable()
    {
        // Bytes of version 1, as a release without leases wrote them.
        byte[] written = Convert.FromHexString(
            "01024D000000000000001002010000020161000000000000F03F0000000005000000000000000162000000000000F03F"
            + "000000000600000000000000000000");
        ConfigurationCodec.TryDecode(written, out ClusterConfiguration? read).ShouldBeTrue();
        read!.Epoch.ShouldBe(2);
        read.WorkEpoch.ShouldBe(2);
        read.Workers.ShouldBeNull();
        read.Members.Select(member => member.StoreId).ShouldBe([5UL, 6UL]);
        ConfigurationCodec.Encode(read).ToArray().ShouldBe(written);
        ConfigurationCodec.Encode(Leased(Settled)).Span[0].ShouldBe((byte)2);
    }

    private static ClusterConfiguration Leased(ClusterConfiguration before) =>
        ConfigurationSteps.Lease(before, new WorkerLeases(1_024, "41+5+5+12", 17, SomeLeases)).Configuration!;

    private static WorkerLease[] SomeLeases =>
        [new WorkerLease(0, new NodeId("a"), 5, 17, 900), new WorkerLease(3, new NodeId("b"), 6, 20, long.MaxValue)];

    private static void ShouldBeInvalid(ClusterConfiguration configuration, string expected)
    {
        string.Join(" ", ConfigurationRules.Problems(configuration)).ShouldContain(expected);
        ConfigurationCodec.TryDecode(ConfigurationCodec.Encode(configuration), out _).ShouldBeFalse();
    }

    private static ClusterConfiguration Staged(ClusterConfiguration before) =>
        ConfigurationSteps.Stage(before, new StagedChange(ChangeKind.Join, new NodeId("new"), Rings.Member("new"))).Configuration!;

    private static ClusterConfiguration Commit(ClusterConfiguration before) => ConfigurationSteps.Commit(before).Configuration!;
}
