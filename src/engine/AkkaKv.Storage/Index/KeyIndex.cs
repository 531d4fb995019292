using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Index;

/// <summary>
/// The position of each key's newest record, for one loop and one space. Used by one thread. Takes at most 64 bytes per key
/// beyond the key itself: 36 for the entry, 5.7 to 11.5 for slots, about 5 for the order, and 10 where keys expire.
/// </summary>
/// <remarks>
/// Invariant: a key has an entry in memory or one in the <see cref="Backlog"/>, never both. Only the former has a number.
/// </remarks>
internal sealed class KeyIndex
{
    private readonly IndexEntries _entries = new();
    private readonly KeyTable _table;
    private readonly FileUse _files;
    private readonly ulong _hashMask;
    private KeyOrder? _order;
    private long _count;
    private long _liveBytes;

    /// <param name="files">Counts the bytes of this index's records by file.</param>
    /// <param name="hashMask">The hash of a key must be its <see cref="StableHash"/> under this mask. Fewer bits make collisions.</param>
    /// <param name="partitions">Q of the ring; 0 for an index that answers no <see cref="Query"/>.</param>
    public KeyIndex(FileUse files, ulong hashMask = ulong.MaxValue, int partitions = 0)
    {
        _order = partitions == 0 ? null : new KeyOrder(_entries, partitions);
        (_table, _files, _hashMask) = (new KeyTable(_entries), files, hashMask);
    }

    /// <summary>
    /// Safe to read from any thread, as are the other counters: each is an aligned number written by one thread.
    /// </summary>
    public long Count => CountInMemory + (Backlog?.Count ?? 0);

    public long CountInMemory => Volatile.Read(ref _count);

    /// <summary>Takes the entries that wait; null keeps them in memory.</summary>
    public BacklogTable? Backlog { get; set; }

    public IndexClock Clock { get; init; } = new();

    /// <summary>Set for objects, of which the dead ones wait.</summary>
    public KeyCounts? Counts { get; init; }

    /// <summary>Set for objects, by <see cref="TrackUses"/>.</summary>
    public EvictionIndex? Eviction { get; private set; }

    /// <summary>Set for hints: with a backlog, each entry waits from its first write.</summary>
    public bool AllWait { get; init; }

    public WaitingTimes Waiting { get; } = new();

    /// <summary>The memory of the entries that wait.</summary>
    public long WaitingBytes { get; private set; }

    public long LiveBytes => Volatile.Read(ref _liveBytes);

    /// <summary>The memory of the index: entries, buckets and keys.</summary>
    public long Bytes => _entries.Bytes + _table.Bytes + (_order?.Bytes ?? 0) + (Eviction?.MemoryBytes ?? 0) + BacklogBytes;

    /// <summary>The part of <see cref="Bytes"/> that dead keys and free entries take.</summary>
    public long IdleBytes => (Counts is null ? 0 : WaitingBytes) + BacklogBytes + ((_entries.Count - _count) * IndexEntries.EntryBytes);

    private long BacklogBytes => Waiting.Bytes + (Backlog?.MemoryBytes ?? 0);

    /// <returns>The number of the key's entry, which it keeps as long as it is in memory; −1 when it is not.</returns>
    public int NumberOf(ReadOnlySpan<byte> key, ulong hash) => BucketOf(TopOf(hash)).Find(_entries, key, TopOf(hash));

    /// <summary>Each pass makes loads that do not depend on each other, so their cache misses overlap.</summary>
    /// <param name="numbers">Gets the likely entry of each hash, or −1.</param>
    /// <returns>A sum of what was loaded.</returns>
    public int Prefetch(ReadOnlySpan<ulong> hashes, Span<int> numbers)
    {
        int sum = 0;
        for (int at = 0; at < hashes.Length; at++)
            numbers[at] = BucketOf(TopOf(hashes[at])).FirstOf(TopOf(hashes[at]));
        foreach (int number in numbers)
            sum += number < 0 ? 0 : _entries[number].KeyBytes + (int)_entries[number].Place;
        foreach (int number in numbers)
            sum += number < 0 ? 0 : _entries.KeyOf(number)[^1];
        return sum;
    }

