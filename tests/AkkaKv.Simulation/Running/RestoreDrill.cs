using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Simulation.Workload;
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

    private static readonly EntryKey[] Keys = [.. "abc".Select(static name => KeyOf(name.ToString()))];

    // Values that commands write. The lists have pages, and the last write of each misses one node.
    private static readonly (string Key, string Write, string Read)[] Commands =
    [
        ("text", "append #", "get"),
        ("counter", "incrby #", "get"),
        ("list", "rpush # a b c d e f g h", "lrange 0 -1"),
        ("hash", "hset field-# value", "hgetall"),
        ("ranking", "zadd # member-#", "zrange 0 -1 withscores"),
        ("stream", "xadd * job #", "xrange - +"),
    ];

    private readonly RandomSource _random = world.Streams.Of("restore");
    private (Account Value, string Write, string Read)[] _ordered = [];

    public void Run()
    {
        if (world.Violation is not null)
            return;
        _ordered = [.. Commands.Select(static one => (new Account(0, KeyOf(one.Key), default), one.Write, one.Read))];
        var source = new DrillCluster(_random.NextUInt64(), _random.Between(3, 4), Reshape);
        byte[][] expected = Fill(source);
        string[] replies = ReadAll(source);
        using var backup = new ClusterCopy();
        foreach (SimNode node in source.World.Nodes)
            Copy(source.World, node, backup);

        DrillCluster target = _random.Chance(0.5) ? source : new DrillCluster(_random.NextUInt64(), _random.Of(1, 2, 5), Reshape);
        WriteAll(target, value: 9);
        target.CrashChance = 0.25;
        foreach (EntryKey key in Keys.Concat(_ordered.Select(static one => one.Value.Key)))
            Repeat(target, () => Restore(target, backup, key));
        target.CrashChance = 0;
        target.StartAll();
        foreach ((int index, EntryKey key) in Keys.Index())
            Repeat(target, () => Compare(target, key, expected[index]));
        foreach ((string before, string after) in replies.Zip(ReadAll(target)).Where(static pair => pair.First != pair.Second))
            world.Fail(Promise, $"a command reads '{after}' instead of '{before}'");
    }

    private static EntryKey KeyOf(string name) => EntryKey.FromText("restore", name);

    private WorldShape Reshape(WorldShape shape) => shape with
    {
        Formats = world.Shape.Formats == FormatScenario.Held ? FormatScenario.Held : FormatScenario.Newest,
        Refuses = true,
        HasTinyPages = true,
    };

    private string[] ReadAll(DrillCluster cluster) => Array.ConvertAll(_ordered, one => Send(cluster, one.Value, one.Read));

    private void WriteOrdered(DrillCluster cluster, byte value) =>
        Array.ForEach(_ordered, one => Send(cluster, one.Value, one.Write.Replace("#", $"{value}", StringComparison.Ordinal)));

    private string Send(DrillCluster cluster, Account value, string command)
    {
        KvResult<OperationResult> result = default;
        Repeat(cluster, () => (result = cluster.Run(value.Key, value.CommandOf(command))).Error);
        return result.IsSuccess ? Encoding.ASCII.GetString(result.Value.Reply.Span).ReplaceLineEndings(" ") : "";
    }

    // One node misses the last changes: an overwrite, a concurrent value and a delete.
    private byte[][] Fill(DrillCluster cluster)
    {
        WriteAll(cluster, value: 1);
        cluster.World.Crash(_random.Of<SimNode>(cluster.World.Nodes), losesPower: true);
        Repeat(cluster, () => cluster.Put(Keys[0], new PutRequest(new byte[] { 2 }, LastWriteWins: true)).Error);
        Repeat(cluster, () => cluster.Put(Keys[1], new PutRequest(new byte[] { 3 })).Error);
        Repeat(cluster, () => cluster.Delete(Keys[2], context: null).Error);
        WriteOrdered(cluster, value: 2);
        return [[2], [1, 3], []];
    }

    private void WriteAll(DrillCluster cluster, byte value)
    {
        foreach (EntryKey key in Keys)
            Repeat(cluster, () => cluster.Put(key, new PutRequest(new[] { value }), cluster.AllOwners).Error);
        WriteOrdered(cluster, value);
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
        var majority = new RequestOptions(W: (cluster.World.Shape.Replicas / 2) + 1, Mode: QuorumMode.Strict);
        if (!cluster.Get(key, majority).TryGetValue(out EntrySnapshot? present, out KvError? error))
            return error;
        CausalContext? context = world.Seams.RestoreContext(present.Context);
        PutRequest[] puts = [.. backup.ValuesOf(key.Bucket, key.Name.Span).Select(value =>
            new PutRequest(value.Value, value.ContentType, context, LastWriteWins: false) { WrittenAt = value.WrittenAt })];
        return puts.Length == 0
            ? cluster.Delete(key, present.Context, majority).Error
            : puts.Select(put => cluster.Put(key, world.Seams.RestoredValue(put), majority).Error).OfType<KvError>().FirstOrDefault();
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
