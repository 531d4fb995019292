using System.Diagnostics;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Launching;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Security;
using AkkaKv.Core.Versions;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Real nodes in datacenters that are 80 ms apart.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class DatacenterTests(ITestOutputHelper output)
{
    private const string Local = "?r=local&w=local";

    private static readonly TimeSpan OneWay = TimeSpan.FromMilliseconds(40);
    private static readonly string[] Small = ["--Store:SegmentBytes=4194304", "--Cluster:Partitions=16", "--Node:Loops=1"];

    [Fact]
    public Task Both_sides_of_a_cut_check_logins_issue_ids_and_lose_no_write() => RunAsync("east=3,west=3", SecureCluster.Shape, async (cluster, mesh) =>
    {
        (NodeProcess east, NodeProcess west) = (cluster.Nodes[0], cluster.Nodes[3]);
        foreach ((int round, TimeSpan delay) in Enumerable.Range(0, 7).Select(round => round % 2 == 0 ? OneWay : TimeSpan.Zero).Index())
        {
            mesh.ChangeDelays(delay);
            var watch = Stopwatch.StartNew();
            for (int key = 0; key < 100; key++)
                await PutAndGetAsync(east, $"r{round}-{key}");
            TimeSpan written = watch.Elapsed;
            await Wait.UntilAsync("the write arrives", async () => (await west.Http.GetAsync($"/kv/b/r{round}-99{Local}")).Status == 200);
            output.WriteLine($"one way {delay}: a put and a get {written / 100}, readable far after {watch.Elapsed - written}");
        }

        foreach (NodeProcess node in cluster.Nodes)
            await Wait.UntilAsync("ids are issued", async () => (await node.Http.GetAsync("/ids/snowflake")).Status == 200);
        (await east.Http.GetAsync("/metrics")).Text.ShouldContain("akkakv_datacenter_round_trip_seconds");
        (await east.Http.GetAsync("/cluster/overview")).Json.GetProperty("datacenters").GetArrayLength().ShouldBe(2);

        mesh.Partition([.. cluster.Nodes.Take(3)], [.. cluster.Nodes.Skip(3)]);
        var ids = new List<string>();
        for (int after = 0; after < 30; after += (await ProcessCluster.ReachableAsync(west))!.Count == 3 ? 1 : 0)
        {
            NodeProcess node = cluster.Nodes[ids.Count % 6];
            await PutAndGetAsync(node, $"cut{ids.Count}");
            ids.Add((await node.Http.GetAsync("/ids/snowflake")).Json.GetProperty("ids")[0].ToString());
        }

        (await west.Http.GetAsync("/ready")).Status.ShouldBe(200);
        (await west.Http.PutAsync("/kv/b/each?w=each", "v")).Status.ShouldBeGreaterThanOrEqualTo(500);
        mesh.Heal();
        ids.ShouldBeUnique();
        foreach (int at in Enumerable.Range(0, ids.Count))
            await Wait.UntilAsync("the write arrives", async () => (await cluster.Nodes[(at + 3) % 6].Http.GetAsync($"/kv/b/cut{at}{Local}")).Status == 200);
    });

    [Fact]
    public Task Strong_keys_and_a_client_outlive_the_preferred_datacenter() => RunAsync("east=1,west=1,north=1", new(), async (cluster, mesh) =>
    {
        using var client = new AkkaKvClient(new() { Endpoints = [.. cluster.Nodes.Select(node => node.Url)] }, TimeProvider.System, new Random(1));
        (var key, int near) = (EntryKey.FromText("b", "k"), 0);
        (await client.PutAsync(key, new PutRequest(key.Name), new(W: Quorums.Each))).Error.ShouldBeNull();
        await Wait.UntilAsync("the client stays in its datacenter", async () =>
            (near = (await client.GetAsync(key, RequestOptions.Local)).Value.Quorum!.Coordinator == "node-1" ? near + 1 : 0) == 20);
        (await cluster.Nodes[1].Http.PutAsync("/kv/strong:b/k", "before")).Status.ShouldBe(204);
        var ordered = new RequestOptions { Order = WriteOrder.Replace };
        for (int round = 0; round < 5; round++)
        {
            long began = Stopwatch.GetTimestamp();
            (await client.PutAsync(EntryKey.FromText("b", "ordered"), new("before"u8.ToArray()), ordered)).Error.ShouldBeNull();
            output.WriteLine($"an ordered write in the preferred datacenter takes {Stopwatch.GetElapsedTime(began) / (2 * OneWay):0.00} round trips");
        }

        // No connection is closed when a whole site loses power.
        mesh.Partition([cluster.Nodes[0]], [.. cluster.Nodes.Skip(1)]);
        var watch = Stopwatch.StartNew();
        await cluster.Nodes[0].KillAsync();
        await Wait.UntilAsync("strong writes continue", async () => (await cluster.Nodes[2].Http.PutAsync("/kv/strong:b/other", "v")).Status == 204);
        output.WriteLine($"strong writes continue after {watch.Elapsed}");
        await Wait.UntilAsync("ordered writes continue", async () =>
            (await client.PutAsync(key, new(key.Name), ordered)).ValueOrDefault?.Tag?.StartsWith($"{OrderBallot.Writer:x16}", StringComparison.Ordinal) is true);
        output.WriteLine($"ordered writes continue after {watch.Elapsed}");
        (await cluster.Nodes[2].Http.GetAsync("/kv/strong:b/k")).Texts.ShouldBe(["before"]);
        (await cluster.Nodes[2].Http.GetAsync("/kv/b/ordered?quorum=strict")).Texts.ShouldBe(["before"]);
    });

    [Fact]
    public Task The_launcher_starts_two_datacenters_and_the_command_line_removes_one() =>
        Launcher.RunAsync(output, [.. Small, "--datacenters=east=2,west=1"], async launcher =>
        {
            await RunAsync("status", "Datacenter west: 1 of 1 members reachable, round trip");
            await RunAsync("status", "DATACENTER/ZONE");
            await RunAsync("cluster status", "DATACENTER/ZONE");
            await RunAsync("cluster status", "The loss of the datacenter east stops");
            await RunAsync("bucket set b --r local --w each", "configured b");
            await RunAsync("bucket show b", "each");
            await RunAsync("cluster replicas east=2", "is staged");
            await RunAsync("cluster leave node-3", "is staged");
            await RunAsync("cluster plan", "the replicas become east=2");
            await RunAsync("cluster commit --wait", "The change has started");
            (await launcher.Http[0].PutAsync("/kv/b/k", "v")).Quorum.ShouldStartWith("n=2 w=2");

            async Task RunAsync(string command, string expected)
            {
                (int code, string text) = await ChildProcess.RunAsync(
                    [Programs.Dotnet, "exec", Programs.CommandLineTool, .. command.Split(' '), "--endpoint", $"http://127.0.0.1:{launcher.HttpPort}"],
                    launcher.Work.Path);
                output.WriteLine(text);
                code.ShouldBe(0, text);
                text.ShouldContain(expected);
            }
        });

    private static async Task PutAndGetAsync(NodeProcess node, string key)
    {
        (await node.Http.PutAsync(KvHttp.PathOf("b", key, Local), key)).Status.ShouldBe(204);
        (await node.Http.GetAsync(KvHttp.PathOf("b", key, Local))).Texts.ShouldBe([key]);
    }

    private async Task RunAsync(string layout, ClusterShape shape, Func<ProcessCluster, PeerMesh, Task> test)
    {
        await using var mesh = new PeerMesh();
        shape = shape with
        {
            Nodes = DatacenterLayout.Of(layout)!.N,
            Settings = [.. shape.Settings.Union(Small), $"--Cluster:Datacenters={layout}"],
            HasQuickHints = true,
            MemberFor = (viewer, member) =>
            {
                if (DatacenterOf(viewer) != DatacenterOf(member))
                    mesh.Delay(viewer, member, OneWay);
                return $"{mesh.MemberFor(viewer, member)},datacenter={DatacenterOf(member)}";
            },
        };
        await ProcessCluster.RunAsync(output, shape, cluster => test(cluster, mesh));

        string DatacenterOf(NodeProcess node) => DatacenterLayout.Of(layout)!.DatacenterAt(int.Parse(node.Name[5..], CultureInfo.InvariantCulture) - 1);
    }
}