    /// <summary>True when a record is the newest of its key.</summary>
    public bool RefersTo(LogPosition at, ReadOnlySpan<byte> key, ulong hash) =>
        BucketOf(TopOf(hash)).RefersTo(_entries, TopOf(hash), at.Packed)
        || (Backlog is { Count: > 0 } && _files.HasInBacklog(at.Segment) && NumberOf(key, hash) < 0 && Backlog.Find(key, hash)?.At == at);

    public bool IsDead(int number) => _entries[number].Has(EntryTraits.Dead);

    public ulong? VersionOf(int number)
    {
        ref IndexEntry entry = ref _entries[number];
        return new IndexState(entry.Presence, entry.Version).IsKnown ? entry.Version : null;
    }

    public ulong? ReplaceableVersionOf(int number) => _entries[number].Has(EntryTraits.Replaceable) ? _entries[number].Version : null;

    public IndexState StateOf(int number) => _entries.StateOf(number);

    /// <summary>Lets an index that was made without partitions answer queries. One sort is faster than a search for each key.</summary>
    public void Order(int partitions) => _order = partitions == 0 ? null : KeyOrder.Of(_entries, partitions, BucketOf);

    public EvictionIndex TrackUses(int partitions) => Eviction = new EvictionIndex(this, _entries, partitions);

    /// <inheritdoc cref="IStoreReader.Query"/>
    public IndexPart Query(string bucket, ulong firstHash, IndexQuery query) =>
        new IndexSearch(this, _entries, _order!, firstHash, query).Run(bucket);

    public ReadOnlySpan<byte> KeyBytesOf(int number) => _entries.KeyOf(number);

    public StoreKey KeyOf(int number) => StoreKey.OfStored(KeyBytesOf(number).ToArray());

    public (LogPosition At, int Bytes) RecordOf(int number) => (LogPosition.Unpack(_entries[number].Place), _entries[number].RecordBytes);

    public WaitingRecord WaitingOf(int number) =>
        new(RecordOf(number).At, _entries[number].RecordBytes, _entries[number].Presence, _entries[number].Version, Waiting[number]);

    /// <summary>Searches the memory and the backlog. The time of a key that does not wait is 0.</summary>
    public WaitingRecord? Find(ReadOnlySpan<byte> key, ulong hash) =>
        NumberOf(key, hash) is >= 0 and var number ? WaitingOf(number) : Backlog?.Find(key, hash);

    public bool TryFind(ReadOnlySpan<byte> key, ulong hash, out LogPosition at, out int recordBytes)
    {
        WaitingRecord? found = Find(key, hash);
        (at, recordBytes) = (found?.At ?? default, found?.Bytes ?? 0);
        return found is not null;
    }

    /// <summary>Points a key at its newest record and drops the older position. The key is in memory afterwards.</summary>
    /// <returns>The number of its entry.</returns>
    public int Put(ReadOnlySpan<byte> key, ulong hash, LogPosition at, int recordBytes, in IndexState state = default)
    {
        int number = NumberOf(key, hash);
        bool isNew = number < 0;
        if (isNew)
            number = Add(key, hash);
        else
            _order?.Tally(number, -1);
        Point(number, at, recordBytes);
        _entries[number].Set(EntryTraits.Written, Clock.IsOpen);
        _entries[number].Set(EntryTraits.Examined | EntryTraits.ExpiresWhole, false);
        _entries.SetState(number, state);
        SetDead(number, isDead: false);
        if (isNew)
            _order?.Add(number, hash);
        else
            _order?.Tally(number, 1);
        Eviction?.OnWritten(number);
        return number;
    }

    /// <summary>Sets a state that is not known yet. A known one came with a write, which may be newer than the examined record.</summary>
    public void Describe(int number, in IndexState state)
    {
        if (StateOf(number).IsKnown)
            return;
        _order?.Tally(number, -1);
        _entries.SetState(number, state);
        _order?.Tally(number, 1);
        Eviction?.OnDescribed(number);
    }

