using AkkaKv.Api;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Server.Tests.Backups;

public sealed class AbsentOwnerTests : IDisposable
{
    private readonly ScratchDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task A_restore_needs_a_majority_of_the_owners_even_where_fallbacks_make_up_W(int stopped, bool succeeds)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes: 5, quorum: new(N: 3, R: 1, W: 3));
        EntryKey key = await KeyOfLastNodesAsync(cluster);
        await PutAsync(1);
        await cluster.RunAsync("backup", "create", "--to", _files.File("backups"));
        await PutAsync(2);
        for (int left = stopped; left > 0; left--)
            await cluster.StopLastAsync();
        foreach (IAkkaKvNode node in cluster.Nodes)
            await Wait.UntilAsync("it notices", async () => (await node.MembersAsync()).Value.Count(one => !one.Reachable) == stopped);

        cluster.OmitsRetryAfter = true;
        CliRun run = await CliRun.RunAsync(["restore", _files.File("backups"), "--bucket", key.Bucket, "-e", cluster.Url]);

        (run.Code == 0, run.Error.Contains("Unreachable", StringComparison.Ordinal)).ShouldBe((succeeds, !succeeds), run.Error);
        EntrySnapshot read = (await cluster.Node.GetAsync(key, new(Mode: QuorumMode.Strict))).Value;
        read.Siblings.ShouldHaveSingleItem().Value.Length.ShouldBe(succeeds ? 1 : 2);

        async Task PutAsync(int bytes) => (await cluster.Node.PutAsync(
            key, new PutRequest(new byte[bytes], LastWriteWins: true), new(Mode: QuorumMode.Strict))).Error.ShouldBeNull();
    }

    private static async Task<EntryKey> KeyOfLastNodesAsync(LocalCluster cluster)
    {
        RingInfo ring = (await cluster.Api.RingAsync()).Value;
        return Enumerable.Range(0, 1000).Select(number => EntryKey.FromText("carts", $"{number}")).First(key =>
            ring.Owners[Node.Sharding.PartitionShards.PartitionOf(key, ring.Partitions)].Intersect(["n3", "n4"]).Count() == 2);
    }
}
