using AkkaKv.Cluster.Tests.Faults;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Syncing;

/// <summary>
/// A disk that fails in fdatasync: no write that may be lost is acknowledged, and the node reports the failure.
/// </summary>
public sealed class FailingDiskTests(ITestOutputHelper output)
{
    private const int PutsMax = 200;

    /// <summary>The syncs of the start and of some puts succeed. The first to fail may be one of the node itself.</summary>
    private static readonly IReadOnlyList<string> FailingSync = FailingSyncs.From(40);

    [StraceFact]
    public Task A_failing_sync_makes_the_node_read_only_and_acknowledges_nothing()
    {
        var shape = new ClusterShape
        {
            Nodes = 1,
            HasLongTimeout = true,
            Settings = ["--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1", "--Store:SegmentBytes=4194304"],
            Wrapper = (_, _) => FailingSync,
        };
        return ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            var node = cluster.Nodes[0];
            (int acknowledged, KvAnswer? refusal) = await PutUntilReadOnlyAsync(node);
            refusal.ShouldNotBeNull("a put must fail when its sync fails");
            await RefusesWritesAndSaysWhyAsync(node);
            for (int number = 0; number < acknowledged; number++)
                (await node.Http.GetAsync(PathOf(number))).Texts.ShouldBe([ValueOf(number)], "the node still serves reads");

            await node.EndInputAsync();
            node.Wrapper = [];
            await node.RestartAsync();
            for (int number = 0; number < acknowledged; number++)
                (await node.Http.GetAsync(PathOf(number))).Texts.ShouldBe([ValueOf(number)], "acknowledged writes survive a restart");

            // The record of a failed sync is still in the system's memory, so a write that the sync hit would appear now.
            if (refusal.Outcome != "indeterminate")
                (await node.Http.GetAsync(PathOf(acknowledged))).Status.ShouldBe(404, refusal.ToString());
            (await node.Http.PutAsync(PathOf(PutsMax + 1), "writable again")).Status.ShouldBe(204);
        });
    }

    [StraceFact]
    [Trait(Tier.Name, Tier.Full)]
    public Task One_failing_disk_of_three_stops_neither_writes_nor_reads()
    {
        var shape = new ClusterShape { HasQuickHints = true, Wrapper = (index, _) => index == 0 ? FailingSync : [] };
        return ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            (int acknowledged, KvAnswer? refusal) = await PutUntilReadOnlyAsync(cluster.Nodes[0]);
            await IsNotReadyAndSaysWhyAsync(cluster.Nodes[0]);
            var passedOn = await cluster.Nodes[0].Http.PutAsync(KvHttp.PathOf("healthy", "passed on"), "made by another owner");
            passedOn.Status.ShouldBe(204, passedOn.ToString());
            (await cluster.Nodes[0].Http.GetAsync(KvHttp.PathOf("healthy", "passed on"))).Texts.ShouldBe(["made by another owner"]);
            foreach (var healthy in cluster.Nodes.Skip(1))
            {
                (await healthy.Http.GetAsync("/ready")).Status.ShouldBe(200);
                string path = KvHttp.PathOf("healthy", healthy.Name);
                var put = await healthy.Http.PutAsync(path, healthy.Name);
                put.Status.ShouldBe(204, put.ToString());
                foreach (var node in cluster.Nodes)
                    (await node.Http.GetAsync(path)).Texts.ShouldBe([healthy.Name], $"{node.Name} still reads");
            }

            // The disk is repaired. The node gets the writes that it missed, and still has them when it is alone.
            NodeProcess repaired = cluster.Nodes[0];
            await repaired.EndInputAsync();
            repaired.Wrapper = [];
            await repaired.RestartAsync();
            await cluster.WaitWholeAsync();
            await Settling.HintsDrainAsync(cluster);
            for (int number = 0; number < acknowledged; number++)
                (await repaired.Http.GetAsync(PathOf(number) + "?r=3")).Texts.ShouldBe([ValueOf(number)]);
            if (refusal is { Outcome: not "indeterminate" })
                (await repaired.Http.GetAsync(PathOf(acknowledged) + "?r=3")).Status.ShouldBe(404, refusal.ToString());
            foreach (NodeProcess healthy in cluster.Nodes.Skip(1))
                await healthy.KillAsync();
            await ProcessCluster.WaitReachableAsync(repaired, 1);
            foreach (NodeProcess healthy in cluster.Nodes.Skip(1))
                (await repaired.Http.GetAsync(KvHttp.PathOf("healthy", healthy.Name, "?r=1"))).Texts.ShouldBe([healthy.Name]);
        });
    }

    /// <summary>Writes until the disk fails. There is no refusal if other owners have taken the writes since.</summary>
    private static async Task<(int Acknowledged, KvAnswer? Refusal)> PutUntilReadOnlyAsync(NodeProcess node)
    {
        for (int number = 0; number < PutsMax; number++)
        {
            var answer = await node.Http.PutAsync(PathOf(number), ValueOf(number));
            if (answer.Status == 204)
                continue;
            number.ShouldBeGreaterThan(0, "the first syncs succeed");
            answer.Status.ShouldBe(503, answer.ToString());
            answer.Problem.ShouldBe("store-read-only");
            return (number, answer);
        }

        return (PutsMax, null);
    }

    private static async Task RefusesWritesAndSaysWhyAsync(NodeProcess node)
    {
        var refused = await node.Http.PutAsync(KvHttp.PathOf("disk", "refused"), "never to appear");
        refused.Status.ShouldBe(503, refused.ToString());
        refused.Problem.ShouldBe("store-read-only");
        refused.Outcome.ShouldBe("not-attempted");
        (await node.Http.GetAsync(KvHttp.PathOf("disk", "refused"))).Status.ShouldBe(404);
        await IsNotReadyAndSaysWhyAsync(node);
    }

    private static async Task IsNotReadyAndSaysWhyAsync(NodeProcess node)
    {
        var ready = await node.Http.GetAsync("/ready");
        ready.Status.ShouldBe(503);
        ready.Text.ShouldContain("takes no writes");
        ready.Text.ShouldContain("fdatasync");
        ready.Text.ShouldContain(node.DataDirectory);
        (await node.Http.GetAsync("/alive")).Status.ShouldBe(200);
        node.Text.ShouldContain("The store takes no more writes");
    }

    private static string PathOf(int number) => KvHttp.PathOf("disk", $"key {number}");

    private static string ValueOf(int number) => $"value {number}";
}
