using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Strong;

internal static class StrongCluster
{
    /// <summary>Waits until every node votes, and makes a client of all of them.</summary>
    public static async Task<AkkaKvClient> ConnectVotersAsync(this ProcessCluster cluster)
    {
        AkkaKvClient client = cluster.Connect(cluster.Nodes);
        foreach (NodeProcess node in cluster.Nodes)
        {
            await Wait.UntilAsync($"{node.Name} votes", async () =>
                (await client.DiagnosticsOf(node.Url).HealthAsync()).ValueOrDefault is { Ready: true, Warnings.Count: 0 });
        }

        return client;
    }

    /// <summary>A node takes a wait for a lock once its format level has primaries.</summary>
    public static async Task WaitForPrimariesAsync(this ProcessCluster cluster)
    {
        var wait = new StrongRequest("strong:probe", [new(StepKind.Inspect, "free"u8.ToArray()) { WaitTime = TimeSpan.FromSeconds(1) }]);
        foreach (NodeProcess node in cluster.Nodes)
        {
            using var client = AkkaKvClient.Connect(node.Url);
            await Wait.UntilAsync($"{node.Name} uses primaries", async () => (await client.ExecuteAsync(wait)).IsSuccess);
        }
    }

    public static ChildProcess StartTool(this ProcessCluster cluster, params string[] arguments) => ChildProcess.Start(
        [Programs.Dotnet, "exec", Programs.CommandLineTool, .. arguments],
        cluster.Work.Path,
        new Dictionary<string, string> { ["AKKAKV_ENDPOINTS"] = string.Join(',', cluster.Nodes.Select(static node => node.Url)) });

    public static async Task<string> RunToolAsync(this ProcessCluster cluster, int exitCode, params string[] arguments)
    {
        await using ChildProcess tool = cluster.StartTool(arguments);
        (await tool.WaitForExitAsync()).ShouldBe(exitCode, tool.Text);
        return tool.Text;
    }
}
