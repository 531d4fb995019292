using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Backups;

/// <summary>The writes of a backup that are only in its replicated logs. See ADR 179.</summary>
/// <remarks>
/// A backup is a power cut, so its reader does what an election and a recovery would. It takes the most up-to-date tail of each log,
/// which has all committed entries, and then the prepares of the transactions that have committed.
/// </remarks>
public sealed class LoggedCopy
{
    private readonly Func<StoreKey, SiblingSet> _storedOf;
    private readonly Func<StoreKey, IEnumerable<SiblingSet>> _copiesOf;

    // The objects of each key, in the order of their entries.
    private readonly OrderedDictionary<StoreKey, List<ReadOnlyMemory<byte>>> _writes = [];

    /// <param name="ring">The newest that a node of the backup knew.</param>
    /// <param name="storedOf">Returns the merge of all replicas and hints of a key.</param>
    /// <param name="copiesOf">Returns each replica of a key.</param>
    /// <param name="isInstant">As <see cref="SettledCopy.IsInstant"/>.</param>
    /// <exception cref="FormatException">A newer release wrote an entry or a prepare.</exception>
    public LoggedCopy(
        CopiedLogs logs,
        RingSnapshot ring,
        Func<StoreKey, SiblingSet> storedOf,
        Func<StoreKey, IEnumerable<SiblingSet>> copiesOf,
        bool isInstant)
    {
        (_storedOf, _copiesOf) = (storedOf, copiesOf);
        var groups = new GroupMap(ring);
        foreach (LoadedLog log in logs.Newest)
        {
            foreach (LogEntry entry in log.Tail.Where((_, at) => LogEntry.TakesEffect(log.Tail.Skip(at))))
                Add(WritesOf(entry.Body, log.Name).Where(write => !logs.HasSuccessor(log.Name, groups.Of(write.Key).Name)));
        }

        IEnumerable<int> firsts =
            logs.Newest.Select(log => new Token((ulong)log.Name.FirstPartition << 48).PartitionIn(ring.Partitions)).Distinct();
        (int Group, PrepareRecord Record)[] records =
            [.. firsts.SelectMany(partition => RecordsOf(partition, ring.Partitions).Select(record => (partition, record)))];
        foreach (var slots in records.GroupBy(static one => one.Record.Transaction))
        {
            PrepareRecord[] transaction = [.. slots.Select(static one => one.Record)];

            // Copies of different moments can lack the proof of an acknowledged commit: a later one may have forgotten it.
            bool hasCommitted = !isInstant || transaction.Any(static one => one.State == PrepareState.Committed)
                || slots.DistinctBy(static one => one.Group).Count() == transaction[0].Participants.Length;
            foreach (PrepareRecord prepare in transaction.Where(one => hasCommitted && one.State == PrepareState.Prepared))
                Add(WritesOf(prepare.Writes, prepare.Participants[0].Name));
        }
    }

    /// <summary>The keys that have such writes. The same copies give the same order.</summary>
    public IEnumerable<StoreKey> Keys => _writes.Keys;

    /// <summary>The object of any key after these writes.</summary>
    /// <returns>Null when no copy has the version to which a change applies.</returns>
    public SiblingSet? ObjectOf(StoreKey key)
    {
        SiblingSet stored = _storedOf(key);
        if (!_writes.TryGetValue(key, out List<ReadOnlyMemory<byte>>? objects))
            return stored;

        // A plain write on one replica makes the merge differ from the version that the leader has changed.
        return Apply(stored, objects)
            ?? _copiesOf(key).Select(copy => Apply(copy, objects)).FirstOrDefault(static set => set is not null)?.Merge(stored)
            ?? Apply(stored, objects, skipsEdits: true);
    }

    /// <returns>Null when a change does not fit, and no later object replaces it.</returns>
    /// <param name="skipsEdits">The edit of a string that has been replaced precedes that, as on a replica.</param>
    private static SiblingSet? Apply(SiblingSet held, List<ReadOnlyMemory<byte>> objects, bool skipsEdits = false)
    {
        VersionVector lacking = VersionVector.Empty;
        foreach (ReadOnlyMemory<byte> bytes in objects)
        {
            if (!ObjectHead.TryDecode(bytes, out ObjectHead head))
                throw new FormatException("an object in the entry of a log");
            if (held.Seen.Covers(head.Seen))
                continue;
            if ((head.IsPaged ? Deltas.Resolve(held, head, isLogged: true) : head.Set) is { } set)
                held = held.Merge(set);
            else if (!skipsEdits || !KeptPayload.MayHaveLostBase(head, held))
                lacking = lacking.Join(head.Seen);
        }

        return held.Seen.Covers(lacking) ? held : null;
    }

    private static KeyWrite[] WritesOf(ReadOnlyMemory<byte> body, LogName log) =>
        EntryBody.Decode(body)?.Writes ?? throw new FormatException($"an entry of {log}");

    private void Add(IEnumerable<KeyWrite> writes)
    {
        foreach (KeyWrite write in writes)
        {
            if (!_writes.TryAdd(write.Key, [write.Object]))
                _writes[write.Key].Add(write.Object);
        }
    }

    private IEnumerable<PrepareRecord> RecordsOf(int partition, int partitions) => Enumerable.Range(0, ushort.MaxValue)
        .Select(slot => ObjectOf(PrepareRecord.KeyOf(slot, partition, partitions)) ?? throw new FormatException("a paged prepare"))
        .TakeWhile(static slot => !slot.Seen.IsEmpty)
        .Select(static slot => slot.Plain is [var only] ? only.Content.Payload : default)
        .Where(static bytes => !bytes.IsEmpty)
        .Select(static bytes => PrepareRecord.Decode(bytes) ?? throw new FormatException("the prepare of a transaction"));
}