    public void SetLife(int number, RecordLife life)
    {
        ref IndexEntry entry = ref _entries[number];
        SetDead(number, life.IsDead);
        entry.Set(EntryTraits.Replaceable, life.IsReplaceable);
        _entries.SetDue(number, life.DueMillis);
        if (life.ExpiresWhole)
            entry.Set(EntryTraits.ExpiresWhole, true);
        if (life.ExpiresWhole || !entry.Has(EntryTraits.Written))
            Eviction?.OnDescribed(number);
        if (life.DueMillis == 0)
            return;
        KeyBucket bucket = BucketOf(entry.HashTop);
        bucket.DueMin = Math.Min(bucket.DueMin, _entries.DueOf(number));
    }

    /// <summary>Adds some due keys; see <see cref="StoreDueRequest"/>.</summary>
    /// <returns>The bytes of their records.</returns>
    public long TakeDue(StoreDueRequest request, List<StoreKey> found) => new DueKeys(this, _entries, request, found).Take();

    /// <summary>Points a key at the copy of its record, unless the key was written or removed since.</summary>
    /// <param name="fromFiles">The files that the copy replaces.</param>
    /// <param name="recordBytes">The length of the copy, which is longer if it was encrypted.</param>
    public void Move(ReadOnlySpan<byte> key, ulong hash, IReadOnlySet<uint> fromFiles, LogPosition to, int recordBytes)
    {
        int number = NumberOf(key, hash);
        if (number >= 0 && fromFiles.Contains(RecordOf(number).At.Segment))
        {
            _order?.Tally(number, -1);
            Point(number, to, recordBytes);
            _order?.Tally(number, 1);
        }
        else if (number < 0 && Backlog?.Find(key, hash) is { } before && fromFiles.Contains(before.At.Segment))
        {
            CountBytes((before.At, before.Bytes), to, recordBytes);
            ChangeBacklog(key, hash, before, before with { At = to, Bytes = recordBytes });
        }
    }

    /// <returns>False when the key is not in the index.</returns>
    public bool Remove(ReadOnlySpan<byte> key, ulong hash)
    {
        if (NumberOf(key, hash) is not (>= 0 and var number))
            return RemoveFromBacklog(key, hash);
        CountBytes(RecordOf(number), default, 0);
        Counts?.Add(key, TopOf(hash), IsDead(number), -1);
        Release(number, hash);
        return true;
    }

    /// <summary>Moves an entry that waits to the backlog.</summary>
    /// <param name="stored">Its object, in a store without a log.</param>
    /// <returns>False when it stays in memory.</returns>
    public bool TrySpill(int number, ReadOnlyMemory<byte> stored = default)
    {
        ReadOnlySpan<byte> key = _entries.KeyOf(number);
        if (!Backlog!.Fits(key.Length + stored.Length) || (Counts is not null && !StateOf(number).IsKnown))
            return false;
        ulong hash = StoreKey.HashOf(key) & _hashMask;
        Backlog.NoteExpiry(StateOf(number));
        ChangeBacklog(key, hash, before: null, WaitingOf(number) with { Object = stored });
        Release(number, hash);
        return true;
    }

    /// <summary>Lets a page move to the backlog with the next pass.</summary>
    public void LetWait(int number)
    {
        if (Waiting[number] == 0)
            SetWaiting(number, IndexClock.Opening);
    }

    /// <summary>Adds the keys of the next part of a range; see <see cref="Core.Kernel.StoreScanRequest"/>.</summary>
    /// <param name="cursor">
    /// 0, or the value that the last call returned: the top bits of the first hash not yet returned.
    /// </param>
    /// <returns>The next cursor; −1 at the end of the range.</returns>
    public long Scan(ulong firstHash, ulong lastHash, long cursor, List<StoreKey> found)
    {
        Invariant.Require(cursor is >= 0 and <= uint.MaxValue, "a scan continues with the cursor of its last response", cursor);
        ulong from = Math.Max(firstHash, (ulong)cursor << 32);
        ulong? next = from > lastHash ? null
            : Scan(from, lastHash, latest: null, int.MaxValue, (key, _) => found.Add(key));
        return next is { } hash ? TopOf(hash) : -1;
    }

    /// <inheritdoc cref="IndexScan.Run"/>
    public ulong? Scan(ulong firstHash, ulong lastHash, uint? latest, int keysMax, Action<StoreKey, WaitingRecord> found) =>
        new IndexScan(this, _entries, firstHash, lastHash, latest, keysMax).Run(found);

