using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>
/// Five nodes with N = 3, R = W = 2 and sloppy quorums: losing nodes fails no request through the remaining ones.
/// </summary>
public sealed class AvailabilityTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task No_request_fails_after_one_node_is_killed_and_another_is_paused() =>
        ProcessCluster.RunAsync(output, FiveNodes, async cluster =>
    {
        NodeProcess killed = cluster.Nodes[3];
        NodeProcess asleep = cluster.Nodes[4];
        await using var load = await SteadyLoad.StartAsync([.. cluster.Nodes.Take(3)]);
        await load.RunForAsync(TimeSpan.FromSeconds(1));
        FaultInstant fault = await FaultAsync(load, () =>
        {
            killed.Life.Signal(Signals.Kill);
            asleep.Life.Signal(Signals.Stop);
            return Wait.UntilAsync(
                "one node has ended and one is paused", () => !Signals.IsRunning(killed.Life.Id) && Signals.IsStopped(asleep.Life.Id));
        });
        try
        {
            await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 3);
            output.WriteLine($"node-1 sees both as unreachable after {(load.Now - fault.To).TotalSeconds:0.0} s");
            await load.RunPastDeadlinesAsync();
        }
        finally
        {
            asleep.Life.Signal(Signals.Continue);
        }

        TimeSpan over = load.Now;
        await killed.WaitEndAndRestartAsync();
        await cluster.WaitWholeAsync();
        await SettleAsync(cluster, load);
        LoadFigures.OnlyPendingMayFail(output, load, fault, over, "one node killed, one paused");
        LoadFigures.Print(output, "  during their return", [.. load.Done.Where(request => request.StartedAt >= over)]);
        load.Done.Where(request => request.StartedAt >= over && request.Failed).ShouldBeEmpty("returning nodes fail no request");
        await Settling.NothingIsLostAsync(cluster, load);
    });

    [Fact]
    public Task A_node_paused_for_long_returns_and_agrees() =>
        ProcessCluster.RunAsync(output, FiveNodes with { HasQuickHints = true }, async cluster =>
    {
        NodeProcess asleep = cluster.Nodes[2];
        await using var load = await SteadyLoad.StartAsync([.. cluster.Nodes.Where(node => node != asleep)]);
        FaultInstant fault = await FaultAsync(load, () =>
        {
            asleep.Life.Signal(Signals.Stop);
            return Wait.UntilAsync("the node is paused", () => Signals.IsStopped(asleep.Life.Id));
        });
        try
        {
            foreach (var node in cluster.Nodes.Where(node => node != asleep))
                await ProcessCluster.WaitReachableAsync(node, 4);
            output.WriteLine($"all nodes see it as unreachable after {(load.Now - fault.To).TotalSeconds:0.0} s");
            await load.RunPastDeadlinesAsync();
        }
        finally
        {
            asleep.Life.Signal(Signals.Continue);
        }

        await cluster.WaitWholeAsync();
        await SettleAsync(cluster, load);
        LoadFigures.OnlyPendingMayFail(output, load, fault, load.Now, "one node paused and resumed");
        await Settling.OwnersAgreeWithoutReadsAsync(cluster, load);
        await Settling.NothingIsLostAsync(cluster, load);
    });

    private static ClusterShape FiveNodes => new() { Nodes = 5, HasLongTimeout = true };

    /// <summary>Stops the load and waits until the hints are delivered.</summary>
    private async Task SettleAsync(ProcessCluster cluster, SteadyLoad load)
    {
        long hints = await Settling.HintsAsync(cluster);
        await load.StopAsync();
        TimeSpan drained = await Settling.HintsDrainAsync(cluster);
        output.WriteLine($"all nodes reachable with {hints} hinted keys; all delivered after {drained.TotalSeconds:0.0} s");
    }

    private static async Task<FaultInstant> FaultAsync(SteadyLoad load, Func<Task> make)
    {
        TimeSpan from = load.Now;
        await make();
        return new FaultInstant(from, load.Now);
    }
}
