using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using AkkaKv.Cluster.Tests.Changes;
using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Real nodes under load, while a datacenter is cut off, added or removed.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class DatacenterLoadTests(ITestOutputHelper output)
{
    private static readonly string[] Small = ["--Store:SegmentBytes=4194304", "--Cluster:Partitions=16", "--Node:Loops=1"];

    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(40);

    // Akka notices a cut after about 5 s. Its resolver downs one side 20 s later, or all members after another 15 s.
    // AKKAKV_CUT_SECONDS=300 also outlasts the timeouts of Akka.Remote, which are two and three minutes.
    private static readonly TimeSpan Cut = TimeSpan.FromSeconds(
        int.Parse(Environment.GetEnvironmentVariable("AKKAKV_CUT_SECONDS") ?? "45", CultureInfo.InvariantCulture));

    [NamespaceFact]
    public Task Servers_on_both_sides_of_a_long_cut_take_writes_and_lose_none() => CutAsync(mesh => new()
    {
        Settings = [.. Small, "--Cluster:Datacenters=east=3,west=2"],
        MemberFor = (viewer, member) =>
        {
            if (DatacenterOf(viewer) == DatacenterOf(member))
                return $"{member.Member},datacenter={DatacenterOf(member)}";
            mesh.Delay(viewer, member, OneWay);
            return $"{mesh.MemberFor(viewer, member)},datacenter={DatacenterOf(member)}";
        },
    });

    [NamespaceFact]
    public Task Programs_on_both_sides_of_a_long_cut_are_not_downed() => CutAsync(_ => new()
    {
        ProgramArguments = (node, all) =>
        [
            .. ChangingCluster.ProgramArguments(node, [.. all]),
            "--OpenRoutes=true",
            .. all.Select((member, index) => $"--AkkaKv:Cluster:Members:{index}:Datacenter={DatacenterOf(member)}"),
            .. Small.Append("--Cluster:Datacenters=east=3,west=2").Append("--Security:Insecure=true").Select(one => $"--AkkaKv:{one[2..]}"),
        ],
    });

    [Fact]
    public Task A_datacenter_is_added_and_removed_with_no_failed_request() => ProcessCluster.RunAsync(output, new() { Settings = Small }, async cluster =>
    {
        NodeProcess[] east = [.. cluster.Nodes];
        await WarmUpAsync(east);
        await using var load = new SiteLoad("b", east, ordering: east);
        NodeProcess[] west = [cluster.Join(east[0], datacenter: "west"), cluster.Join(east[0], datacenter: "west")];
        foreach (NodeProcess node in west)
            await Wait.UntilAsync($"{node.Name} is staged", async () => (await east[0].Http.GetAsync("/cluster/changes")).Text.Contains(node.Name, StringComparison.Ordinal));
        await RunAsync("cluster replicas east=3,west=2", "cluster plan", "cluster commit --wait");
        await cluster.WaitWholeAsync();
        await WarmUpAsync(west);

        await using var far = new SiteLoad("far", west, ordering: west);
        await Wait.UntilAsync("the new datacenter takes writes", () => far.Rounds >= 30);
        await far.StopAsync();
        await Settling.ForEachAsync(Enumerable.Range(0, 3), async at =>
            (await west[1].Http.GetAsync($"/kv/b/{east[at].Name}-0?r=local")).Quorum.ShouldStartWith("n=5 r=2"));
        await RunAsync("cluster leave node-4", "cluster leave node-5", "cluster replicas east=3", "cluster plan", "cluster commit --wait");

        await load.StopAsync();
        output.WriteLine($"{load}");
        await load.CheckAsync(east[0]);
        await far.CheckAsync(east[1]);
        (await east[2].Http.PutAsync("/kv/b/last", "v")).Quorum.ShouldStartWith("n=3 w=2");

        async Task RunAsync(params string[] commands)
        {
            foreach (string command in commands)
            {
                (int code, string text) = await ChildProcess.RunAsync(
                    [Programs.Dotnet, "exec", Programs.CommandLineTool, .. command.Split(' '), $"--endpoint={east[0].Url}"], cluster.Work.Path);
                code.ShouldBe(0, text);
                if (command == "cluster plan")
                    Array.ForEach([.. east, .. west], node => text.ShouldMatch($"{node.Name} +{DatacenterOf(node)} "));
                output.WriteLine($"after {load.Rounds} rounds: {command}");
            }
        }
    });

    private static string DatacenterOf(NodeProcess node) => node.Name is "node-4" or "node-5" ? "west" : "east";

    // A new node needs its lease for ids and its right to vote.
    private static async Task WarmUpAsync(IEnumerable<NodeProcess> nodes)
    {
        foreach (NodeProcess node in nodes)
        {
            await Wait.UntilAsync($"{node.Name} serves", async () => (await node.Http.GetAsync("/ids/snowflake")).Status == 200
                && (await node.Http.PutAsync("/kv/strong:warm/k", "v")).Status == 204
                && (await node.Http.GetAsync("/cluster/changes")).Json.GetProperty("formats").GetProperty("level").GetInt32() >= 3);
        }
    }

    private static async Task<int> AkkaMembersAsync(NodeProcess node)
    {
        JsonNode overview = JsonNode.Parse((await node.Http.GetAsync("/cluster/overview")).Text)!;
        JsonNode? own = overview["members"]!.AsArray().Single(one => (string?)one!["member"]!["name"] == node.Name);
        return own!["details"]?["akka"]?["members"]!.AsArray()
            .Count(one => (bool)one!["reachable"]! && string.Equals((string?)one["status"], "up", StringComparison.OrdinalIgnoreCase)) ?? 0;
    }

    // The namespaces also cut the links of Akka.Remote. Not every kernel can delay packets, so proxies do that for the store's links.
    private async Task CutAsync(Func<PeerMesh, ClusterShape> shapeOf)
    {
        using var network = new NamespaceNetwork(5);
        await using var mesh = new PeerMesh(IPAddress.Parse(NamespaceNetwork.OwnHost));
        ClusterShape shape = shapeOf(mesh) with { Nodes = 5, HostOf = NamespaceNetwork.HostOf, Wrapper = (index, _) => NamespaceNetwork.WrapperOf(index) };
        await ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            await WarmUpAsync(cluster.Nodes);
            await UntilAkkaIsWholeAsync();
            await using var load = new SiteLoad("b", cluster.Nodes, ordering: cluster.Nodes.Take(3));
            await Wait.UntilAsync("the load runs", () => load.Rounds >= 50);
            output.WriteLine($"{(await cluster.Nodes[0].Http.GetAsync("/cluster/overview")).Json.GetProperty("datacenters")}");

            mesh.Partition([.. cluster.Nodes.Take(3)], [.. cluster.Nodes.Skip(3)]);
            network.Split([0, 1, 2], [3, 4]);
            var watch = Stopwatch.StartNew();
            await ProcessCluster.WaitReachableAsync(cluster.Nodes[3], 2);
            await Wait.UntilAsync("the cut has lasted", () => watch.Elapsed >= Cut, 2 * Cut);
            (await cluster.Nodes[3].Http.PutAsync("/kv/strong:b/refused", "v")).Status.ShouldBeGreaterThanOrEqualTo(500);
            network.Mend([0, 1, 2], [3, 4]);
            mesh.Heal();
            watch.Restart();
            await cluster.WaitWholeAsync();
            await load.StopAsync();

            await load.CheckAsync(cluster.Nodes[0], cluster.Nodes[4]);
            output.WriteLine($"cut for {Cut}: {load}; both sides had all of it {watch.Elapsed} later");
            await UntilAkkaIsWholeAsync();
            cluster.Nodes.ShouldAllBe(node => !node.Life.HasExited);

            async Task UntilAkkaIsWholeAsync()
            {
                foreach (NodeProcess node in cluster.Nodes)
                    await Wait.UntilAsync($"{node.Name} sees five members of the Akka cluster", async () => await AkkaMembersAsync(node) == 5);
            }
        });
    }
}
