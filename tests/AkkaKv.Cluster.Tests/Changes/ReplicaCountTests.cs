using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Launching;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Changes;

/// <summary>No key is hidden by a larger N, or by a lost disk.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ReplicaCountTests(ITestOutputHelper output)
{
    private const int Keys = 300;

    private static readonly string[] Small = ["--Store:SegmentBytes=4194304", "--Cluster:Partitions=16"];

    [Fact]
    public Task One_node_grows_to_three_under_load_and_can_then_be_killed() => ProcessCluster.RunAsync(
        output, new ClusterShape { Nodes = 1, Settings = [.. Small, "--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1"] }, async cluster =>
    {
        NodeProcess first = cluster.Nodes[0];
        NodeProcess[] joiners = [cluster.Join(first), cluster.Join(first)];
        await Wait.UntilAsync("both joins are staged", async () =>
            (await first.Http.GetAsync("/cluster/changes")).Json.GetProperty("staged").GetArrayLength() == 2);
        Task growing = GrowAsync(cluster);
        List<string>[] written = await Task.WhenAll(
            LoadAsync(cluster, "plain", "?quorum=strict", growing), LoadAsync(cluster, "strong:keys", "", growing));
        await growing;

        await first.KillAsync();
        await Task.WhenAll(joiners.Select(node => ProcessCluster.WaitReachableAsync(node, 2)));
        output.WriteLine($"{written[0].Count} plain and {written[1].Count} strong keys");
        written.ShouldAllBe(paths => paths.Count > 0);
        foreach ((int index, string path) in written.SelectMany(paths => paths).Index())
            (await joiners[index % 2].Http.GetAsync(path)).Texts.ShouldBe([path]);
        (await joiners[0].Http.PutAsync(PathOf(0), "v")).Quorum.ShouldStartWith("n=3 w=2");
    });

    [Fact]
    public Task The_launcher_grows_its_directory_also_after_an_interruption() => Launcher.RunAsync(output, [.. Small, "--nodes=1"], async launcher =>
    {
        await WriteAsync(launcher.Http[0]);
        (await launcher.Http[0].GetAsync("/ids/ticket")).Status.ShouldBe(200);
        await launcher.RestartAsync(Small, until: "Received the configuration");
        await launcher.RestartAsync(Small);

        (await launcher.Http[2].GetAsync(PathOf(0))).Quorum.ShouldStartWith("n=3 r=2");
        (await launcher.Http[0].GetAsync("/ids/ticket")).Status.ShouldBe(200);
        await AllAreFoundAsync(launcher.Http, "&r=1");
    });

    [Fact]
    public Task Keys_outlast_the_N_of_their_bucket_and_then_two_of_three_disks() => ProcessCluster.RunAsync(
        output, new ClusterShape { Settings = [.. Small, "--Buckets:one:N=1", "--Buckets:one:R=1", "--Buckets:one:W=1"] }, async cluster =>
    {
        KvHttp[] all = [.. cluster.Nodes.Select(node => node.Http)];
        await WriteAsync(all[0]);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        foreach (NodeProcess node in cluster.Nodes)
        {
            node.Arguments = [.. node.Arguments.Where(flag => !flag.StartsWith("--Buckets", StringComparison.Ordinal))];
            node.Start();
        }

        await cluster.WaitWholeAsync();
        await AllAreFoundAsync(all);
        await WaitRefilledAsync(all[0]);

        NodeProcess[] wiped = [.. cluster.Nodes.Skip(1)];
        await Task.WhenAll(wiped.Select(node => node.KillAsync()));
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 1);
        foreach (NodeProcess node in wiped)
        {
            Directory.Delete(node.DataDirectory, recursive: true);
            node.Arguments = ["--member", node.Member, $"--join={cluster.Nodes[0].Url}", .. node.Arguments.Skip(2 * all.Length)];
            node.Start();
        }

        await cluster.WaitWholeAsync();
        await AllAreFoundAsync(all[1..]);
        await Task.WhenAll(all.Select(WaitRefilledAsync));
    });

    private static string PathOf(int key) => $"/kv/one/{key}?quorum=strict";

    private static Task WriteAsync(KvHttp node) =>
        Parallel.ForAsync(0, Keys, async (key, _) => (await node.PutAsync(PathOf(key), $"{key}")).Status.ShouldBe(204));

    private static Task AllAreFoundAsync(IReadOnlyList<KvHttp> nodes, string query = "") =>
        Parallel.ForAsync(0, Keys, async (key, _) => (await nodes[key % nodes.Count].GetAsync(PathOf(key) + query)).Texts.ShouldBe([$"{key}"]));

    private static Task WaitRefilledAsync(KvHttp node) => Wait.UntilAsync(
        "the node is refilled", async () => !(await node.GetAsync("/ready")).Text.Contains("may lack keys", StringComparison.Ordinal));

    private static async Task GrowAsync(ProcessCluster cluster)
    {
        await RunAsync("replicas 2", "N = 2 is staged");
        await RunAsync("replicas 2 --undo", "change of N is removed");
        await RunAsync("replicas 3", "N = 3 is staged");
        await RunAsync("plan", "N rises from 1 to 3");
        await RunAsync("commit --wait", "The change has started");

        async Task RunAsync(string command, string expected)
        {
            (int code, string text) = await ChildProcess.RunAsync(
                [Programs.Dotnet, "exec", Programs.CommandLineTool, "cluster", .. command.Split(' '), "--endpoint", $"{cluster.Nodes[0].Url}"],
                cluster.Work.Path);
            code.ShouldBe(0, text);
            text.ShouldContain(expected);
        }
    }

    // A node refuses until it is a member, but no node may deny a key.
    private static async Task<List<string>> LoadAsync(ProcessCluster cluster, string bucket, string query, Task until)
    {
        var written = new List<string>();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        for (int turn = 0; !until.IsCompleted && await pace.WaitForNextTickAsync(); turn++)
        {
            string path = $"/kv/{bucket}/{turn}{query}";
            if ((await cluster.Nodes[turn % 3].Http.PutAsync(path, path)).Status != 204)
                continue;
            written.Add(path);
            foreach (string known in new[] { path, written[written.Count / 2] })
            {
                if (await cluster.Nodes[turn / 3 % 3].Http.GetAsync(known) is { Status: < 500 } read)
                    read.Texts.ShouldBe([known]);
            }
        }

        return written;
    }
}
