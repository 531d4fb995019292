using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Simulation.Running;

/// <summary>
/// Backs up a cluster whose replicas differ, and restores it into the same cluster or into one of another size. Nodes crash during the
/// restore, and each failed key is written again, as by <c>akkakv restore</c>.
/// </summary>
/// <param name="world">The run that gives the seed and gets the verdict; the clusters have worlds of their own.</param>
internal sealed class RestoreDrill(SimWorld world)
{
    /// <summary>The promise about restores.</summary>
    public const string Promise = "a restored key has the acknowledged values of the backup and no others";

    private const int TriesMax = 100;

    private static readonly EntryKey[] Keys = [.. "abc".Select(static name => EntryKey.FromText("restore", name.ToString()))];

    private readonly RandomSource _random = world.Streams.Of("restore");

    public void Run()
    {
        if (world.Violation is not null)
            return;
        var source = new DrillCluster(_random.NextUInt64(), _random.Between(3, 4));
        byte[][] expected = Fill(source);
        using var backup = new ClusterCopy();
        foreach (SimNode node in source.World.Nodes)
            Copy(source.World, node, backup);

        DrillCluster target = _random.Chance(0.5) ? source : new DrillCluster(_random.NextUInt64(), _random.Of(1, 2, 5));
        WriteAll(target, value: 9);
        target.CrashChance = 0.25;
        foreach (EntryKey key in Keys)
            Repeat(target, () => Restore(target, backup, key));
        target.CrashChance = 0;
        target.StartAll();
        foreach ((int index, EntryKey key) in Keys.Index())
            Repeat(target, () => Compare(target, key, expected[index]));
    }

    // One node misses the last changes: an overwrite, a concurrent value and a delete.
    private byte[][] Fill(DrillCluster cluster)
    {
        WriteAll(cluster, value: 1);
        cluster.World.Crash(_random.Of<SimNode>(cluster.World.Nodes), losesPower: true);
        Repeat(cluster, () => cluster.Put(Keys[0], new PutRequest(new byte[] { 2 }, LastWriteWins: true)).Error);
        Repeat(cluster, () => cluster.Put(Keys[1], new PutRequest(new byte[] { 3 })).Error);
        Repeat(cluster, () => cluster.Delete(Keys[2], context: null).Error);
        return [[2], [1, 3], []];
    }

    private void WriteAll(DrillCluster cluster, byte value)
    {
        foreach (EntryKey key in Keys)
            Repeat(cluster, () => cluster.Put(key, new PutRequest(new[] { value }), cluster.AllOwners).Error);
    }

    // A node that was down is copied before its hints arrive.
    private void Copy(SimWorld source, SimNode node, ClusterCopy backup)
    {
        StoreCheckpoint? made = null;
        source.Boot(node);
        node.Life!.When(() => node.Life.Store.BeginCheckpoint((checkpoint, _) => made = checkpoint));
        if (!source.RunUntil(() => made is not null, source.Now + TimeSpan.TicksPerSecond))
        {
            world.Fail(Promise, $"{node.Id} made no checkpoint: {source.Violation}");
            return;
        }

        using (made)
            backup.Add(new CheckpointSnapshot(node.Id, made!).ToDisk(_random));
    }

    private KvError? Restore(DrillCluster cluster, ClusterCopy backup, EntryKey key)
    {
        if (!cluster.Get(key, new RequestOptions(Mode: QuorumMode.Strict)).TryGetValue(out EntrySnapshot? present, out KvError? error))
            return error;
        PutRequest[] values = [.. backup.ValuesOf(key.Bucket, key.Name.Span).Select(static value => new PutRequest(value.Value))];
        // The calls of a drill's cluster are complete when they return.
        return values.Length == 0
            ? cluster.Delete(key, present.Context).Error
            : cluster.PutSiblingsAsync(key, values, world.Seams.RestoreContext(present.Context)).GetAwaiter().GetResult();
    }

    private KvError? Compare(DrillCluster cluster, EntryKey key, byte[] expected)
    {
        if (!cluster.Get(key, cluster.AllOwners).TryGetValue(out EntrySnapshot? read, out KvError? error))
            return error;
        SortedSet<byte> found = [.. read.Siblings.Select(static sibling => sibling.Value.Span[0])];
        if (!found.SetEquals(expected))
            world.Fail(Promise, $"{key} has [{string.Join(", ", found)}] instead of [{string.Join(", ", expected)}]");
        return null;
    }

    private void Repeat(DrillCluster cluster, Func<KvError?> step)
    {
        for (int tries = 1; world.Violation is null && step() is { } error; tries++)
        {
            if (cluster.World.Violation is not null || tries == TriesMax)
                world.Fail(Promise, cluster.World.Violation?.Story ?? $"a request failed {TriesMax} times: {error.Detail}");
            cluster.StartAll();
        }
    }
}
