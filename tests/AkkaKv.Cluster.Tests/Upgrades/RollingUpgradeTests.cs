using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Changes;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Strong;
using AkkaKv.Fakes;
using Xunit.Abstractions;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The steps of docs/operating/upgrades.md, with the server that <c>.ci/upgrade</c> builds.</summary>
public sealed class RollingUpgradeTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string Previous = Environment.GetEnvironmentVariable("AKKAKV_PREVIOUS_SERVER") ?? "";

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

            // The rollback makes the previous release open files of this one, with worker numbers that are reserved for clients.
            (int, string)[] steps = [(0, Programs.Server), (1, Programs.Server), (0, Previous), (2, Programs.Server), (0, Programs.Server)];
            foreach ((int index, string server) in steps)
            {
                await ReplaceAsync(cluster.Nodes[index], server);
                await CheckAsync(cluster);
                await data.WriteAndCheckAsync();
                await ids.LeaseAndRenewAsync();
                await ids.TakeFromMembersAsync();

                // This span shows that the trace field is on the wire, while node-3 still runs the previous release.
                if (index == 1)
                    await Wait.UntilAsync("a trace has crossed nodes", () => _collector.Requests.Any(HasRemoteSpan));
            }

            await load.EndAndCheckAsync();
            output.WriteLine($"{load.Done.Count} calls, {load.Retries} retries");
            load.Wrong.Take(20).ShouldBeEmpty();
            load.Done.Where(call => call.Error is not null).Take(20).ShouldBeEmpty();
            foreach (NodeProcess node in cluster.Nodes)
                node.Text.ShouldNotMatch(@"(warning|error) (1002|1003|1008|1105|1107) ", "no file or message was refused");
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

    private async Task ReplaceAsync(NodeProcess node, string server)
    {
        output.WriteLine($"{node.Name} gets {server}");
        (await node.TerminateAsync()).ShouldBe(0);
        string[] tracing = [$"--Metrics:OtlpEndpoint={_collector.Url}", "--Metrics:OtlpTracesPerMillion=1000000"];
        node.Server = server;
        node.Wrapper = ["env", $"no_proxy={_collector.Url.Host}", "OTEL_BSP_SCHEDULE_DELAY=500"];
        node.Arguments = server == Previous ? [.. node.Arguments.Skip(tracing.Length)] : [.. tracing, .. node.Arguments];
        await node.RestartAsync();
    }

    private static async Task CheckAsync(ProcessCluster cluster)
    {
        await using ChildProcess tool = cluster.StartTool("cluster", "upgrade-check", "--wait");
        (await tool.WaitForExitAsync()).ShouldBe(0, tool.Text);
        foreach (NodeProcess node in cluster.Nodes)
        {
            JsonElement version = (await node.Http.GetAsync("/")).Json.GetProperty("version");
            tool.Text.ShouldMatch($@"{node.Name} +{version}\s");
        }
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class UpgradeFactAttribute : FactAttribute
    {
        public UpgradeFactAttribute() => Skip = Previous.Length > 0 ? null : "needs the previous release; run .ci/upgrade";
    }
}
