using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using AkkaKv.Cluster.Tests.Abuse;
using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Conditions that must hold after a fault has ended.</summary>
internal static class Settling
{
    private static readonly ParallelOptions Sixteen = new() { MaxDegreeOfParallelism = 16 };

    /// <summary>Runs the requests of several keys at a time, because each spends most of its time waiting.</summary>
    public static Task ForEachAsync<T>(IEnumerable<T> keys, Func<T, Task> request) =>
        Parallel.ForEachAsync(keys, Sixteen, async (key, _) => await request(key));

    /// <summary>Waits until no node holds a hint.</summary>
    /// <returns>The time it took.</returns>
    public static async Task<TimeSpan> HintsDrainAsync(ProcessCluster cluster)
    {
        var watch = Stopwatch.StartNew();
        await Wait.UntilAsync("no node holds a hint", async () => await HintsAsync(cluster) == 0, Wait.Long);
        return watch.Elapsed;
    }

    /// <summary>The number of keys for which some node holds a hint.</summary>
    public static async Task<long> HintsAsync(ProcessCluster cluster)
    {
        long hints = 0;
        foreach (var node in cluster.Nodes)
            hints += await FactAsync(node, "hintKeys");
        return hints;
    }

    /// <summary>A number from the status of a node's store.</summary>
    public static async Task<long> FactAsync(NodeProcess node, string name)
    {
        var store = (await node.Http.GetAsync("/ready")).Json.GetProperty("store");
        return long.Parse(store.GetProperty(name).GetString()!, CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Reads all keys with R = N from owners only, through every node: every acknowledged value must be there.
    /// </summary>
    public static async Task NothingIsLostAsync(ProcessCluster cluster, SteadyLoad load)
    {
        var errors = new ConcurrentQueue<string>();
        foreach (var node in cluster.Nodes)
        {
            await ForEachAsync(load.Keys, async key =>
            {
                KvAnswer answer = await node.Http.GetAsync(key.Path + "?r=3&quorum=strict");
                if (answer.Status is not (200 or 300 or 404))
                    errors.Enqueue($"{key.Name} through {node.Name}: {answer}");
                else
                    Judge(load.Ledger, key.Name, node.Name, answer.Texts, errors);
            });
        }

        errors.Take(20).ShouldBeEmpty();
    }

    /// <summary>Reads from each owner's own replica only, and checks that the owners agree. No read may repair anything.</summary>
    public static async Task OwnersAgreeWithoutReadsAsync(ProcessCluster cluster, SteadyLoad load)
    {
        var owners = await OwnersAsync(cluster);
        var errors = new ConcurrentQueue<string>();
        long[] before = await RepairsAsync(cluster);
        await ForEachAsync(load.Keys, async key =>
        {
            foreach (string name in owners[SpreadKeys.PartitionOf(SteadyLoad.Bucket, key.Name)])
            {
                NodeProcess owner = cluster.Nodes.Single(node => node.Name == name);
                KvAnswer answer = await owner.Http.GetAsync(key.Path + "?r=1&quorum=strict");
                if (answer.Status != 200 && answer.Status != 300)
                    errors.Enqueue($"{key.Name} in {name}: {answer}");
                else
                    Judge(load.Ledger, key.Name, name, answer.Texts, errors);
            }
        });
        errors.Take(20).ShouldBeEmpty();
        (await RepairsAsync(cluster)).ShouldBe(before, "the hints have left nothing to repair");
    }

    /// <summary>The replicas that the reads of each node have repaired.</summary>
    /// <remarks>The records of a store would not do: up to a second after its last write, a node notes its directory's state.</remarks>
    public static Task<long[]> RepairsAsync(ProcessCluster cluster) =>
        Task.WhenAll(cluster.Nodes.Select(async node => (await node.MetricAsync("akkakv_read_repairs_total")).Single()));

    /// <summary>The owners of each partition.</summary>
    public static async Task<IReadOnlyList<IReadOnlyList<string>>> OwnersAsync(ProcessCluster cluster)
    {
        var ring = (await cluster.Nodes[0].Http.GetAsync("/cluster/ring")).Json;
        return [.. ring.GetProperty("owners").EnumerateArray()
            .Select(owners => (IReadOnlyList<string>)[.. owners.EnumerateArray().Select(owner => owner.GetString()!)])];
    }

    private static void Judge(WriteLedger ledger, string key, string node, IReadOnlyList<string> values, ConcurrentQueue<string> errors)
    {
        foreach (string error in ledger.ErrorsOfRead(key, values).Concat(ledger.ErrorsOfEnd(key, values)))
            errors.Enqueue($"{node}: {error}");
    }
}
