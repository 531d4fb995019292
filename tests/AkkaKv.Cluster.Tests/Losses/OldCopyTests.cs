using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Losses;

/// <summary>
/// An old copy of a data directory lacks the dots that the node has issued since, and would issue them again. The node gets a
/// new writer id, whether its operator or the node itself sets the copy aside.
/// </summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class OldCopyTests(ITestOutputHelper output)
{
    private const int Keys = 100;

    private static readonly string[] Values = ["after the copy", "before the copy", "with the new identity"];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_node_with_an_old_copy_of_its_directory_loses_no_acknowledged_write(bool startsEmpty) =>
        ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
    {
        NodeProcess node = cluster.Nodes[0];
        await PutAllAsync(node, Values[1]);
        await node.TerminateAsync();
        string copy = Directory.CreateDirectory(cluster.Work.Of("copy")).FullName;
        foreach (string file in Directory.GetFiles(node.DataDirectory))
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        await node.RestartAsync();
        await cluster.WaitWholeAsync();
        await PutAllAsync(node, Values[0]);

        await node.TerminateAsync();
        Directory.Delete(node.DataDirectory, recursive: true);
        Directory.Move(copy, node.DataDirectory);

        if (startsEmpty)
        {
            Directory.Move(node.DataDirectory, cluster.Work.Of("unused"));
            IEnumerable<string> settings = node.Arguments.Skip(2 * cluster.Nodes.Count);
            node.Arguments = ["--member", node.Member, "--join", cluster.Nodes[1].Url.ToString(), .. settings];
        }

        await node.RestartAsync();
        await cluster.WaitWholeAsync();
        await PutAllAsync(node, Values[2]);
        await RepairAsync(node);
        if (!startsEmpty)
            await node.Life.WaitForTextAsync("An outdated log of this node");

        foreach (NodeProcess reader in cluster.Nodes)
        {
            for (int number = 0; number < Keys; number++)
            {
                KvAnswer read = await reader.Http.GetAsync(PathOf(number) + "?r=3");
                read.Texts.ShouldBe(Values, $"key {number} through {reader.Name}");
            }
        }
    });

    // Without a context, so that no write replaces another one.
    private static async Task PutAllAsync(NodeProcess node, string value)
    {
        for (int number = 0; number < Keys; number++)
        {
            KvAnswer put = await node.Http.PutAsync(PathOf(number) + "?w=3", value);
            put.Status.ShouldBe(204, $"key {number}: {put}");
        }
    }

    private static async Task RepairAsync(NodeProcess node)
    {
        (await node.Http.PostAsync("/cluster/repair")).Status.ShouldBe(202);
        await Wait.UntilAsync(
            $"{node.Name} has repaired",
            async () => (await node.Http.GetAsync("/cluster/repair")).Json.GetProperty("state").GetString() == "done");
    }

    private static string PathOf(int number) => KvHttp.PathOf("copied", $"key {number}");
}
