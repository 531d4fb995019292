using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Faults.Disks;
using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Syncing;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>A node whose disk is full or fails reports it, and the other nodes take its writes.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class FullDiskTests(ITestOutputHelper output)
{
    private const string Bucket = "large";
    private const long DiskBytes = 24 << 20;

    private static readonly IReadOnlyList<string> SmallSegments = ["--Store:SegmentBytes=1048576", "--Limits:ValueBytesMax=524288"];

    /// <summary>Enough syncs succeed for the load to start.</summary>
    private static readonly IReadOnlyList<string> FailingSync = FailingSyncs.From(150);

    [TmpfsFact]
    public async Task A_full_disk_fails_no_write_and_is_used_again_without_a_restart()
    {
        using var disk = new Tmpfs(DiskBytes);
        var shape = new ClusterShape
        {
            Nodes = 4,
            HasQuickHints = true,
            HasLongTimeout = true,
            Settings = SmallSegments,
            Prepare = node => node.DataDirectory = node.Name == "node-4" ? Path.Combine(disk.Path, "data") : node.DataDirectory,
        };
        await ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            NodeProcess full = cluster.Nodes[3];
            await using var load = await SteadyLoad.StartAsync([.. cluster.Nodes.Take(3)]);
            disk.Fill();
            await IsFullAsync(full, true);
            KvAnswer ready = await full.Http.GetAsync("/ready");
            ready.Status.ShouldBe(200, "the node still serves reads and deletes, and forwards writes");
            ready.Json.GetProperty("store").GetProperty("insufficientStorage").GetString()!.ShouldContain("accepts writes again by itself");
            await WritesThroughItAreStoredElsewhereAsync(cluster, full);

            disk.Free();
            await IsFullAsync(full, false);
            await load.RunForAsync(TimeSpan.FromSeconds(1));
            await load.StopAsync();
            load.Done.Where(request => request.Failed).ShouldBeEmpty();
            await HealsAsync(cluster, load, load.Now, "one disk of four full");
            full.Text.ShouldNotContain(" 1004 ");
            full.Text.ShouldContain(" 1014 ");
            full.Text.ShouldContain(" 1015 ");
        });
    }

    [Fact]
    public Task A_full_cluster_refuses_writes_until_deletes_have_freed_space()
    {
        var shape = new ClusterShape { Settings = [.. SmallSegments, "--Store:BytesMax=8388608"] };
        return ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            KvHttp http = cluster.Nodes[0].Http;
            var stored = new List<string>();
            KvAnswer put;
            while ((put = await http.PutAsync(PathOf(stored.Count), ValueOf(stored.Count))).Status == 204)
                stored.Add(ValueOf(stored.Count));
            output.WriteLine($"{stored.Count} values of 64 KiB stored; then: {put}");
            stored.Count.ShouldBeGreaterThan(16);

            // The first refusal may come after one owner has stored the value. And a compaction may free the unused ends of segments,
            // so that the nodes accept writes again: these fill that space too.
            int more = stored.Count;
            await Wait.UntilAsync("writes are refused before they begin", async () =>
                (put = await http.PutAsync(PathOf(++more), ValueOf(more))) is { Status: 507, Outcome: "not-attempted" });
            put.Problem.ShouldBe("insufficient-storage");
            (await http.GetAsync(PathOf(0))).Texts.ShouldBe([stored[0]]);

            int half = stored.Count / 2;
            for (int i = 0; i < half; i++)
                (await http.DeleteAsync(PathOf(i), (await http.GetAsync(PathOf(i))).Context)).Status.ShouldBe(204);
            await Wait.UntilAsync(
                "writes are accepted again", async () => (await http.PutAsync(PathOf(0), "again")).Status == 204, Wait.Long);
            for (int i = 0; i < stored.Count; i++)
                (await http.GetAsync(PathOf(i) + "?r=3")).Texts.Distinct().ShouldBe(i == 0 ? ["again"] : i < half ? [] : [stored[i]]);
        });

        static string PathOf(int number) => SpreadKeys.PathOf(Bucket, $"key-{number}");

        static string ValueOf(int number) => new((char)('a' + (number % 26)), 64 << 10);
    }

    [StraceFact]
    public Task A_node_with_failing_syncs_is_replaced_by_fallbacks()
    {
        var shape = new ClusterShape { Nodes = 5, HasQuickHints = true, Wrapper = (index, _) => index == 4 ? FailingSync : [] };
        return ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            NodeProcess broken = cluster.Nodes[4];
            await using var load = await SteadyLoad.StartAsync([.. cluster.Nodes.Take(4)]);
            await Wait.UntilAsync("node-5 is read-only", async () => (await broken.Http.GetAsync("/ready")).Status == 503);
            TimeSpan known = load.Now;
            (await broken.Http.GetAsync("/ready")).Text.ShouldContain("fdatasync");
            await WritesThroughItAreStoredElsewhereAsync(cluster, broken);
            await load.RunForAsync(TimeSpan.FromSeconds(2));
            await load.StopAsync();

            await broken.EndInputAsync();
            broken.Wrapper = [];
            await broken.RestartAsync();
            await cluster.WaitWholeAsync();
            await HealsAsync(cluster, load, known, "one disk of five fails its syncs");
        });
    }

    // The write during which the disk failed may be on that disk, so no other node may repeat it. A slow node may respond too late, or
    // refuse so late that no time is left for another owner.
    private static void IsExcusedByTheFailedDisk(LoadRequest failed)
    {
        string refusal = failed.Refusal!;
        bool isReadOnly = refusal.Contains("urn:akkakv:problem:store-read-only", StringComparison.Ordinal);
        (isReadOnly || refusal.Contains("did not respond within", StringComparison.Ordinal)).ShouldBeTrue(refusal);
        if (!isReadOnly || failed.Took < new KvLimits().RequestTimeout)
            refusal.ShouldContain("\"outcome\":\"indeterminate\"");
    }

    private static Task IsFullAsync(NodeProcess node, bool isFull) =>
        Wait.UntilAsync($"{node.Name} {(isFull ? "refuses" : "accepts")} writes", async () =>
            await Settling.FactAsync(node, "isFull") == (isFull ? 1 : 0));

    // Strict, so that the read meets the write: the broken node still serves reads of older data.
    private async Task WritesThroughItAreStoredElsewhereAsync(ProcessCluster cluster, NodeProcess broken)
    {
        const string bucket = Bucket + "-elsewhere";
        var owners = await Settling.OwnersAsync(cluster);
        string[] names = [.. SpreadKeys.Names(bucket, 1)];
        await Settling.ForEachAsync(names, async name =>
        {
            string path = SpreadKeys.PathOf(bucket, name, "?quorum=strict");
            KvAnswer put = await broken.Http.PutAsync(path, name);
            put.Status.ShouldBe(204, $"{name} through {broken.Name}, which forwards it: {put}");
            (await broken.Http.GetAsync(path)).Texts.ShouldBe([name]);
        });

        int own = names.Count(name => owners[SpreadKeys.PartitionOf(bucket, name)].Contains(broken.Name));
        output.WriteLine($"through {broken.Name}, which takes no writes: {owners.Count} keys written and read, {own} of them its own");
        own.ShouldBeGreaterThan(0);
    }

    private async Task HealsAsync(ProcessCluster cluster, SteadyLoad load, TimeSpan known, string during)
    {
        long hints = await Settling.HintsAsync(cluster);
        output.WriteLine(
            $"all nodes reachable with {hints} hinted keys; all delivered after " +
            $"{(await Settling.HintsDrainAsync(cluster)).TotalSeconds:0.0} s");
        LoadFigures.Print(output, during, load.Done);
        foreach (var failed in load.Done.Where(request => request.Failed))
        {
            output.WriteLine($"  failed: {failed}");
            IsExcusedByTheFailedDisk(failed);
            failed.StartedAt.ShouldBeLessThan(known, $"the disk was known to have failed: {failed}");
        }

        load.Errors.ShouldBeEmpty();
        await Settling.OwnersAgreeWithoutReadsAsync(cluster, load);
        await Settling.NothingIsLostAsync(cluster, load);
    }
}
