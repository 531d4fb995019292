using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Changes;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Strong;
using AkkaKv.Core.Ring;
using AkkaKv.Fakes;
using Xunit.Abstractions;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The steps of docs/operating/upgrades.md, with the server that <c>.ci/compat</c> builds.</summary>
public sealed class RollingUpgradeTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string Previous = Environment.GetEnvironmentVariable("AKKAKV_PREVIOUS_SERVER") ?? "";
    private static readonly int PreviousLevel = int.Parse(Environment.GetEnvironmentVariable("AKKAKV_PREVIOUS_LEVEL") ?? "3");
    private static readonly string Hold = $"--Cluster:FormatLevelMax={PreviousLevel}";

    // The rollback makes the previous release open files of this one, with worker numbers that are reserved for clients.
    private static readonly Step[] Steps =
    [
        new(0, Programs.Server), new(1, Programs.Server), new(2, Programs.Server, HoldsFormats: true),
        new(0, Previous), new(0, Programs.Server), new(2, Programs.Server, CanRollBack: false),
    ];

    private readonly FakeNode _collector = new(static _ => new FakeAnswer(200, []));

    public void Dispose() => _collector.Dispose();

    [UpgradeFact]
    public Task An_upgrade_with_a_rollback_fails_no_call_and_loses_no_data() =>
        ProcessCluster.RunAsync(output, new ClusterShape { Prepare = Prepare }, async cluster =>
        {
            using AkkaKvClient client = await cluster.ConnectVotersAsync();
            var data = new UpgradeData(cluster);
            var ids = new UpgradeIds(cluster, client);
            await data.WriteAndCheckAsync();
            await ids.TakeFromMembersAsync();
            await using PacedClients load = await PacedClients.StartAsync(
                [.. cluster.Nodes.Select(node => node.Url)], 20, TimeSpan.FromMilliseconds(200), new(Timeout: TimeSpan.FromSeconds(9)));
            await using var redis = new UpgradeRedisLoad(cluster);

            // Below level 2 a transaction cannot span slots.
            await using UpgradePayments? payments = PreviousLevel >= 2 ? new UpgradePayments(cluster) : null;

            foreach (Step step in Steps)
            {
                await ReplaceAsync(cluster.Nodes[step.Node], step);
                await CheckAsync(cluster, step.CanRollBack);
                await data.WriteAndCheckAsync();
                await UpgradeCalls.CheckAsync(cluster);
                await ids.LeaseAndRenewAsync();
                await ids.TakeFromMembersAsync();

                // This span shows that the trace field is on the wire, while node-3 still runs the previous release.
                if (step.Node == 1)
                    await Wait.UntilAsync("a trace has crossed nodes", () => _collector.Requests.Any(HasRemoteSpan));
            }

            output.WriteLine($"Redis: {await redis.EndAndCheckAsync()}");
            if (payments is not null)
                output.WriteLine($"Payments: {await payments.EndAndCheckAsync()}");
            await load.EndAndCheckAsync();
            output.WriteLine($"{load.Done.Count} calls, {load.Retries} retries");
            load.Wrong.Take(20).ShouldBeEmpty();
            load.Done.Where(call => call.Error is not null).Take(20).ShouldBeEmpty();
            foreach (NodeProcess node in cluster.Nodes)
                node.Text.ShouldNotMatch(@"(warning|error) (1002|1003|1008|1105|1107) ", "no file or message was refused");

            var refusal = await Should.ThrowAsync<NodeEndedException>(() => ReplaceAsync(cluster.Nodes[0], new(0, Previous)));
            refusal.ExitCode.ShouldBe(4, "the previous release refuses the new formats");
            cluster.Nodes[0].Server = Programs.Server;
            await cluster.Nodes[0].RestartAsync();
            await cluster.WaitWholeAsync();
            await data.WriteAndCheckAsync();
        });

    [UpgradeFact]
    public Task The_previous_command_line_shows_the_status_while_a_change_of_N_is_staged() =>
        ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
        {
            using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
            await Wait.UntilAsync("the change is staged", async () => (await client.Admin.StageAsync(ClusterChange.OfReplicas(2))).IsSuccess);
            string tool = Environment.GetEnvironmentVariable("AKKAKV_PREVIOUS_TOOL").ShouldNotBeNull();

            (int exitCode, string text) =
                await ChildProcess.RunAsync([Programs.Dotnet, tool, "cluster", "status", "-e", $"{cluster.Nodes[0].Url}"], cluster.Work.Path);

            // A release without format levels cannot read this kind of change, and a node cannot tell it from its successor.
            (exitCode == 0 && text.Contains("N becomes 2", StringComparison.Ordinal)).ShouldBe(PreviousLevel >= 2, text);
            (await client.Admin.StatusAsync()).Value.Staged.ShouldBe([ClusterChange.OfReplicas(2)]);
        });

    [UpgradeFact]
    public Task Nodes_of_the_previous_release_are_backed_up_and_restored() =>
        ProcessCluster.RunAsync(output, new ClusterShape { Prepare = Prepare }, async cluster =>
        {
            using AkkaKvClient client = await cluster.ConnectVotersAsync();
            string list = JsonSerializer.Serialize(Enumerable.Repeat(new string('v', 1000), 600));
            EntryKey[] keys = [EntryKey.FromText("b", "list"), EntryKey.FromText("strong:b", "list")];
            var patient = new RequestOptions(Timeout: TimeSpan.FromSeconds(9));
            foreach (EntryKey key in keys)
                (await client.PutAsync(key, new PutRequest(Encoding.ASCII.GetBytes(list), ContentTypes.Structured), patient)).Error.ShouldBeNull();

            await CopyAsync("old");
            await ReplaceAsync(cluster.Nodes[0], new(0, Programs.Server));
            await cluster.WaitWholeAsync();
            await CopyAsync("mixed");

            async Task CopyAsync(string name)
            {
                bool hasInstants = PreviousLevel >= (int)FormatLevel.ParallelCommits;
                (await cluster.RunToolAsync(0, "backup", "create", "--to", name))
                    .ShouldContain(hasInstants ? "it is of one instant" : "it is not of one instant");
                if (!hasInstants)
                    (await cluster.RunToolAsync(5, "backup", "create", "--to", name, "--instant")).ShouldContain("older release");
                await cluster.RunToolAsync(0, "export", $"{name}.jsonl");
                foreach (string[] load in (string[][])[["restore", name, "--key-file", $"{cluster.Nodes[1].DataDirectory}.keys"], ["import", $"{name}.jsonl"]])
                {
                    foreach (EntryKey key in keys)
                        (await client.DeleteAsync(key, null, patient)).Error.ShouldBeNull();
                    await cluster.RunToolAsync(0, load);
                    foreach (EntryKey key in keys)
                        Assert.Equal(list, Encoding.ASCII.GetString((await client.GetAsync(key, patient)).Value.Siblings.ShouldHaveSingleItem().Value.Span));
                }
            }
        });

    private static bool HasRemoteSpan(FakeRequest export) => export.Body.AsSpan().IndexOf("replica merge"u8) >= 0;

    private static void Prepare(NodeProcess node)
    {
        // The previous release is not compiled ahead of time, so its first requests are slow.
        node.Server = Previous;
        node.Arguments = [.. node.Arguments, "--Limits:RequestTimeoutMillis=20000", "--Gossip:AcceptablePauseMillis=20000"];
        node.Arguments = [.. node.Arguments, "--Ids:MarkAheadMillis=500", "--Cluster:Partitions=32"];
        if (node.Name == "node-2")
        {
            File.WriteAllText(node.DataDirectory + ".keys", Convert.ToBase64String("the 32 bytes of a key for a test"u8));
            node.Arguments = [.. node.Arguments, $"--Store:EncryptionKeyFile={node.DataDirectory}.keys"];
        }

        RedisCluster.Shape.Prepare(node);
    }

    private async Task ReplaceAsync(NodeProcess node, Step step)
    {
        output.WriteLine($"{DateTimeOffset.UtcNow:T} {step}");
        (await node.TerminateAsync()).ShouldBe(0);
        string[] newer =
            [$"--Metrics:OtlpEndpoint={_collector.Url}", "--Metrics:OtlpTracesPerMillion=1000000", "--Hints:SpreadMillis=1000"];
        string[] hold = step.HoldsFormats ? [Hold] : [];
        string[] released = [.. node.Arguments.Where(flag => flag != Hold && !newer.Contains(flag))];
        node.Server = step.Server;
        node.Wrapper = ["env", $"no_proxy={_collector.Url.Host}", "OTEL_BSP_SCHEDULE_DELAY=500"];
        node.Arguments = step.Server == Previous ? released : [.. newer, .. hold, .. released];
        await node.RestartAsync();
    }

    private static async Task CheckAsync(ProcessCluster cluster, bool canRollBack)
    {
        foreach (NodeProcess node in cluster.Nodes.Where(_ => !canRollBack))
        {
            using var client = AkkaKvClient.Connect(node.Url);
            await Wait.UntilAsync($"{node.Name} writes the newest formats", async () =>
                (await client.Admin.StatusAsync()).ValueOrDefault?.Formats?.Level == (int)FormatLevels.Newest);
        }

        await using ChildProcess tool = cluster.StartTool("cluster", "upgrade-check", "--wait");
        (await tool.WaitForExitAsync()).ShouldBe(0, tool.Text);
        tool.Text.ShouldContain(canRollBack ? "a rollback is still possible" : "a rollback is no longer possible");
        foreach (NodeProcess node in cluster.Nodes)
        {
            JsonElement version = (await node.Http.GetAsync("/")).Json.GetProperty("version");
            tool.Text.ShouldMatch($@"{node.Name} +{version}\s");
        }
    }

    private sealed record Step(int Node, string Server, bool HoldsFormats = false, bool CanRollBack = true);

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class UpgradeFactAttribute : FactAttribute
    {
        public UpgradeFactAttribute() => Skip = Previous.Length > 0 ? null : "needs the previous release; run .ci/compat";
    }
}
