using System.Globalization;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Akka;

/// <summary>Heartbeats never wait behind large objects.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class LargeObjectSpecs(ITestOutputHelper output)
{
    /// <summary>The seconds of the load, which AKKAKV_LARGE_OBJECT_SECONDS can raise.</summary>
    private const string SecondsVariable = "AKKAKV_LARGE_OBJECT_SECONDS";

    private const int SecondsInTheSuite = 8;

    [Fact]
    public Task Large_objects_at_full_speed_make_no_node_suspected_and_no_member_unreachable() => ProcessCluster.RunAsync(
        output,
        AkkaShape.Of(nodes: 3, hocon: null, "--Limits:ValueBytesMax=16777216", "--Limits:RequestTimeoutMillis=20000"),
        async cluster =>
        {
            int seconds = Environment.GetEnvironmentVariable(SecondsVariable) is { Length: > 0 } text
                ? int.Parse(text, CultureInfo.InvariantCulture)
                : SecondsInTheSuite;
            await using AkkaObserver observer = await AkkaObserver.JoinAsync(cluster, hocon: null);
            await observer.UntilShardsFollowTheRingAsync(cluster.Nodes);
            int linesBefore = LogWarnings.In(cluster.Nodes, LogWarnings.OfLog).Count;

            using var stop = new CancellationTokenSource();
            Task<IReadOnlyList<string>> watching = WatchAsync(cluster, stop.Token);
            var load = new LargeObjectLoad(cluster.Nodes);
            output.WriteLine(await load.RunAsync(TimeSpan.FromSeconds(seconds)));
            await stop.CancelAsync();

            (await watching).ShouldBeEmpty("every node reaches every other at every moment");
            observer.Unreachable.ShouldBeEmpty();
            load.Failures.ShouldBeEmpty();
            LogWarnings.In(cluster.Nodes, LogWarnings.OfLog).Count.ShouldBe(linesBefore, "no node has a reason for a warning");
        });

    // What each node reports of the others, all the time.
    private static async Task<IReadOnlyList<string>> WatchAsync(ProcessCluster cluster, CancellationToken stop)
    {
        var found = new List<string>();
        while (!stop.IsCancellationRequested)
        {
            foreach (NodeProcess node in cluster.Nodes)
            {
                if (await ProcessCluster.ReachableAsync(node) is { } reachable && reachable.Count != cluster.Nodes.Count)
                    found.Add($"{node.Name} reaches {string.Join(", ", reachable)}");
            }
        }

        return found;
    }
}
