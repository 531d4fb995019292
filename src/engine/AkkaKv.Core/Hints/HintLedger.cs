using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Hints;

/// <summary>
/// The durable hints of one partition, without their objects: by key, and by target in the order of delivery. It lists a few
/// for each target, and has only sums of the others.
/// </summary>
/// <remarks>
/// Invariants: each target of a record has a mark, or <see cref="UnlistedHints"/>. A mark that is not gone is either in
/// <see cref="HintQueue.Waiting"/> or with the code that took it from there and returns it. So no hint is left undelivered.
/// </remarks>
/// <param name="listedMax">The marks of one target.</param>
internal sealed class HintLedger(int listedMax)
{
    // The memory of an entry, a mark and their places in collections, roughly: many small hints are bounded as well.
    private const int EntryBytes = 256;
    private const int TargetBytes = 128;

    private readonly Dictionary<StoreKey, HintEntry> _entries = [];
    private readonly SortedDictionary<NodeId, HintQueue> _queues = [];
    private readonly Queue<HintQueue> _awakened = new();
    private long _listedBytes;
    private long _unlistedBytes;

    // The first scan has added the unlisted hints up to this hash to the sums.
    private ulong? _countedUpTo;

    /// <summary>Bytes of all records, with the memory that they need when they are listed or in a database.</summary>
    public long Bytes => _listedBytes + _unlistedBytes;

    public bool IsEmpty => _entries.Count == 0 && !HasUnlisted;

    /// <summary>The most marks that a target with unlisted hints can take.</summary>
    public int RoomForUnlisted => HasUnlisted ? Queues.Max(queue => queue.Unlisted.Exist ? listedMax - queue.Keys : 0) : 0;

    /// <summary>The queues of the targets that have hints, by name.</summary>
    public IReadOnlyCollection<HintQueue> Queues => _queues.Values;

    private bool HasUnlisted { get; set; }

    public bool Lists(StoreKey key, NodeId target) => _entries.GetValueOrDefault(key)?.MarkOf(target) is not null;

    public HintQueue? QueueOf(NodeId target) => _queues.GetValueOrDefault(target);

    public static long BytesOf(StoreKey key, HintRecord record) =>
        record.IsEmpty ? 0 : EntryBytes + key.Bytes.Length + record.Object.Length + (record.Targets.Length * TargetBytes);

    /// <summary>Takes a queue to which a hint was added since the last call.</summary>
    public bool TryTakeAwakened(out HintQueue queue) => _awakened.TryDequeue(out queue!);

    /// <summary>The store holds another record of the key now, or has returned the same one. The empty record is none.</summary>
    /// <param name="before">Null when it was damaged.</param>
    public void Put(IActorContext context, StoreKey key, HintRecord? before, HintRecord record)
    {
        bool isCounted = key.Hash <= _countedUpTo;
        CountUnlisted(key, isCounted ? before : null, -1);
        HintEntry entry = _entries.GetValueOrDefault(key) ?? new HintEntry(key);
        for (int i = entry.Marks.Count - 1; i >= 0; i--)
        {
            if (!record.IsFor(entry.Marks[i].Queue.Target))
                Drop(entry, i);
        }

        foreach (HintMark mark in entry.Marks)
            mark.Queue.Bytes += record.Object.Length - entry.ObjectBytes;
        entry.ObjectBytes = record.Object.Length;
        foreach (HintTarget target in record.Targets)
            Stamp(context, entry, target, isNew: before?.KeptAtMillisOf(target.Node) != target.KeptAtMillis);
        Keep(entry, BytesOf(key, record));
        CountUnlisted(key, isCounted ? record : null, 1);
    }

    /// <summary>Gives the place of a hint that was not delivered to another one. A later scan lists it again.</summary>
    public void Unlist(HintMark mark)
    {
        (HintEntry entry, long bytes) = (mark.Entry, mark.Entry.Bytes);
        Drop(entry, entry.Marks.IndexOf(mark));
        Keep(entry, bytes);
        NoteUnlisted(mark.Queue, mark.StoredAt);
        if (entry.Key.Hash <= _countedUpTo)
        {
            mark.Queue.Unlisted.Count(entry.ObjectBytes, 1);
            _unlistedBytes += bytes - entry.Bytes;
        }
    }

