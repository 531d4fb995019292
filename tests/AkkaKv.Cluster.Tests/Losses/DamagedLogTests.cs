using AkkaKv.Cluster.Tests.Faults;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Losses;

/// <summary>The start of a node whose log was damaged while it was stopped.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class DamagedLogTests(ITestOutputHelper output)
{
    private const int Keys = 20;

    [Fact]
    public Task A_damaged_log_is_set_aside_only_while_all_other_members_can_refill_the_node() =>
        ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
    {
        (NodeProcess first, NodeProcess second) = (cluster.Nodes[0], cluster.Nodes[1]);
        await second.WaitFoundedAsync();
        await PutAllAsync(first, "before");
        await cluster.Nodes[2].KillAsync();
        await DamageAndStartAsync(first);
        await first.Life.WaitForTextAsync("node-3 is not ready");
        (await first.Http.GetAsync("/ready")).Text.ShouldContain("node-3 is not ready");
        string folder = Path.Combine(first.DataDirectory, "damaged");
        Directory.Exists(folder).ShouldBeFalse();

        await cluster.Nodes[2].RestartAsync();
        await cluster.WaitWholeAsync();
        File.Exists(Path.Combine(folder, "segment-0000000001.log")).ShouldBeTrue();
        (await first.Http.PostAsync("/cluster/repair")).Status.ShouldBe(202);
        await Wait.UntilAsync("the node is refilled", async () => await Settling.FactAsync(first, "keys") == Keys);
        await PutAllAsync(first, "later");

        await DamageAndStartAsync(second);
        await second.Life.WaitForTextAsync($"delete {folder}");
        Directory.Delete(folder, recursive: true);
        await cluster.WaitWholeAsync();
        for (int key = 0; key < Keys; key++)
            (await second.Http.GetAsync($"/kv/damaged/{key}?r=3")).Texts.ShouldBe(["before", "later"]);
    });

    private static async Task PutAllAsync(NodeProcess node, string value)
    {
        for (int key = 0; key < Keys; key++)
            (await node.Http.PutAsync($"/kv/damaged/{key}?w=3", value)).Status.ShouldBe(204);
    }

    private static async Task DamageAndStartAsync(NodeProcess node)
    {
        await node.KillAsync();
        FileDamage.Flip(Path.Combine(node.DataDirectory, "segment-0000000001.log"), offset: 100);
        node.Arguments = [.. node.Arguments, "--repair-damaged"];
        node.Start();
    }
}
