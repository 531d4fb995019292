using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using static AkkaKv.Core.Tests.Topology.TopologyWorld;

namespace AkkaKv.Core.Tests.Topology;

public sealed class SecretTests
{
    private static readonly TimeSpan ManyPolls = TimeSpan.FromSeconds(20);

    [Fact]
    public void A_new_cluster_has_one_secret_from_its_founding_on()
    {
        TopologyWorld world = Founded(FormatLevels.Newest);

        ClusterSecret secret = world.History[2].Secret.ShouldNotBeNull();

        world.Alive.ShouldAllBe(node => world.RingOf(node).Topology.Secret == secret);
        world.History[2].ToString().ShouldNotContain($"{secret.High}, Low");
    }

    [Fact]
    public void An_upgraded_cluster_gets_its_secret_when_its_level_has_risen()
    {
        TopologyWorld world = Founded(FormatLevel.PromptReaping);
        foreach (int node in (int[])[1, 2, 3])
        {
            world.History.Values.ShouldAllBe(known => known.Secret == null);
            world.Crash(Named(node));
            world.Start(Named(node), formats: FormatLevels.Newest);
            world.Advance(ManyPolls);
        }

        world.Alive.Select(node => world.RingOf(node).Topology.Secret).Distinct().ShouldHaveSingleItem().ShouldNotBeNull();
        world.History.Values.ShouldAllBe(known => known.Secret == null || known.Formats.Active >= FormatLevel.OneProtocol);
    }

    [Fact]
    public void A_secret_never_changes_and_needs_level_5()
    {
        ClusterConfiguration last = Founded(FormatLevels.Newest).History.Values.Last();
        foreach (ClusterSecret? other in (ClusterSecret?[])[new(1, 2), null])
        {
            ClusterConfiguration changed = FormatRules.WithNewRing(last) with { Secret = other };
            ConfigurationRules.WhyNot(last, changed).ShouldNotBeNull();
            ConfigurationRules.WhyNotAdopt(last, changed).ShouldNotBeNull();
        }

        ConfigurationRules.Problems(Founded(FormatLevel.PromptReaping).History[2] with { Secret = last.Secret }).ShouldHaveSingleItem();
    }

    [Fact]
    public void A_refounding_keeps_the_secret_and_its_plan_does_not_have_it()
    {
        TopologyWorld world = Founded(FormatLevels.Newest);
        world.Crash(Named(1));
        world.Crash(Named(2));
        world.Advance(ManyPolls);

        ClusterConfiguration plan = Refounding.Plan(world.View(Named(3)), world.WallOf(Named(3)).ToUnixTimeMilliseconds()).Configuration!;
        world.AskNow<TopologyChangeResponse>(Named(3), caller => new RefoundRequest(plan, caller)).IsDone.ShouldBeTrue();
        world.Advance(ManyPolls);

        plan.Secret.ShouldBe(ClusterSecret.Withheld);
        RingTopology ring = world.RingOf(Named(3)).Topology;
        (ring.Members.Count, ring.Secret).ShouldBe((1, world.History[2].Secret));
    }

    [Fact]
    public void The_stored_form_of_a_configuration_with_a_secret_stays_readable()
    {
        byte[] stored = Convert.FromHexString(
            "0902B9B501D1D854BB71100302000001066E6F64652D31000000000000F03F00000000C15C0289EC2D0A91"
            + "000000000000050502010000000000000000000000000000000101000000000000000200000000000000");

        ConfigurationCodec.TryDecode(stored, out ClusterConfiguration? read).ShouldBeTrue();

        read!.Secret.ShouldBe(new ClusterSecret(1, 2));
    }

    private static TopologyWorld Founded(FormatLevel formats)
    {
        var world = new TopologyWorld(1, formats: formats, proposesSecrets: true);
        world.Advance(ManyPolls);
        return world;
    }
}