    public void BeginScan()
    {
        foreach (HintQueue queue in Queues)
            queue.Unlisted.BeginScan();
    }

    /// <summary>Adds a record that the first scan has read to the sums.</summary>
    public void Count(StoreKey key, HintRecord record)
    {
        _countedUpTo = Math.Max(_countedUpTo ?? 0, key.Hash);
        CountUnlisted(key, record, 1);
    }

    public void EndScan()
    {
        foreach (HintQueue queue in Queues)
            queue.Unlisted.EndScan();
        HasUnlisted = Queues.Any(static queue => queue.Unlisted.Exist);
        (_countedUpTo, _unlistedBytes) = (ulong.MaxValue, HasUnlisted ? _unlistedBytes : 0);
    }

    /// <summary>Removes a queue that is empty and idle.</summary>
    public void Prune(HintQueue queue)
    {
        if (queue is { IsIdle: true, Keys: 0, Unlisted.Exist: false })
            _queues.Remove(queue.Target);
    }

    /// <summary>When a hint without a mark was stored, in the time of this process.</summary>
    /// <remarks>
    /// A time in the future means that the clock was or is wrong: then the hint counts as new. A clock that jumps ahead makes no hint
    /// older than the oldest one of its target.
    /// </remarks>
    public TimeSpan StoredAt(IActorContext context, StoreKey key, HintTarget target)
    {
        long age = Math.Max(0, context.WallNow.ToUnixTimeMilliseconds() - Math.Max(0, target.KeptAtMillis));
        TimeSpan byClock = context.Now - TimeSpan.FromMilliseconds(age);
        return key.Hash <= _countedUpTo && QueueOf(target.Node)?.Unlisted.Oldest is { } oldest && oldest > byClock ? oldest : byClock;
    }

    private void Stamp(IActorContext context, HintEntry entry, HintTarget target, bool isNew)
    {
        HintMark? mark = entry.MarkOf(target.Node);
        if (mark?.KeptAtMillis == target.KeptAtMillis)
            return;
        if (!_queues.TryGetValue(target.Node, out HintQueue? queue))
            _queues.Add(target.Node, queue = new HintQueue(target.Node));
        TimeSpan storedAt = isNew ? context.Now : StoredAt(context, entry.Key, target);
        if (mark is null && queue.Keys >= listedMax)
        {
            NoteUnlisted(queue, storedAt);
            return;
        }

        mark ??= AddMark(entry, queue);
        (mark.KeptAtMillis, mark.StoredAt) = (target.KeptAtMillis, storedAt);
    }

    private HintMark AddMark(HintEntry entry, HintQueue queue)
    {
        var mark = new HintMark(entry, queue);
        entry.Marks.Add(mark);
        queue.Keys++;
        queue.Bytes += entry.ObjectBytes;
        queue.Waiting.Enqueue(mark);
        _awakened.Enqueue(queue);
        return mark;
    }

    // An entry stays as long as it has a mark.
    private void Keep(HintEntry entry, long recordBytes)
    {
        long bytes = entry.Marks.Count > 0 ? recordBytes : 0;
        (_listedBytes, entry.Bytes) = (_listedBytes + bytes - entry.Bytes, bytes);
        if (entry.Marks.Count > 0)
            _entries[entry.Key] = entry;
        else
            _entries.Remove(entry.Key);
    }

    private void NoteUnlisted(HintQueue queue, TimeSpan storedAt)
    {
        queue.Unlisted.Note(storedAt);
        HasUnlisted = true;
    }

    private void CountUnlisted(StoreKey key, HintRecord? record, int times)
    {
        if (record is null || !HasUnlisted)
            return;
        if (!_entries.ContainsKey(key))
            _unlistedBytes = Math.Max(0, _unlistedBytes + (times * BytesOf(key, record)));
        foreach (HintTarget target in record.Targets)
        {
            if (!Lists(key, target.Node))
                QueueOf(target.Node)?.Unlisted.Count(record.Object.Length, times);
        }
    }

    private static void Drop(HintEntry entry, int place)
    {
        HintMark mark = entry.Marks[place];
        mark.IsGone = true;
        mark.Queue.Keys--;
        mark.Queue.Bytes -= entry.ObjectBytes;
        entry.Marks.RemoveAt(place);
    }
}
