using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Strong;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>A cluster of the <see cref="PreviousRelease"/> dies under load, and starts with replicated logs.</summary>
public sealed class FullStopTests(ITestOutputHelper output)
{
    [UpgradeFact]
    public Task A_killed_cluster_with_a_member_behind_keeps_all_writes_through_a_kill_during_its_upgrade() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape(), async cluster =>
        {
            (NodeProcess first, NodeProcess behind) = (cluster.Nodes[0], cluster.Nodes[2]);
            FullStopLoad load = await BeginLoadAsync(cluster);
            await behind.KillAsync();

            await CheckRefusalAsync(behind, Programs.Server, "(?s)node-[12] runs an earlier release.*Stop all members");
            await KillUnderLoadAsync(cluster, load);

            // Two members wait some time for the third, so the kill comes before the logs begin.
            foreach (NodeProcess node in cluster.Nodes.Take(2))
                PreviousRelease.StartUpgraded(node);
            await Wait.UntilAsync("node-1 waits for node-3", async () =>
                (await first.Http.TryGetAsync("/kv/db0/to-0"))?.Text.Contains("does not reach node-3.", StringComparison.Ordinal) is true);
            await first.KillAsync();
            PreviousRelease.StartUpgraded(first);
            PreviousRelease.StartUpgraded(behind);
            await cluster.WaitWholeAsync();

            load.CheckPayments(behind).ShouldBe(load.CheckPayments(first));
            await load.ContinueAsync(behind);
            (await behind.TerminateAsync()).ShouldBe(0);
            await CheckRefusalAsync(behind, PreviousRelease.Server, "manifest");
        });

    [UpgradeFact]
    public Task Five_members_upgrade_without_one_whose_return_changes_no_value() =>
        ProcessCluster.RunAsync(output, PreviousRelease.Shape() with { Nodes = 5 }, async cluster =>
        {
            (NodeProcess late, NodeProcess[] others) = (cluster.Nodes[0], [.. cluster.Nodes.Skip(1)]);
            FullStopLoad load = await BeginLoadAsync(cluster);
            await KillUnderLoadAsync(cluster, load);
            Array.ForEach(others, PreviousRelease.StartUpgraded);
            await Task.WhenAll(others.Select(node => node.WaitReadyAsync()));
            int[] paid = load.CheckPayments(others[0]);

            PreviousRelease.StartUpgraded(late);
            await cluster.WaitWholeAsync();
            await cluster.RunToolAsync(0, "repair");

            cluster.Nodes.ShouldAllBe(node => load.CheckPayments(node).SequenceEqual(paid));
            await load.ContinueAsync(late);
        });

    [UpgradeFact]
    public Task A_single_node_keeps_all_writes() => ProcessCluster.RunAsync(
        output, PreviousRelease.Shape("--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1") with { Nodes = 1 }, async cluster =>
        {
            FullStopLoad load = await BeginLoadAsync(cluster);
            await KillUnderLoadAsync(cluster, load);
            cluster.Nodes[0].Arguments = [.. cluster.Nodes[0].Arguments, "--Cluster:FormatLevelMax=5"];
            await CheckRefusalAsync(cluster.Nodes[0], Programs.Server, "FormatLevelMax asks for a way back");

            cluster.Nodes[0].Arguments = [.. cluster.Nodes[0].Arguments.SkipLast(1)];
            PreviousRelease.StartUpgraded(cluster.Nodes[0]);
            await cluster.WaitWholeAsync();
            await load.ContinueAsync(cluster.Nodes[0]);
        });

    private static async Task<FullStopLoad> BeginLoadAsync(ProcessCluster cluster)
    {
        var load = new FullStopLoad(cluster.Nodes[0]);
        await load.WaitForProgressAsync();
        return load;
    }

    private static async Task KillUnderLoadAsync(ProcessCluster cluster, FullStopLoad load)
    {
        await load.WaitForProgressAsync();
        await Task.WhenAll(cluster.Nodes.Where(node => !node.Life.HasExited).Select(node => node.KillAsync()));
        await load.WaitForEndAsync();
    }

    private static async Task CheckRefusalAsync(NodeProcess node, string server, string pattern)
    {
        string[] files = DirectoryDigest.Of(node);
        node.Server = server;
        await Should.ThrowAsync<NodeEndedException>(node.RestartAsync);
        node.Life.Text.ShouldMatch(pattern);

        // The previous release names its process in the lock before it reads the manifest.
        files.Except(DirectoryDigest.Of(node)).Concat(DirectoryDigest.Of(node).Except(files))
            .Where(file => server != PreviousRelease.Server || !file.StartsWith("lock ", StringComparison.Ordinal)).ShouldBeEmpty();
    }
}
