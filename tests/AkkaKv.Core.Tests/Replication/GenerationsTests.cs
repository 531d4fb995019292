using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Tests.Replication;

public sealed class GenerationsTests
{
    private static readonly ClusterConfiguration Settled =
        new(Epoch: 2, ClusterId: 7, Partitions: 64, ReplicaCount: 3, [Member("a"), Member("b"), Member("c"), Member("d")]) { Generation = 1 };

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(1)]
    public void A_name_means_the_same_group_in_every_phase_of_a_change(int abortedAfterPhases)
    {
        ClusterConfiguration staged = ConfigurationSteps.Stage(Settled, new(ChangeKind.Join, new("e"), Member("e"))).Configuration!;
        List<ClusterConfiguration> history = [staged, ConfigurationSteps.Commit(staged).Configuration!];
        while (history[^1] is { Next: not null } last)
        {
            bool aborts = history.Count - 2 == abortedAfterPhases;
            history.Add(aborts ? ConfigurationSteps.Abort(last, []).Configuration! : ConfigurationSteps.Advance(last));
            ConfigurationRules.WhyNot(last, history[^1]).ShouldBeNull();
        }

        Group[] groups = [.. history.SelectMany(MapsOf).SelectMany(static map => map.All)];
        groups.Select(static group => group.Name.Epoch).Distinct().ShouldBe([1UL, 2UL, 3UL]);
        foreach (IGrouping<LogName, Group> same in groups.GroupBy(static group => group.Name))
            same.Select(TextOf).Distinct().ShouldHaveSingleItem();
    }

    [Fact]
    public void Each_voter_is_a_member_of_all_logs_that_had_its_partitions()
    {
        ClusterConfiguration staged = ConfigurationSteps.Stage(Settled, new(ChangeKind.Leave, new("a"), null)).Configuration!;
        ClusterConfiguration joint = ConfigurationSteps.Commit(staged).Configuration!;

        foreach (ClusterConfiguration phase in new[] { joint, ConfigurationSteps.Advance(ConfigurationSteps.Advance(joint)) })
        {
            GroupMap[] maps = MapsOf(phase);
            for (int partition = 0; partition < phase.Partitions; partition++)
                maps[1].Of(partition).Address.Voters.ShouldBeSubsetOf(maps[0].Of(partition).Members);
        }
    }

    [Fact]
    public void Only_a_cluster_with_logs_stores_a_generation()
    {
        ConfigurationCodec.TryDecode(ConfigurationCodec.Encode(Settled), out ClusterConfiguration? read).ShouldBeTrue();
        read.Generation.ShouldBe(1);

        ClusterConfiguration staged = ConfigurationSteps.Stage(Settled with { Generation = 0 }, new(ChangeKind.Leave, new("a"), null))
            .Configuration!;
        ConfigurationCodec.Encode(ConfigurationSteps.Commit(staged).Configuration!).Span[0].ShouldBe((byte)1);
    }

    private static RingMember Member(string name) => new(new NodeId(name)) { StoreId = name[0] };

    private static GroupMap[] MapsOf(ClusterConfiguration configuration) => Generations.Of(configuration, RingSnapshot.Of(configuration.Ring));

    private static string TextOf(Group group) => $"{group.Voters} of {string.Join(' ', group.Members)}: {string.Join(' ', group.Partitions)}";
}