    /// <summary>Visits the keys and positions of some entries in memory.</summary>
    /// <returns>Whether further entries follow.</returns>
    public bool Visit(int first, int count, Action<ReadOnlySpan<byte>, LogPosition> visit)
    {
        int end = (int)Math.Min(_entries.Count, (long)first + count);
        for (int number = first; number < end; number++)
        {
            ref IndexEntry entry = ref _entries[number];
            if (entry.KeyBytes > 0)
                visit(_entries.KeyOf(entry), LogPosition.Unpack(entry.Place));
        }

        return end < _entries.Count;
    }

    public KeyBucket BucketOf(uint top) => _table.BucketOf(top);

    /// <summary>The first hash after the bucket that holds this one.</summary>
    public static long EndOf(KeyBucket bucket, long top) => (top | ((1L << (32 - bucket.Depth)) - 1)) + 1;

    private bool RemoveFromBacklog(ReadOnlySpan<byte> key, ulong hash)
    {
        if (Backlog?.Find(key, hash) is not { } before)
            return false;
        CountBytes((before.At, before.Bytes), default, 0);
        Counts?.Add(key, TopOf(hash), isDead: true, -1);
        ChangeBacklog(key, hash, before, after: null);
        return true;
    }

    private void ChangeBacklog(ReadOnlySpan<byte> key, ulong hash, WaitingRecord? before, WaitingRecord? after)
    {
        _files.CountInBacklog(before?.At.Segment, after?.At.Segment);
        Backlog!.Change(key, hash, before, after);
    }

    private void SetDead(int number, bool isDead)
    {
        ref IndexEntry entry = ref _entries[number];
        if (entry.Has(EntryTraits.Dead) == isDead)
            return;
        entry.Set(EntryTraits.Dead, isDead);
        Eviction?.OnWritten(number);
        Counts?.Add(_entries.KeyOf(entry), entry.HashTop, !isDead, -1);
        Counts?.Add(_entries.KeyOf(entry), entry.HashTop, isDead, 1);
        SetWaiting(number, !isDead ? 0 : entry.Has(EntryTraits.Written) ? Clock.Now : Clock.TimeOf(RecordOf(number).At));
    }

    private void SetWaiting(int number, uint since)
    {
        Waiting[number] = since;
        WaitingBytes += (since == 0 ? -1 : 1) * (_entries[number].KeyBytes + IndexEntries.EntryBytes + (2 * sizeof(int)));
    }

    private void Point(int number, LogPosition at, int recordBytes)
    {
        CountBytes(RecordOf(number), at, recordBytes);
        (_entries[number].Place, _entries[number].RecordBytes) = (at.Packed, recordBytes);
    }

    private void Release(int number, ulong hash)
    {
        if (Waiting[number] != 0)
            SetWaiting(number, 0);
        _order?.Remove(number, hash);
        Eviction?.Remove(number);
        ReadOnlySpan<byte> lastKey = _entries.LastKey(_entries[number].KeyBytes);
        int last = NumberOf(lastKey, StoreKey.HashOf(lastKey) & _hashMask);
        _table.Remove(number, TopOf(hash));
        _entries.Remove(number, last);
        Volatile.Write(ref _count, _count - 1);
    }

    private int Add(ReadOnlySpan<byte> key, ulong hash)
    {
        RemoveFromBacklog(key, hash);
        uint top = TopOf(hash);
        int number = _entries.Add(key, top);
        _table.Add(number, top);
        Volatile.Write(ref _count, _count + 1);
        Counts?.Add(key, top, isDead: false, 1);
        if (AllWait && Backlog is not null)
            SetWaiting(number, Clock.Now);
        return number;
    }

    private static uint TopOf(ulong hash) => (uint)(hash >> 32);

    private void CountBytes((LogPosition At, int Bytes) before, LogPosition at, int recordBytes)
    {
        Volatile.Write(ref _liveBytes, _liveBytes + recordBytes - before.Bytes);
        uint earlier = before.At.Segment;
        if (earlier != at.Segment)
            _files.Add(earlier, -before.Bytes);
        _files.Add(at.Segment, earlier == at.Segment ? recordBytes - before.Bytes : recordBytes);
    }
}
