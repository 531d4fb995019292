using AkkaKv.Core.Kernel;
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
/// </remarks>
internal sealed class KeyIndex
{
    private const int Directories = 256;
    private const int DirectoryBits = 8;

    // 2^24 buckets hold more keys than an index may have. Beyond that depth a bucket grows instead of splitting: keys
    // crafted to collide cost time for themselves, not memory for all.
    private const int DepthMax = 24;

    // One part of a scan takes tens of microseconds, and its response is tens of kilobytes.
    private const int ScanKeys = 1024;
    private const int ScanKeyBytes = 128;

    // The replica holds the objects of all due keys of a batch at once.
    private const int DueKeysMax = 64;
    private const int DueBytesMax = 128 << 10;

    // Shared by all indexes for ranges that never held a key; nothing is added to it.
    private static readonly KeyBucket[] Unused = [new KeyBucket(DirectoryBits)];

    private readonly KeyBucket[][] _directories = new KeyBucket[Directories][];
    private readonly IndexEntries _entries = new();
    private readonly FileUse _files;
    private readonly ulong _hashMask;
    private KeyOrder? _order;
    private long _count;
    private long _deadBytes;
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
    public long Count => Volatile.Read(ref _count);

    public long LiveBytes => Volatile.Read(ref _liveBytes);

    /// <summary>The memory of the index: entries, buckets and keys.</summary>
    public long Bytes => _entries.Bytes + Volatile.Read(ref _tableBytes) + (_order?.Bytes ?? 0);

    /// <summary>The part of <see cref="Bytes"/> that dead keys and free entries take.</summary>
    public long IdleBytes => _deadBytes + ((_entries.Count - _count) * IndexEntries.EntryBytes);

    /// <returns>The number of the key's entry, which it keeps until it is removed; −1 when it is not in the index.</returns>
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

    /// <summary>True when a record is the newest of its key. A position names one record, so no key is compared.</summary>
    public bool RefersTo(LogPosition at, ulong hash) => BucketOf(TopOf(hash)).RefersTo(_entries, TopOf(hash), at.Packed);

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

    public bool TryFind(ReadOnlySpan<byte> key, ulong hash, out LogPosition at, out int recordBytes)
    {
        int number = NumberOf(key, hash);
        if (number < 0)
        {
            (at, recordBytes) = (default, 0);
            return false;
        }

        ref IndexEntry entry = ref _entries[number];
        (at, recordBytes) = (LogPosition.Unpack(entry.Place), entry.RecordBytes);
        return true;
    }

    /// <summary>Points a key at its newest record and drops the older position.</summary>
    /// <returns>The number of its entry.</returns>
    public int Put(ReadOnlySpan<byte> key, ulong hash, LogPosition at, int recordBytes, in IndexState state = default)
    {
        int number = NumberOf(key, hash);
        bool isNew = number < 0;
        if (isNew)
            number = Add(key, TopOf(hash));
        else
            _order?.Tally(number, -1);
        ref IndexEntry entry = ref _entries[number];
        CountBytes(entry, at, recordBytes);
        entry.Place = at.Packed;
        entry.RecordBytes = recordBytes;
        _entries.SetState(number, state);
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
        if (entry.Has(EntryTraits.Dead) != life.IsDead)
            _deadBytes += (life.IsDead ? 1 : -1) * (entry.KeyBytes + IndexEntries.EntryBytes + (2 * sizeof(int)));
        entry.Set(EntryTraits.Dead, life.IsDead);
        entry.Set(EntryTraits.Replaceable, life.IsReplaceable);
        _entries.SetDue(number, life.DueMillis);
        if (life.DueMillis == 0)
            return;
        KeyBucket bucket = BucketOf(entry.HashTop);
        bucket.DueMin = Math.Min(bucket.DueMin, _entries.DueOf(number));
    }

