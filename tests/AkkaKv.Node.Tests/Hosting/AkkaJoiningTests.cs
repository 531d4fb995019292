using Akka.Configuration;
using Akka.Remote;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Tests.Hosting;

/// <summary>When a stand-alone node may join, or found, an Akka cluster.</summary>
public sealed class AkkaJoiningTests
{
    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(1, 1, true)]
    [InlineData(2, 1, false)]
    [InlineData(2, 2, true)]
    [InlineData(3, 1, false)]
    [InlineData(3, 2, true)]
    [InlineData(4, 2, false)]
    [InlineData(5, 3, true)]
    public void A_node_joins_when_its_store_reaches_more_than_half_of_the_members(int members, int reachable, bool joins) =>
        AkkaJoining.HasMajority([.. Enumerable.Range(0, members).Select(index => MemberOf(index, index < reachable))]).ShouldBe(joins);

    [Fact]
    public void The_first_seed_asks_only_members_that_its_store_reaches() =>
        SeedsOf("node-0", reachable: 2).ShouldBe(["127.0.0.1:7200", "127.0.0.1:7201"]);

    /// <summary>Two members that ask different seeds could each found an Akka cluster.</summary>
    [Fact]
    public void Every_other_member_asks_all_seeds_in_one_order() =>
        SeedsOf("node-1", reachable: 2).ShouldBe(["127.0.0.1:7200", "127.0.0.1:7201", "127.0.0.1:7202"]);

    [Fact]
    public void A_moved_member_is_asked_at_its_new_address_although_the_settings_have_the_old_one()
    {
        RingMember[] agreed = [.. Enumerable.Range(0, 3).Select(
            index => new RingMember(new NodeId($"node-{index}")) { Endpoint = $"10.0.0.{index}:8100", IsMoved = index == 0 })];
        ClusterMember[] members = [.. agreed.Select(member => new ClusterMember(member.Node.Name, member.Endpoint))];
        var known = new ClusterStatus(9, "aa", TopologyPhase.Settled, 16, 3, members, Next: null, [], [], [], "")
        {
            Encoded = ConfigurationCodec.Encode(new ClusterConfiguration(9, 0xaa, 16, 3, agreed)),
        };

        AkkaSeeds.Of(SettingsOf("node-1"), known).ShouldBe(["10.0.0.0:8200", "127.0.0.1:7201", "127.0.0.1:7202"]);
    }

    /// <summary>
    /// A connection that another member began during a network cut holds back its response until it has timed out. A first seed that
    /// gave up earlier founded a second Akka cluster.
    /// </summary>
    [Fact]
    public void The_first_seed_waits_longer_than_a_connection_that_began_during_a_network_cut()
    {
        Config hocon = HoconOf("node-0", isFounder: true)
            .WithFallback(ConfigurationFactory.FromResource<RemoteActorRefProvider>("Akka.Remote.Configuration.Remote.conf"));

        TimeSpan wait = hocon.GetTimeSpan("akka.cluster.seed-node-timeout");
        TimeSpan connecting = hocon.GetTimeSpan("akka.remote.handshake-timeout") + hocon.GetTimeSpan("akka.remote.retry-gate-closed-for");
        wait.ShouldBeGreaterThan(connecting);
        HoconOf("node-1", isFounder: false).GetTimeSpan("akka.cluster.seed-node-timeout").ShouldBeLessThan(wait);
    }

    private static IEnumerable<string> SeedsOf(string node, int reachable) => AkkaJoining.SeedsOf(
        SettingsOf(node), known: null, [.. Enumerable.Range(0, 3).Select(index => MemberOf(index, index < reachable))]);

    private static Config HoconOf(string node, bool isFounder) => StandaloneHocon.Of(SettingsOf(node), port: 0, isFounder);

    private static NodeSettings SettingsOf(string node) => AkkaKvOptions.FromHocon(ConfigurationFactory.ParseString($$"""
        akkakv {
          cluster.members = [
            { name = node-0, endpoint = "127.0.0.1:7100" }, { name = node-1, endpoint = "127.0.0.1:7101" }
            { name = node-2, endpoint = "127.0.0.1:7102" }
          ]
          node.name = {{node}}
        }
        """)).Settings;

    private static MemberInfo MemberOf(int index, bool isReachable) =>
        new($"node-{index}", $"127.0.0.1:{7100 + index}", null, "", 1, isReachable, Self: index == 0, 1);
}
