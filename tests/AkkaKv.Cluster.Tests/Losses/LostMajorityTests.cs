using System.Net.Http.Json;
using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Strong;

namespace AkkaKv.Cluster.Tests.Losses;

[Trait(Tier.Name, Tier.Full)]
public sealed class LostMajorityTests(ITestOutputHelper output)
{
    private const string Problem = "The cluster has no majority.";

    private static readonly ClusterShape Shape = new() { Settings = ["--Store:SegmentBytes=4194304", "--Cluster:Partitions=16"] };

    [Fact]
    public Task Two_wiped_members_are_reported_everywhere_and_an_interrupted_founding_is_finished() =>
        ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        NodeProcess survivor = cluster.Nodes[0];
        long version = await FillAndKillTwoAsync(cluster);
        await JoinEmptyAsync(cluster.Nodes[1], survivor);
        await JoinEmptyAsync(cluster.Nodes[2], survivor);
        await cluster.WaitWholeAsync();
        (await ToolAsync(cluster, 0, "status")).ShouldContain(Problem);
        (await ToolAsync(cluster, 0, "doctor")).ShouldContain(Problem);
        (await ToolAsync(cluster, 4, "cluster", "upgrade-check")).ShouldContain(Problem);
        (await survivor.Http.GetAsync("/cluster/overview")).Json.GetProperty("problems")[0].GetProperty("text").GetString().ShouldBe(Problem);

        string id = await PlanAsync(cluster, "directories of node-2, node-3 count as lost");
        var plan = (await survivor.Http.GetAsync("/cluster/refound")).Json.GetProperty("plan");
        using HttpClient http = KvHttp.NewClient();
        var order = new { configuration = plan.GetProperty("configuration").GetString() };
        (await http.PostAsJsonAsync(new Uri(survivor.Url, "/cluster/refound"), order)).EnsureSuccessStatusCode();
        await survivor.KillAsync();
        survivor.Start();
        await WaitShutOutAsync(cluster.Nodes[1]);
        await Wait.UntilAsync("node-1 has started", async () => (await survivor.Http.TryGetAsync("/cluster/refound"))?.Status == 200);
        (await ToolAsync(cluster, 0, "cluster", "refound", "--confirm", id)).ShouldContain("interrupted");

        await cluster.WaitWholeAsync();
        await AllWorksAsync(cluster.Nodes[1], version);
        (await ToolAsync(cluster, 0, "status")).ShouldNotContain(Problem);
    });

    [Fact]
    public Task A_lone_survivor_founds_again_shuts_out_the_old_majority_and_grows() =>
        ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        NodeProcess survivor = cluster.Nodes[0];
        long version = await FillAndKillTwoAsync(cluster);
        string id = await PlanAsync(cluster, "16 of 16 partitions lose the acknowledged writes");
        await ToolAsync(cluster, 4, "cluster", "refound", "--confirm", "yes");
        (await ToolAsync(cluster, 0, "cluster", "refound", "--confirm", id)).ShouldContain("1 members");

        cluster.Nodes[1].Start();
        cluster.Nodes[2].Start();
        await WaitShutOutAsync(cluster.Nodes[1]);
        await WaitShutOutAsync(cluster.Nodes[2]);
        (await cluster.Nodes[1].Http.PutAsync("/kv/b/kept", "of the old majority")).Status.ShouldBe(503);
            (await cluster.Nodes[1].Http.GetAsync("/kv/b/kept?r=1")).Status.ShouldBe(503);
        await cluster.Nodes[1].KillAsync();
        await cluster.Nodes[2].KillAsync();

        await JoinEmptyAsync(cluster.Nodes[1], survivor);
        await ToolAsync(cluster, 0, "cluster", "commit", "--wait");
        await AllWorksAsync(cluster.Nodes[1], version);
    });

    private static async Task<long> FillAndKillTwoAsync(ProcessCluster cluster)
    {
        using AkkaKvClient client = await cluster.ConnectVotersAsync();
        (await cluster.Nodes[0].Http.PutAsync("/kv/b/kept?w=3", "before")).Status.ShouldBe(204);
        long version = (await client.StrongBucket("strong:b").PutAsync("k", "before"u8.ToArray())).Value.Steps[0].Version;
        await Wait.UntilAsync("ids are issued", async () => (await cluster.Nodes[0].Http.GetAsync("/ids/snowflake")).Status == 200);
        await cluster.Nodes[1].KillAsync();
        await cluster.Nodes[2].KillAsync();
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 1);
        return version;
    }

    private static async Task JoinEmptyAsync(NodeProcess node, NodeProcess at)
    {
        Directory.Delete(node.DataDirectory, recursive: true);
        string[] old = [.. node.Arguments];
        node.Arguments =
        [
            .. old.Where((argument, i) => argument != "--member" && (i == 0 || old[i - 1] != "--member")),
            "--member", node.Member, "--join", at.Url.ToString(),
        ];
        node.Start();
        await node.Life.WaitForTextAsync("Received the configuration");
    }

    private static Task WaitShutOutAsync(NodeProcess node) => Wait.UntilAsync($"{node.Name} is shut out", async () =>
        await node.Http.TryGetAsync("/ready") is { Status: 503 } ready
        && ready.Text.Contains($"founded again without {node.Name}", StringComparison.Ordinal));

    private static async Task AllWorksAsync(NodeProcess node, long version)
    {
        using var client = AkkaKvClient.Connect([node.Url]);
        await Wait.UntilAsync("ids are issued", async () => (await node.Http.GetAsync("/ids/snowflake")).Status == 200);
        await Wait.UntilAsync("it votes", async () => (await client.Diagnostics.HealthAsync()).Value is { Ready: true, Warnings: [var loss] }
            && loss.StartsWith("Partitions 0-15 may have lost writes", StringComparison.Ordinal));
        StrongResult written = (await client.StrongBucket("strong:b").PutAsync("k", "after"u8.ToArray(), version)).Value;
        written.Succeeded.ShouldBeTrue();
        written.Steps[0].Version.ShouldBeGreaterThan(version);
        (await node.Http.GetAsync("/kv/b/kept")).Texts.ShouldBe(["before"]);

        var ordered = new RequestOptions { Order = WriteOrder.IfUnchanged };
        var claims = await Task.WhenAll(Enumerable.Range(0, 8)
            .Select(number => client.PutAsync(EntryKey.FromText("b", "claim"), new PutRequest(new[] { (byte)number }), ordered).AsTask()));
        claims.Count(claim => claim.IsSuccess).ShouldBe(1);
    }

    private async Task<string> PlanAsync(ProcessCluster cluster, string risk)
    {
        string text = await ToolAsync(cluster, 0, "cluster", "refound");
        text.ShouldContain(risk);
        return Regex.Match(text, "(?<=--confirm )[0-9a-f]{16}").Value;
    }

    private async Task<string> ToolAsync(ProcessCluster cluster, int exitCode, params string[] arguments)
    {
        await using ChildProcess tool = cluster.StartTool([.. arguments, "-e", cluster.Nodes[0].Url.ToString()]);
        (await tool.WaitForExitAsync()).ShouldBe(exitCode, tool.Text);
        output.WriteLine(tool.Text);
        return tool.Text;
    }
}
