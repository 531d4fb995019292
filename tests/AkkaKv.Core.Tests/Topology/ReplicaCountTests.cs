using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Tests.Topology;

public sealed class ReplicaCountTests
{
    private static readonly ClusterConfiguration Pair = new(3, 7, 8, 1, [new(new NodeId("a")), new(new NodeId("b"))])
    {
        RingEpoch = 3,
        Formats = new ClusterFormats(FormatLevel.OrderedWrites, FormatLevel.OrderedWrites, 3, 1),
    };

    private static readonly ClusterConfiguration Staged = Stage(Pair, 2).Configuration!;
    private static readonly ClusterConfiguration Committed = ConfigurationSteps.Commit(Staged).Configuration!;

    [Fact]
    public void Each_half_of_the_ring_has_its_own_N_until_the_change_ends()
    {
        List<ClusterConfiguration> history = [Pair, Staged, Committed];
        while (history[^1].Phase != TopologyPhase.Settled)
            history.Add(ConfigurationSteps.Advance(history[^1]));

        history.Select(one => $"{one.Ring.ReplicaCount}{one.Ring.SecondReplicaCount}").ShouldBe(["1", "1", "12", "21", "2", "2"]);
        foreach ((ClusterConfiguration before, ClusterConfiguration after) in history.Zip(history.Skip(1)))
        {
            ConfigurationCodec.TryDecode(ConfigurationCodec.Encode(after), out ClusterConfiguration? read).ShouldBeTrue();
            ConfigurationRules.WhyNot(before, read!).ShouldBeNull();
            ConfigurationRules.WhyNotAdopt(before, read!).ShouldBeNull();
            ConfigurationRules.CanFollow(before, after with { ReplicaCount = 3 }).ShouldBeFalse();
        }

        ChangePlanning.Of(Staged, _ => true).Plan!.PartitionsMoved.ShouldBe(8);
        ConfigurationSteps.Advance(ConfigurationSteps.Abort(Committed, []).Configuration!).ReplicaCount.ShouldBe(1);
    }

    [Fact]
    public void A_configuration_that_changes_N_keeps_its_format()
    {
        const string Members = "020161000000000000F03F0000000000000000000000000162000000000000F03F000000000000000000000000";
        Hex(Staged).ShouldBe($"050407000000000000000801030000{Members}00000106012A0000020000000202030100");
        Hex(Committed).ShouldBe($"050507000000000000000801050100{Members}01{Members}00000000000202030102");

        static string Hex(ClusterConfiguration configuration) => Convert.ToHexString(ConfigurationCodec.Encode(configuration).Span);
    }

    [Fact]
    public void A_refusal_names_its_cause()
    {
        Stage(Pair, 0).Problem.Text.ShouldContain("from 1 to 15");
        Stage(Pair, 16).Problem.Text.ShouldContain("from 1 to 15");
        Stage(Pair, 1).Problem.Text.ShouldContain("N is 1 already");
        Stage(Staged, 3).Problem.Text.ShouldContain("Another change of N");
        Stage(Committed, 3).Problem.Text.ShouldContain("in progress");
        Stage(Pair with { Formats = ClusterFormats.Baseline }, 2).Configuration.ShouldNotBeNull();
        ConfigurationSteps.Commit(Stage(Pair, 3).Configuration!).Problem.Text.ShouldContain("needs 3 members");
    }

    [Theory]
    [InlineData(1, 1, 1, 3, 2, 2)]
    [InlineData(3, 2, 2, 1, 1, 1)]
    [InlineData(3, 2, 2, 5, 3, 3)]
    [InlineData(3, 1, 3, 5, 1, 5)]
    [InlineData(3, 3, 1, 2, 2, 1)]
    [InlineData(3, 1, 1, 5, 1, 1)]
    public void The_default_quorums_follow_N(int n, int r, int w, int next, int nextR, int nextW) =>
        new QuorumDefaults(n, r, w).For(next).ShouldBe((nextR, nextW));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_write_needs_the_quorum_of_the_new_N_too_also_when_it_is_forwarded(int through)
    {
        var world = new TestWorld(n: 1, gateway: new GatewayOptions { ContextSecret = "s"u8.ToArray(), Places = [], Quorum = new(1, 1, 1) });
        world.Adopt(world.TopologyOf(2, [1], [1, 2, 3]) with { SecondReplicaCount = 3, Formats = FormatLevel.OrderedWrites });
        world.Put(world.Nodes[through], EntryKey.FromText("b", "first"), "v").Error.ShouldBeNull();
        world.Stores.Values.Sum(store => store.Keys()).ShouldBe(3);

        world.Loses = (_, _, message) => message is ReplicaMergeRequest;
        ulong call = world.StartPut(world.Nodes[through], EntryKey.FromText("b", "second"), "v");
        world.Advance(TimeSpan.FromSeconds(3));
        world.Reply<PutResponse>(call)!.Result.Error.ShouldNotBeNull().Detail.ShouldContain("2 of 3 owners in the other ring");
    }

    private static ConfigurationStep Stage(ClusterConfiguration before, int n) => ConfigurationSteps.Stage(before, StagedChange.OfReplicas(n));
}
