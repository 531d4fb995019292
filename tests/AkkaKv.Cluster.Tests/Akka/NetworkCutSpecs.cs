using System.Diagnostics;
using AkkaKv.Cluster.Tests.Faults;
using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Akka;

/// <summary>Servers whose network is cut, and their members of the Akka cluster.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class NetworkCutSpecs(ITestOutputHelper output)
{
    private const int Removed = 1403;

    // The other members' Akka.Remote begins connections to the isolated one meanwhile, which outlast the cut.
    private static readonly TimeSpan IsolatedAfterRemoval = TimeSpan.FromSeconds(9);

    private static readonly TimeSpan LongCut = TimeSpan.FromSeconds(16);

    /// <summary>The HOCON is the server's own: the cut ends before the split brain resolver decides.</summary>
    [NamespaceFact]
    public async Task After_a_cut_of_16_seconds_every_member_is_back_without_a_restart()
    {
        using var network = new NamespaceNetwork(3);
        await ProcessCluster.RunAsync(output, AkkaShape.Of(nodes: 3, hocon: null).InNamespaces(), async cluster =>
        {
            await using AkkaObserver observer = await AkkaObserver.JoinAsync(cluster, hocon: null, NamespaceNetwork.OwnHost);
            string placed = await observer.UntilShardsFollowTheRingAsync(cluster.Nodes);
            NodeProcess[] others = [.. cluster.Nodes.Take(2)];
            await using var load = await SteadyLoad.StartAsync(others);
            network.Pull(2);
            await load.RunForAsync(LongCut);
            observer.Unreachable.ShouldNotBeEmpty("the cut has been noticed");

            network.Plug(2);
            var watch = Stopwatch.StartNew();
            await cluster.WaitWholeAsync();
            TimeSpan whole = watch.Elapsed;
            await observer.UntilMembersAsync(cluster.Nodes);
            TimeSpan members = watch.Elapsed;
            (await observer.UntilShardsFollowTheRingAsync(cluster.Nodes)).ShouldBe(placed);
            output.WriteLine(
                $"cut for {LongCut.TotalSeconds:0} s: the store reaches every node {whole.TotalSeconds:0.0} s after the cut, "
                + $"Akka's members are reachable after {members.TotalSeconds:0.0} s");
            await load.StopAsync();
            cluster.Nodes.ShouldAllBe(node => !node.Life.HasExited);
            LogWarnings.In(cluster.Nodes, LinesOfRemoval).ShouldBeEmpty("no member was removed");
            await Settling.HintsDrainAsync(cluster);
        });
    }

    /// <summary>The first seed is the one that could found an Akka cluster of its own.</summary>
    [NamespaceFact]
    public async Task A_downed_server_serves_on_and_joins_again_with_a_new_actor_system()
    {
        using var network = new NamespaceNetwork(3);
        await ProcessCluster.RunAsync(output, AkkaShape.Of(nodes: 3, AkkaShape.QuickDowning).InNamespaces(), async cluster =>
        {
            NodeProcess[] others = [.. cluster.Nodes.Skip(1)];
            await using (AkkaObserver before = await AkkaObserver.JoinAsync(cluster, AkkaShape.QuickDowning, NamespaceNetwork.OwnHost))
                await before.UntilShardsFollowTheRingAsync(cluster.Nodes);
            await DownedAsync(cluster, network);

            network.Rejoin(0);
            var watch = Stopwatch.StartNew();
            await cluster.WaitWholeAsync();
            TimeSpan whole = watch.Elapsed;
            await using AkkaObserver after = await AkkaObserver.JoinAsync(cluster, AkkaShape.QuickDowning, NamespaceNetwork.OwnHost, others);
            TimeSpan members = watch.Elapsed;
            string placed = await after.UntilShardsFollowTheRingAsync(cluster.Nodes);
            output.WriteLine(
                $"the store reaches every node {whole.TotalSeconds:0.0} s after the cut; node-1 is a member again after "
                + $"{members.TotalSeconds:0.0} s and has its shards after {watch.Elapsed.TotalSeconds:0.0} s: {placed}");
            cluster.Nodes.ShouldAllBe(node => node.Text.Contains("(ended with", StringComparison.Ordinal) == false);
            await ServesAsync(cluster.Nodes, "rejoined", "");
        });
    }

    private async Task DownedAsync(ProcessCluster cluster, NamespaceNetwork network)
    {
        NodeProcess isolated = cluster.Nodes[0];
        var watch = Stopwatch.StartNew();
        network.Isolate(0);
        await Wait.UntilAsync("the isolated server's member is removed", () => LinesOfRemoval(isolated.Text).Count > 0);
        output.WriteLine($"{isolated.Name} isolated: its member downed itself after {watch.Elapsed.TotalSeconds:0.0} s");
        await ProcessCluster.WaitReachableAsync(isolated, 1);
        await ServesAsync([isolated], "alone", "?w=1&r=1&quorum=sloppy");
        NodeProcess[] others = [.. cluster.Nodes.Skip(1)];
        await ServesAsync(others, "majority", "?quorum=strict");
        await using var load = await SteadyLoad.StartAsync(others);
        await load.RunForAsync(IsolatedAfterRemoval);
    }

    private static async Task ServesAsync(IReadOnlyList<NodeProcess> nodes, string prefix, string query)
    {
        foreach (NodeProcess node in nodes)
        {
            string path = KvHttp.PathOf("specs", $"{prefix} {node.Name}", query);
            KvAnswer put = await node.Http.PutAsync(path, prefix);
            put.Status.ShouldBe(204, put.ToString());
            (await node.Http.GetAsync(path)).Text.ShouldBe(prefix);
        }
    }

    private static IReadOnlyList<string> LinesOfRemoval(string text) =>
        [.. text.Split('\n').Where(line => line.Contains($" warning {Removed} ", StringComparison.Ordinal))];
}
