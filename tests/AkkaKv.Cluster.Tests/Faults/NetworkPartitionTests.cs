using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Five nodes with a partitioned network; the processes run, and clients reach all of them.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class NetworkPartitionTests(ITestOutputHelper output)
{
    private static readonly ClusterShape QuickHints = new() { HasQuickHints = true, HasLongTimeout = true };

    private const string Minority = "minority";

    [Fact]
    public async Task Both_sides_of_a_partition_serve_as_promised_and_it_heals_without_reads()
    {
        await using var mesh = new PeerMesh();
        await ProcessCluster.RunAsync(output, QuickHints with { Nodes = 5, MemberFor = mesh.MemberFor }, async cluster =>
        {
            NodeProcess[] many = [.. cluster.Nodes.Take(3)];
            NodeProcess[] few = [.. cluster.Nodes.Skip(3)];
            await using var load = await SteadyLoad.StartAsync(many);
            TimeSpan from = load.Now;
            mesh.Partition(many, few);
            var fault = new FaultInstant(from, load.Now);
            foreach (var node in many)
                await ProcessCluster.WaitReachableAsync(node, many.Length);
            foreach (var node in few)
                await ProcessCluster.WaitReachableAsync(node, few.Length);
            output.WriteLine($"both sides detected it after {(load.Now - fault.To).TotalSeconds:0.0} s");

            var owners = await Settling.OwnersAsync(cluster);
            await StrictQuorumsCountOwnersAsync(few, owners);
            IReadOnlyList<string> written = await WriteOnTheMinoritySideAsync(few[0], few, owners);
            await load.RunPastDeadlinesAsync();

            TimeSpan healed = load.Now;
            mesh.Heal();
            await cluster.WaitWholeAsync();
            output.WriteLine(
                $"all nodes reachable after {(load.Now - healed).TotalSeconds:0.0} s " +
                $"with {await Settling.HintsAsync(cluster)} hinted keys");
            await load.StopAsync();
            output.WriteLine($"all hints delivered after another {(await Settling.HintsDrainAsync(cluster)).TotalSeconds:0.0} s");
            LoadFigures.OnlyPendingMayFail(output, load, fault, load.Now, "two of five partitioned");
            await Settling.OwnersAgreeWithoutReadsAsync(cluster, load);
            await Settling.ForEachAsync(written, name => HeldByAllOwnersAsync(cluster, owners, name));
        });
    }

    // The value takes 8 s, and the signs of life of its connection wait behind it.
    [Fact]
    public async Task A_large_value_arrives_over_a_slow_link_and_small_writes_pass_it()
    {
        await using var mesh = new PeerMesh();
        await ProcessCluster.RunAsync(output, new ClusterShape { MemberFor = mesh.MemberFor }, async cluster =>
        {
            (NodeProcess writer, NodeProcess far) = (cluster.Nodes[0], cluster.Nodes[2]);
            mesh.Throttle(writer, far, bytesPerSecond: 128 << 10);
            const string AllOwners = "?w=3&quorum=strict&timeout=30s";
            Task<KvAnswer> large = writer.Http.PutAsync(KvHttp.PathOf("slow", "large", AllOwners), new string('v', 1 << 20));
            await Wait.UntilAsync("the large value is on its way", async () => await Settling.FactAsync(writer, "keys") > 0);

            for (int number = 0; number < 3; number++)
                (await writer.Http.PutAsync(KvHttp.PathOf("slow", $"small-{number}", AllOwners), "v")).Status.ShouldBe(204);

            large.IsCompleted.ShouldBeFalse();
            (await large).Status.ShouldBe(204, (await large).ToString());
        });
    }

    [Fact]
    public async Task A_link_that_drops_one_direction_fails_no_request()
    {
        await using var mesh = new PeerMesh();
        await ProcessCluster.RunAsync(output, QuickHints with { Nodes = 4, MemberFor = mesh.MemberFor }, async cluster =>
        {
            await using var load = await SteadyLoad.StartAsync(cluster.Nodes);
            TimeSpan from = load.Now;
            mesh.CutOneWay(cluster.Nodes[0], cluster.Nodes[1]);
            var fault = new FaultInstant(from, load.Now);
            await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 3);
            output.WriteLine($"node-1 sees node-2 as unreachable after {(load.Now - fault.To).TotalSeconds:0.0} s");
            await load.RunPastDeadlinesAsync();
            mesh.Heal();
            await cluster.WaitWholeAsync();
            await load.StopAsync();
            output.WriteLine($"all hints delivered after {(await Settling.HintsDrainAsync(cluster)).TotalSeconds:0.0} s");
            LoadFigures.OnlyPendingMayFail(output, load, fault, load.Now, "nothing from node-1 arrives at node-2");
            await Settling.OwnersAgreeWithoutReadsAsync(cluster, load);
        });
    }

    [NamespaceFact]
    public async Task A_pulled_cable_fails_no_request_before_and_after_it_is_replugged()
    {
        using var network = new NamespaceNetwork(4);
        var shape = QuickHints with { Nodes = 4, HostOf = NamespaceNetwork.HostOf,
            Wrapper = (index, _) => NamespaceNetwork.WrapperOf(index) };
        await ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            NodeProcess[] others = [.. cluster.Nodes.Take(3)];
            await using var load = await SteadyLoad.StartAsync(others);
            TimeSpan from = load.Now;
            network.Pull(3);
            var fault = new FaultInstant(from, load.Now);
            foreach (var node in others)
                await ProcessCluster.WaitReachableAsync(node, others.Length);
            output.WriteLine($"all others see node-4 as unreachable after {(load.Now - fault.To).TotalSeconds:0.0} s");
            await load.RunPastDeadlinesAsync();

            TimeSpan plugged = load.Now;
            network.Plug(3);
            await cluster.WaitWholeAsync();
            output.WriteLine(
                $"all nodes reachable after {(load.Now - plugged).TotalSeconds:0.0} s " +
                $"with {await Settling.HintsAsync(cluster)} hinted keys");
            await load.StopAsync();
            output.WriteLine($"all hints delivered after another {(await Settling.HintsDrainAsync(cluster)).TotalSeconds:0.0} s");
            LoadFigures.OnlyPendingMayFail(output, load, fault, load.Now, "one cable of four pulled");
            await Settling.OwnersAgreeWithoutReadsAsync(cluster, load);
        });
    }

    // A strict quorum of two on the minority side succeeds when both owners are there; otherwise it is refused before
    // anything is sent.
    private async Task StrictQuorumsCountOwnersAsync(NodeProcess[] few, IReadOnlyList<IReadOnlyList<string>> owners)
    {
        int made = 0;
        int refused = 0;
        await Settling.ForEachAsync(SpreadKeys.Names(Minority + "-strict", 1), async name =>
        {
            string path = SpreadKeys.PathOf(Minority + "-strict", name, "?quorum=strict");
            int here = OwnersAmong(few, owners, Minority + "-strict", name);
            KvAnswer put = await few[0].Http.PutAsync(path, name);
            KvAnswer get = await few[1].Http.GetAsync(path);
            if (here >= 2)
            {
                put.Status.ShouldBe(204, put.ToString());
                get.Texts.ShouldBe([name]);
                Interlocked.Increment(ref made);
                return;
            }

            put.Status.ShouldBe(503, put.ToString());
            put.Problem.ShouldBe("not-enough-replicas");
            put.Outcome.ShouldBe("not-attempted");
            put.Json.GetProperty("got").GetInt32().ShouldBe(here);
            get.Problem.ShouldBe("not-enough-replicas", get.ToString());
            Interlocked.Increment(ref refused);
        });

        output.WriteLine($"strict on the minority side: {made} keys with two owners there written and read, {refused} with fewer refused");
        made.ShouldBeGreaterThan(0);
        refused.ShouldBeGreaterThan(0);
    }

    private async Task<IReadOnlyList<string>> WriteOnTheMinoritySideAsync(
        NodeProcess entry, NodeProcess[] few, IReadOnlyList<IReadOnlyList<string>> owners)
    {
        string[] names = [.. SpreadKeys.Names(Minority, 1).Where(name => OwnersAmong(few, owners, Minority, name) > 0)];
        await Settling.ForEachAsync(names, async name =>
        {
            KvAnswer put = await entry.Http.PutAsync(SpreadKeys.PathOf(Minority, name), name);
            put.Status.ShouldBe(204, $"one owner and one fallback are here: {put}");
        });

        output.WriteLine($"sloppy on the minority side: {names.Length} keys written");
        return names;
    }

    private static async Task HeldByAllOwnersAsync(ProcessCluster cluster, IReadOnlyList<IReadOnlyList<string>> owners, string name)
    {
        foreach (string owner in owners[SpreadKeys.PartitionOf(Minority, name)])
        {
            NodeProcess node = cluster.Nodes.Single(node => node.Name == owner);
            KvAnswer answer = await node.Http.GetAsync(SpreadKeys.PathOf(Minority, name, "?r=1&quorum=strict"));
            answer.Texts.ShouldBe([name], $"{name} in {owner}");
        }
    }

    private static int OwnersAmong(NodeProcess[] nodes, IReadOnlyList<IReadOnlyList<string>> owners, string bucket, string name) =>
        owners[SpreadKeys.PartitionOf(bucket, name)].Count(owner => nodes.Any(node => node.Name == owner));
}
