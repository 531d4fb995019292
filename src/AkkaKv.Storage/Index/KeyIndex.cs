using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Index;

/// <summary>
/// The position of each key's newest record, for one loop and one space. Used by one thread. Takes at most 64 bytes per key
/// beyond the key itself: 36 for the entry, 5.7 to 11.5 for slots, about 5 for the order, and 10 where keys expire.
/// </summary>
/// <remarks>
/// Extendible hashing (Fagin et al. 1979) over the top 32 bits of the hash, in hash order: a bucket holds all keys of one
/// range of hashes, and a full bucket is split into the two halves of its range. Therefore:
/// 1. A partition, being a range of the hash's top bits, is scanned without visiting other keys.
/// 2. The cursor of a scan is a hash: all keys before it were returned. Splits and removals during the scan do not matter.
/// 3. Growth pauses the loop for the time of one bucket, whatever the number of keys.
/// The top 8 bits choose a directory; each directory doubles independently. The bits below choose the bucket, which occupies
/// several directory slots when its range is wider than one slot. Partitions of other loops are wide buckets without
/// entries. Buckets are not merged: an empty one takes 64 bytes.
/// Invariant: a key has an entry in memory or one in the <see cref="Backlog"/>, never both. Only the former has a number.
/// </remarks>
internal sealed class KeyIndex
{
    private const int Directories = 256;
    private const int DirectoryBits = 8;

    // 2^24 buckets hold more keys than an index may have. Beyond that depth a bucket grows instead of splitting: keys
    // crafted to collide cost time for themselves, not memory for all.
    private const int DepthMax = 24;

    // Shared by all indexes for ranges that never held a key; nothing is added to it.
    private static readonly KeyBucket[] Unused = [new KeyBucket(DirectoryBits)];

    private readonly KeyBucket[][] _directories = new KeyBucket[Directories][];
    private readonly IndexEntries _entries = new();
    private readonly FileUse _files;
    private readonly ulong _hashMask;
    private KeyOrder? _order;
    private long _count;
    private long _liveBytes;
    private long _tableBytes;

    /// <param name="files">Counts the bytes of this index's records by file.</param>
    /// <param name="hashMask">The hash of a key must be its <see cref="StableHash"/> under this mask. Fewer bits make collisions.</param>
    /// <param name="partitions">Q of the ring; 0 for an index that answers no <see cref="Query"/>.</param>
    public KeyIndex(FileUse files, ulong hashMask = ulong.MaxValue, int partitions = 0)
    {
        _order = partitions == 0 ? null : new KeyOrder(_entries, partitions);
        (_files, _hashMask) = (files, hashMask);
        Array.Fill(_directories, Unused);
    }

    /// <summary>
    /// Safe to read from any thread, as are the other counters: each is an aligned number written by one thread.
    /// </summary>
    public long Count => CountInMemory + (Backlog?.Count ?? 0);

    public long CountInMemory => Volatile.Read(ref _count);

    /// <summary>Takes the entries that wait; null keeps them in memory.</summary>
    public BacklogTable? Backlog { get; set; }

    public IndexClock Clock { get; init; } = new();

    /// <summary>Set for objects, of which the dead ones wait. In any other index with a backlog, all entries wait.</summary>
    public KeyCounts? Counts { get; init; }

    public WaitingTimes Waiting { get; } = new();

    /// <summary>The memory of the entries that wait.</summary>
    public long WaitingBytes { get; private set; }

    public long LiveBytes => Volatile.Read(ref _liveBytes);

    /// <summary>The memory of the index: entries, buckets and keys.</summary>
    public long Bytes => _entries.Bytes + Volatile.Read(ref _tableBytes) + (_order?.Bytes ?? 0) + BacklogBytes;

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
        || (Backlog is { Count: > 0 } && NumberOf(key, hash) < 0 && Backlog.Find(key, hash)?.At == at);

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

    /// <inheritdoc cref="IStoreReader.Query"/>
    public IndexPart Query(string bucket, ulong firstHash, IndexQuery query) =>
        new IndexSearch(this, _entries, _order!, firstHash, query).Run(bucket);

