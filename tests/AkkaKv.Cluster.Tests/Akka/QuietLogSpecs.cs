using System.Diagnostics;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Akka;

/// <summary>The log of servers with their own HOCON, and the dead letters that it does not show.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class QuietLogSpecs(ITestOutputHelper output)
{
    [Fact]
    public Task A_healthy_start_restart_and_leave_print_no_warning_and_lose_no_message() => ProcessCluster.RunAsync(
        output, AkkaShape.Of(nodes: 4, AkkaShape.EveryWarning) with { Prepare = LeaveOnStop }, async cluster =>
        {
            await using AkkaObserver observer = await AkkaObserver.JoinAsync(cluster, hocon: null);
            Check("start", await observer.UntilShardsFollowTheRingAsync(cluster.Nodes), cluster);
            foreach (NodeProcess restarted in new[] { cluster.Nodes[2], cluster.Nodes[0] })
            {
                bool isCoordinator = restarted == observer.Oldest[0];
                var watch = Stopwatch.StartNew();
                (await restarted.TerminateAsync()).ShouldBe(0);
                TimeSpan stopped = watch.Elapsed;
                await restarted.RestartAsync();
                await cluster.WaitWholeAsync();
                await observer.UntilMembersAsync(cluster.Nodes);
                string placed = await observer.UntilShardsFollowTheRingAsync(cluster.Nodes);
                Check(
                    $"restart of {restarted.Name}{(isCoordinator ? ", with the shard coordinator" : "")}",
                    $"stopped after {stopped.TotalSeconds:0.0} s, its shards back after {watch.Elapsed.TotalSeconds:0.0} s: {placed}",
                    cluster);
            }

            await LeaveAsync(cluster, observer, cluster.Nodes[3]);
            (await File.ReadAllTextAsync(Path.Combine(cluster.Nodes[3].DataDirectory, "audit.log")))
                .ShouldMatch("(?s)leave on stop.*stage leave of node-4.*leave on stop.*commit plan");
        });

    private static void LeaveOnStop(NodeProcess node)
    {
        if (node.Name == "node-4")
            node.Arguments = [.. node.Arguments, "--Node:LeaveOnStop=true"];
    }

    // For good: its data moves to the others first.
    private async Task LeaveAsync(ProcessCluster cluster, AkkaObserver observer, NodeProcess leaving)
    {
        NodeProcess[] others = [.. cluster.Nodes.Except([leaving])];
        (await leaving.TerminateAsync()).ShouldBe(0);
        await TopologyView.UntilAsync(others[0], $"{leaving.Name} has left", topology => topology.IsSettledAs(others));
        Check($"leave of {leaving.Name}", await observer.UntilShardsFollowTheRingAsync(others), cluster);
    }

    private void Check(string when, string what, ProcessCluster cluster)
    {
        output.WriteLine($"{when}: {what}");
        LogWarnings.In(cluster.Nodes, LogWarnings.OfLog).ShouldBeEmpty(when);
        IReadOnlyList<string> letters = LogWarnings.In(cluster.Nodes, LogWarnings.DeadLetters);
        letters.Where(LogWarnings.IsForAkkaKv).ShouldBeEmpty(when);
    }
}
