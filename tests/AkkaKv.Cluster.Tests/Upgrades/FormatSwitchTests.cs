using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Core.Ring;
using Xunit.Abstractions;

namespace AkkaKv.Cluster.Tests.Upgrades;

[Trait(Tier.Name, Tier.Full)]
public sealed class FormatSwitchTests(ITestOutputHelper output)
{
    private const string Hold = "--Cluster:FormatLevelMax=1";

    [Fact]
    public Task Watches_channels_and_the_dashboard_work_before_and_after_the_format_level_rises() =>
        ProcessCluster.RunAsync(output, new ClusterShape { Prepare = Prepare }, async cluster =>
        {
            await CheckAsync(cluster, FormatLevel.Baseline);

            NodeProcess last = cluster.Nodes[2];
            await last.TerminateAsync();
            last.Arguments = [.. last.Arguments.Where(flag => flag != Hold)];
            await last.RestartAsync();
            await cluster.WaitWholeAsync();

            await CheckAsync(cluster, FormatLevels.Newest);
        });

    private static void Prepare(NodeProcess node)
    {
        RedisCluster.Shape.Prepare(node);
        if (node.Name == "node-3")
            node.Arguments = [Hold, .. node.Arguments];
    }

    private static async Task CheckAsync(ProcessCluster cluster, FormatLevel level)
    {
        foreach (NodeProcess node in cluster.Nodes)
        {
            using var client = AkkaKvClient.Connect(node.Url);
            await Wait.UntilAsync($"{node.Name} is at the level {level}", async () =>
                (await client.Admin.StatusAsync()).ValueOrDefault?.Formats?.Level == (int)level);
        }

        await UpgradeCalls.CheckAsync(cluster);
    }
}