    /// <summary>Adds some due keys; see <see cref="StoreDueRequest"/>. It visits only buckets that have one.</summary>
    /// <returns>The bytes of their records.</returns>
    public long TakeDue(StoreDueRequest request, List<StoreKey> found)
    {
        (uint first, uint last, long bytes) = (TopOf(request.FirstHash), TopOf(request.LastHash), 0);
        long now = Math.Clamp(request.NowMillis / 1000, 0, uint.MaxValue - 1);
        for (long next = first; next <= last; next = EndOf(BucketOf((uint)next), next))
        {
            KeyBucket bucket = BucketOf((uint)next);
            if (bucket.Count == 0 || bucket.DueMin > now)
                continue;
            uint dueMin = uint.MaxValue;
            for (int slot = 0; slot < bucket.SlotCount; slot++)
            {
                int number = bucket.NumberAt(slot);
                if (number < 0)
                    continue;
                if (_entries.DueOf(number) > now || _entries[number].HashTop < first || _entries[number].HashTop > last)
                {
                    dueMin = Math.Min(dueMin, _entries.DueOf(number));
                    continue;
                }

                _entries.SetDue(number, 0);
                found.Add(KeyOf(number));
                if ((bytes += _entries[number].RecordBytes) >= DueBytesMax || found.Count == DueKeysMax)
                    return bytes;
            }

            bucket.DueMin = dueMin;
        }

        return bytes;
    }

    /// <summary>Points a key at the copy of its record, unless the key was written or removed since.</summary>
    /// <param name="fromFiles">The files that the copy replaces.</param>
    /// <param name="recordBytes">The length of the copy, which is longer if it was encrypted.</param>
    public void Move(ReadOnlySpan<byte> key, ulong hash, IReadOnlySet<uint> fromFiles, LogPosition to, int recordBytes)
    {
        if (NumberOf(key, hash) is >= 0 and var number && fromFiles.Contains(RecordOf(number).At.Segment))
            Put(key, hash, to, recordBytes, StateOf(number));
    }

    /// <returns>False when the key is not in the index.</returns>
    public bool Remove(ReadOnlySpan<byte> key, ulong hash)
    {
        uint top = TopOf(hash);
        KeyBucket bucket = BucketOf(top);
        int number = bucket.Find(_entries, key, top);
        if (number < 0)
            return false;
        CountBytes(_entries[number], default, 0);
        SetLife(number, default);
        _order?.Remove(number, hash);
        ReadOnlySpan<byte> lastKey = _entries.LastKey(key.Length);
        int last = NumberOf(lastKey, StoreKey.HashOf(lastKey) & _hashMask);
        int before = bucket.Bytes;
        bucket.Remove(_entries, number);
        _entries.Remove(number, last);
        NoteTables(bucket.Bytes - before);
        Volatile.Write(ref _count, _count - 1);
        return true;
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
        if (from > lastHash)
            return -1;
        long next = TopOf(from);
        for (int examined = 0; examined < ScanKeys;)
        {
            KeyBucket bucket = BucketOf((uint)next);
            examined += 1 + Math.Max(bucket.Count, Tell(bucket, from, lastHash, onlyDead, found) / ScanKeyBytes);
            next = EndOf(bucket, next);
            if (next > TopOf(lastHash))
                return -1;
        }

        return next;
    }

    /// <summary>Visits the keys and positions of some entries. A key keeps the number of its entry until it is removed.</summary>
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

    /// <returns>The bytes of the keys that it has copied.</returns>
    private int Tell(KeyBucket bucket, ulong from, ulong lastHash, bool onlyDead, List<StoreKey> found)
    {
        int bytes = 0;
        for (int slot = 0; slot < bucket.SlotCount; slot++)
        {
            if (bucket.NumberAt(slot) is not (>= 0 and var number))
                continue;
            ref IndexEntry entry = ref _entries[number];
            if (entry.HashTop < TopOf(from) || entry.HashTop > TopOf(lastHash) || (onlyDead && !entry.Has(EntryTraits.Dead)))
                continue;
            StoreKey key = KeyOf(number);
            bytes += entry.KeyBytes;
            if (key.Hash >= from && key.Hash <= lastHash)
                found.Add(key);
        }

        return bytes;
    }

    private int Add(ReadOnlySpan<byte> key, uint top)
    {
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

    private void CountBytes(in IndexEntry before, LogPosition at, int recordBytes)
    {
        Volatile.Write(ref _liveBytes, _liveBytes + recordBytes - before.RecordBytes);
        uint earlier = LogPosition.Unpack(before.Place).Segment;
        if (earlier != at.Segment)
            _files.Add(earlier, -before.RecordBytes);
        _files.Add(at.Segment, earlier == at.Segment ? recordBytes - before.RecordBytes : recordBytes);
    }

    private void NoteTables(int bytes)
    {
        if (bytes != 0)
            Volatile.Write(ref _tableBytes, _tableBytes + bytes);
    }
}
