using AkkaKv.Api;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using static AkkaKv.Core.Tests.Topology.TopologyWorld;

namespace AkkaKv.Core.Tests.Topology;

public sealed class FormatLevelTests
{
    private static readonly TimeSpan ManyPolls = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void A_new_cluster_reaches_the_newest_level_before_its_first_regular_poll(int nodes)
    {
        var world = new TopologyWorld(1, nodes, formats: FormatLevels.Newest);

        world.Advance(new TopologyOptions().PollInterval * 0.9);

        world.Alive.Select(world.RingOf).ShouldAllBe(ring => ring.Formats == FormatLevels.Newest && ring.Epoch == 2 && ring.OwnersEpoch == 1);
    }

    [Fact]
    public void The_label_of_the_first_releases_rises_to_the_newest_in_one_step()
    {
        TopologyWorld world = Founded(FormatLevel.Baseline);

        Upgrade(world, 1, 2);

        world.View(Named(2)).FormatsWaiting.Text.ShouldBe("node-3 allows only level 1 (an older release, or Cluster:FormatLevelMax).");
        Upgrade(world, 3);
        world.RingOf(Named(3)).Formats.ShouldBe(FormatLevels.Newest);
    }

    [Fact]
    public void The_level_4_rises_with_the_last_member_and_keeps_the_owners()
    {
        TopologyWorld world = Founded(FormatLevel.PromptReaping);

        Upgrade(world, 1, 2);

        world.History.Values.Last().Formats.Required.ShouldBe(FormatLevel.PromptReaping);
        world.View(Named(2)).FormatsWaiting.Text.ShouldBe("node-3 allows only level 4 (an older release, or Cluster:FormatLevelMax).");
        Upgrade(world, 3);
        world.Alive.Select(world.RingOf).ShouldAllBe(ring => ring.Formats == FormatLevels.Newest && ring.OwnersEpoch == 1);
    }

    [Fact]
    public void The_report_of_a_member_that_has_stopped_does_not_count()
    {
        TopologyWorld world = Founded(FormatLevel.Baseline);
        Upgrade(world, 1, 2);

        world.Crash(Named(2));
        Upgrade(world, 3);

        world.History.Values.Last().Formats.Required.ShouldBe(FormatLevel.Baseline);
    }

    [Fact]
    public void A_level_is_not_active_until_every_member_has_stored_it()
    {
        TopologyWorld world = Founded(FormatLevel.Baseline);
        world.DiskOf(Named(3)).Fails = true;

        Upgrade(world, 1, 2, 3);

        world.RingOf(Named(1)).Formats.ShouldBe(FormatLevel.Baseline);
        world.View(Named(1)).FormatsWaiting.Text.ShouldStartWith("node-3 has not stored");
        world.DiskOf(Named(3)).Fails = false;
        world.Until(() => world.RingOf(Named(1)).Formats == FormatLevels.Newest, "active");
    }

    [Fact]
    public void A_staged_join_keeps_the_level()
    {
        TopologyWorld world = Founded(FormatLevel.Baseline);
        world.Stage(Named(1), new StagedChange(ChangeKind.Join, Named(4), Joiner(4))).IsDone.ShouldBeTrue();

        Upgrade(world, 1, 2, 3);

        world.History.Values.Last().Formats.Required.ShouldBe(FormatLevel.Baseline);
        world.View(Named(1)).FormatsWaiting.Text.ShouldContain("staged");
    }

    [Fact]
    public void A_founder_that_lost_its_disk_follows_the_level_without_a_majority()
    {
        TopologyWorld world = Founded(FormatLevels.Newest);
        world.Crash(Named(2));
        world.Crash(Named(3));
        world.Wipe(Named(3));

        world.Start(Named(3), formats: FormatLevel.Baseline);

        world.Until(() => world.RingOf(Named(3)).Formats == FormatLevels.Newest, "it has the ring of the others");
    }

    [Fact]
    public void A_level_neither_falls_nor_skips_a_step_nor_exceeds_the_release()
    {
        ClusterConfiguration held = Founded(FormatLevel.Baseline).History.Values.Last();
        ClusterConfiguration active = FormatRules.Activate(FormatRules.Requiring(held, FormatLevels.Newest));
        ClusterConfiguration fallen = active.Following() with { Formats = ClusterFormats.Baseline };
        ClusterConfiguration unknown = FormatRules.Requiring(active.Following(), FormatLevels.Newest + 1);

        ConfigurationRules.Problems(active).ShouldBeEmpty();
        ConfigurationRules.CanFollow(held, active).ShouldBeFalse();
        ConfigurationRules.CanFollow(active, fallen).ShouldBeFalse();
        ConfigurationRules.WhyNotAdopt(active, fallen).ShouldNotBeNull();
        ConfigurationCodec.TryDecode(ConfigurationCodec.Encode(unknown), out _).ShouldBeFalse();
    }

    [Theory]
    [InlineData(FormatLevel.Baseline, false)]
    [InlineData(FormatLevel.PromptReaping, true)]
    public void The_founding_that_a_voter_of_an_earlier_release_has_accepted_can_be_decided(FormatLevel level, bool hasRule)
    {
        ClusterConfiguration first = TopologyActor.FirstOf(new TopologyWorld(1).Settings);
        ClusterConfiguration founded = ConfigurationSteps.Found(first, 7, static _ => 9);

        founded = FormatRules.Requiring(hasRule ? founded with { Buckets = BucketCatalog.OfNewCluster } : founded, level);

        ConfigurationRules.WhyNot(first, founded).ShouldBeNull();
    }

    [Fact]
    public void The_stored_form_of_a_configuration_with_logs_stays_readable()
    {
        byte[] stored = Convert.FromHexString(
            "0C" + "1F" + "0700000000000000" + "1001030000" + "01" + "0161" + "000000000000F03F" + "00000000" + "0900000000000000"
            + "000000" + "000000" + "06060301" + "00" + "01" + "1F" + "0500000000000000" + "01" + "0162" + "0000" + "01" + "00000000"
            + "000000" + "00" + "00" + "00" + "E0D403" + "1D" + "1E" + "03");

        ConfigurationCodec.TryDecode(stored, out ClusterConfiguration? read).ShouldBeTrue();

        (read!.Generation, read.LacksLogs).ShouldBe((3, false));
        ConfigurationCodec.Encode(read).ToArray().ShouldBe(stored);
    }

    [Fact]
    public void The_stored_form_of_a_configuration_with_levels_stays_readable()
    {
        byte[] stored = Convert.FromHexString(
            "04" + "03" + "0700000000000000" + "1001030000" + "01" + "0161" + "000000000000F03F" + "00000000" + "0900000000000000"
            + "000000" + "000000" + "02020301");

        ConfigurationCodec.TryDecode(stored, out ClusterConfiguration? read).ShouldBeTrue();

        read!.Formats.ShouldBe(new ClusterFormats(FormatLevel.OrderedWrites, FormatLevel.OrderedWrites, 3, 1));
    }

    private static TopologyWorld Founded(FormatLevel formats)
    {
        var world = new TopologyWorld(1, formats: formats);
        world.Advance(ManyPolls);
        return world;
    }

    private static void Upgrade(TopologyWorld world, params int[] nodes)
    {
        foreach (int node in nodes)
        {
            world.Crash(Named(node));
            world.Start(Named(node), formats: FormatLevels.Newest);
            world.Advance(ManyPolls);
        }
    }
}
