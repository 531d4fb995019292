using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Tests.Topology;

public sealed class DatacenterRulesTests
{
    private static readonly ClusterConfiguration Plain = new(3, ClusterId: 1, Partitions: 64, ReplicaCount: 3, [.. "abcd".Select(name => MemberOf(name))])
    {
        RingEpoch = 3,
        Formats = new(FormatLevel.ParallelCommits, FormatLevel.ParallelCommits, ActiveSince: 3, OwnersEpoch: 1),
    };

    [Fact]
    public void A_second_datacenter_moves_nothing_within_the_first()
    {
        ClusterConfiguration committed = ConfigurationSteps.Commit(WithWest("east=3,west=2")).Configuration!;
        (var before, var after) = (RingSnapshot.Of(Plain.Ring), RingSnapshot.Of(committed.NextRing()));

        for (int partition = 0; partition < 64; partition++)
        {
            after.OwnersOf(partition).Take(3).ShouldBe(before.OwnersOf(partition).ToArray());
            LeaderOrder.Of(after, partition).Select(after.DatacenterOf).ShouldBe(["east", "east", "east", "west", "west"]);
        }
    }

    [Theory]
    [InlineData("east=3,west=2", "The loss of the datacenter east stops")]
    [InlineData("east=3,west=3", "Each datacenter has half")]
    [InlineData("east=3,west=4", "west has 4 replicas but 3 members")]
    [InlineData("east=3,wset=2", "x is in the datacenter west, which has no replicas")]
    public void The_plan_names_what_is_wrong_with_a_layout(string layout, string text)
    {
        TopologyPlanResponse plan = ChangePlanning.Of(WithWest(layout), _ => true);

        string.Join(' ', (plan.Plan?.Warnings ?? [plan.Problem]).Select(one => one.Text)).ShouldContain(text);
    }

    [Theory]
    [InlineData("")]
    [InlineData("east")]
    [InlineData("east=0")]
    [InlineData("east=1,east=2")]
    [InlineData("east=8,west=8")]
    [InlineData("ea st=1")]
    public void A_malformed_layout_is_refused(string text) => DatacenterLayout.Of(text).ShouldBeNull();

    [Fact]
    public void Datacenters_do_not_wait_for_the_format_level() =>
        ConfigurationSteps.Commit(WithWest("east=3,west=2") with { Formats = ClusterFormats.Baseline }).Configuration.ShouldNotBeNull();

    [Fact]
    public void The_stored_form_stays_readable()
    {
        const string Stored = "BwMBAAAAAAAAAEADAwAABAFhAAAAAAAA8D8AAAAAAAAAAAAAAAABYgAAAAAAAPA/AAAAAAAAAAAAAAAAAWMAAAAAAADwPwAAAAAAAAAAAAAA"
            + "AAFkAAAAAAAA8D8AAAAAAAAAAAAAAAAAAAQAAXgAAQF4AAAAAAAA8D8AAAAAAAAAAAAAAAAAAXkAAQF5AAAAAAAA8D8AAAAAAAAAAAAAAAAA"
            + "AXoAAQF6AAAAAAAA8D8AAAAAAAAAAAAAAAAGASoAAAUAAAADAwMBAAAAAAAAAAAAAAAAAAAAAAAABHdlc3QEd2VzdAR3ZXN0DWVhc3Q9Myx3"
            + "ZXN0PTI=";
        ClusterConfiguration staged = WithWest("east=3,west=2");

        Convert.ToBase64String(ConfigurationCodec.Encode(staged).Span).ShouldBe(Stored);
        ConfigurationCodec.TryDecode(Convert.FromBase64String(Stored), out ClusterConfiguration? read).ShouldBeTrue();
        read.Staged.ShouldBe(staged.Staged);
    }

    private static RingMember MemberOf(char name, string? datacenter = null) => new(new NodeId($"{name}")) { Datacenter = datacenter };

    private static ClusterConfiguration WithWest(string layout) => Plain with
    {
        Staged =
        [
            .. "xyz".Select(name => new StagedChange(ChangeKind.Join, new NodeId($"{name}"), MemberOf(name, "west"))),
            StagedChange.OfDatacenters(DatacenterLayout.Of(layout)!),
        ],
    };
}