    public StoreKey KeyOf(int number) => StoreKey.OfStored(_entries.KeyOf(_entries[number]).ToArray());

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
        _entries[number].Set(EntryTraits.Examined, false);
        _entries.SetState(number, state);
        SetDead(number, isDead: false);
        if (isNew)
            _order?.Add(number, hash);
        else
            _order?.Tally(number, 1);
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
    }

    public void SetLife(int number, RecordLife life)
    {
        ref IndexEntry entry = ref _entries[number];
        SetDead(number, life.IsDead);
        entry.Set(EntryTraits.Replaceable, life.IsReplaceable);
        _entries.SetDue(number, life.DueMillis);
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
            Backlog.Change(key, hash, before, before with { At = to, Bytes = recordBytes });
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

    /// <summary>Moves an entry that waits to the backlog. An object with pages stays, because its removal must free them.</summary>
    public void TrySpill(int number)
    {
        ReadOnlySpan<byte> key = _entries.KeyOf(number);
        if (!Backlog!.Fits(key.Length) || (Counts is not null && StateOf(number) is not { IsKnown: true, PageBytes: 0 }))
            return;
        ulong hash = StoreKey.HashOf(key) & _hashMask;
        Backlog.Change(key, hash, before: null, WaitingOf(number));
        Release(number, hash);
    }

    /// <summary>Adds the keys of the next part of a range; see <see cref="Core.Kernel.StoreScanRequest"/>.</summary>
    /// <param name="cursor">
    /// 0, or the value that the last call returned: the top bits of the first hash not yet returned.
    /// </param>
    /// <returns>The next cursor; −1 at the end of the range.</returns>
    public long Scan(ulong firstHash, ulong lastHash, long cursor, List<StoreKey> found, bool onlyDead = false)
    {
        Invariant.Require(cursor is >= 0 and <= uint.MaxValue, "a scan continues with the cursor of its last response", cursor);
        ulong from = Math.Max(firstHash, (ulong)cursor << 32);
        ulong? next = from > lastHash ? null
            : Scan(from, lastHash, onlyDead ? uint.MaxValue : null, int.MaxValue, (key, _) => found.Add(key));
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

    /// <summary>The first hash after the bucket that holds this one.</summary>
    public static long EndOf(KeyBucket bucket, long top) => (top | ((1L << (32 - bucket.Depth)) - 1)) + 1;

    private bool RemoveFromBacklog(ReadOnlySpan<byte> key, ulong hash)
    {
        if (Backlog?.Find(key, hash) is not { } before)
            return false;
        CountBytes((before.At, before.Bytes), default, 0);
        Counts?.Add(key, TopOf(hash), isDead: true, -1);
        Backlog.Change(key, hash, before, after: null);
        return true;
    }

    private void SetDead(int number, bool isDead)
    {
        ref IndexEntry entry = ref _entries[number];
        if (entry.Has(EntryTraits.Dead) == isDead)
            return;
        entry.Set(EntryTraits.Dead, isDead);
        Counts?.Add(_entries.KeyOf(entry), entry.HashTop, !isDead, -1);
        Counts?.Add(_entries.KeyOf(entry), entry.HashTop, isDead, 1);
        SetWaiting(number, !isDead ? 0 : entry.Has(EntryTraits.Written) ? Clock.Now : IndexClock.Opening);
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
        ReadOnlySpan<byte> lastKey = _entries.LastKey(_entries[number].KeyBytes);
        int last = NumberOf(lastKey, StoreKey.HashOf(lastKey) & _hashMask);
        KeyBucket bucket = BucketOf(TopOf(hash));
        int before = bucket.Bytes;
        bucket.Remove(_entries, number);
        _entries.Remove(number, last);
        NoteTables(bucket.Bytes - before);
        Volatile.Write(ref _count, _count - 1);
    }

    private int Add(ReadOnlySpan<byte> key, ulong hash)
    {
        RemoveFromBacklog(key, hash);
        uint top = TopOf(hash);
        if (_directories[top >> (32 - DirectoryBits)] == Unused)
            _directories[top >> (32 - DirectoryBits)] = [new KeyBucket(DirectoryBits)];
        KeyBucket bucket = BucketOf(top);
        while (bucket.IsFull && bucket.Depth < DepthMax)
        {
            Split(bucket, top);
            bucket = BucketOf(top);
        }

        int number = _entries.Add(key, top);
        int before = bucket.Bytes;
        bucket.Add(_entries, number);
        NoteTables(bucket.Bytes - before);
        Volatile.Write(ref _count, _count + 1);
        Counts?.Add(key, top, isDead: false, 1);
        if (Counts is null && Backlog is not null)
            SetWaiting(number, Clock.Now);
        return number;
    }

    private void Split(KeyBucket bucket, uint top)
    {
        ref KeyBucket[] directory = ref _directories[top >> (32 - DirectoryBits)];
        int length = directory.Length;
        if (length == 1 << (bucket.Depth - DirectoryBits))
            directory = Doubled(directory);
        var halves = new[] { new KeyBucket(bucket.Depth + 1), new KeyBucket(bucket.Depth + 1) };
        for (int slot = 0; slot < bucket.SlotCount; slot++)
        {
            if (bucket.NumberAt(slot) is >= 0 and var number)
                halves[(_entries[number].HashTop >> (31 - bucket.Depth)) & 1].Add(_entries, number);
        }

        int places = directory.Length >> (bucket.Depth - DirectoryBits);
        int first = PlaceIn(directory, top) & -places;
        directory.AsSpan(first, places / 2).Fill(halves[0]);
        directory.AsSpan(first + (places / 2), places / 2).Fill(halves[1]);
        NoteTables(halves[0].Bytes + halves[1].Bytes - bucket.Bytes + ((directory.Length - length) * sizeof(long)));
    }

    private static KeyBucket[] Doubled(KeyBucket[] directory)
    {
        var doubled = new KeyBucket[2 * directory.Length];
        for (int i = 0; i < doubled.Length; i++)
            doubled[i] = directory[i / 2];
        return doubled;
    }

    public KeyBucket BucketOf(uint top)
    {
        KeyBucket[] directory = _directories[top >> (32 - DirectoryBits)];
        return directory[PlaceIn(directory, top)];
    }

    // The bits below those that chose the directory, scaled to the directory's length.
    private static int PlaceIn(KeyBucket[] directory, uint top) => (int)(((ulong)(top << DirectoryBits) * (uint)directory.Length) >> 32);

    private static uint TopOf(ulong hash) => (uint)(hash >> 32);

    private void CountBytes((LogPosition At, int Bytes) before, LogPosition at, int recordBytes)
    {
        Volatile.Write(ref _liveBytes, _liveBytes + recordBytes - before.Bytes);
        uint earlier = before.At.Segment;
        if (earlier != at.Segment)
            _files.Add(earlier, -before.Bytes);
        _files.Add(at.Segment, earlier == at.Segment ? recordBytes - before.Bytes : recordBytes);
    }

    private void NoteTables(int bytes)
    {
        if (bytes != 0)
            Volatile.Write(ref _tableBytes, _tableBytes + bytes);
    }
}
