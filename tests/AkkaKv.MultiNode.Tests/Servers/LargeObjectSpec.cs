using System.Globalization;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests.Servers;

/// <summary>Heartbeats never wait behind large objects.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class LargeObjectSpec(ITestOutputHelper output) : MultiNodeSpec(Config, output)
{
    /// <summary>The seconds of the load, which AKKAKV_LARGE_OBJECT_SECONDS can raise.</summary>
    private const string SecondsVariable = "AKKAKV_LARGE_OBJECT_SECONDS";

    private const int SecondsInTheSuite = 8;

    private static readonly MultiNodeConfig Config = new() { Partitions = 64, Settings = ["--Limits:ValueBytesMax=16777216"] };

    [Fact]
    public Task Large_objects_at_full_speed_make_no_node_suspected_and_no_member_unreachable() => RunAsync(async () =>
    {
        int seconds = Environment.GetEnvironmentVariable(SecondsVariable) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : SecondsInTheSuite;
        IReadOnlyList<NodeProcess> nodes = TestConductor.Servers.Nodes;
        ClusterObserver observer = await JoinClusterAsync(Roles);
        await observer.UntilShardsFollowTheRingAsync(Roles);
        int linesBefore = LogWarnings.In(nodes, LogWarnings.OfLog).Count;
        await EnterBarrierAsync("shards-placed");

        var load = new LargeObjectLoad(nodes);
        Task<string> loading = load.RunAsync(TimeSpan.FromSeconds(seconds));
        RunOn(async role =>
        {
            while (!loading.IsCompleted)
                (await ProcessCluster.ReachableAsync(role.Process))?.Count.ShouldBe(nodes.Count, $"{role} reaches all at every moment");
        }, Roles);
        Output.WriteLine(await loading);
        await EnterBarrierAsync("loaded");

        observer.Unreachable.ShouldBeEmpty();
        load.Failures.ShouldBeEmpty();
        LogWarnings.In(nodes, LogWarnings.OfLog).Count.ShouldBe(linesBefore, "no node has a reason for a warning");
    });
}
