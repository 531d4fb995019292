using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Backlog;

/// <summary>The part of an index that is on the disk, in the order of the hashes. Used by one thread. See ADR 118.</summary>
/// <remarks>
/// It is a log-structured merge tree (O'Neil et al. 1996), because a table that is changed in place would write a block for each key. An
/// opening builds it from the log, so it needs no sync and no recovery.
/// Invariants: the first entry of a key, from the buffer down through the levels, is its state. A merge frees its chunks only after it
/// has written all new ones, so one that fails changes nothing.
/// </remarks>
internal sealed class BacklogTable(BacklogFile file, BacklogOptions options)
{
    // A write or a removal looks its key up several times: before it is staged, and when it is durable.
    private const int RecentKeys = 1024;

    // Longer entries fill the buffer sooner, and are not among the recent ones.
    private const int UsualEntryBytesMax = 512;

    private readonly BacklogBuffer _buffer = new();
    private readonly List<BacklogLevel> _levels = [];

    // The last results of lookups in the file; a removal for an absent key. Null while the file has no entry.
    private BacklogEntry?[]? _recent;
    private long _count;
    private long _recordBytes;

    // The objects that may be dead only because their values have expired, and a time by which all of these have.
    private long _expiredValues;
    private long _lastExpiryMillis;
    private long _passedMillisMax;

    public BacklogFile File => file;

    /// <summary>Safe to read from any thread, as are <see cref="DiskBytes"/> and <see cref="Fault"/>.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>The size of the file and of the records that it refers to.</summary>
    public long DiskBytes => file.Length + RecordBytes;

    public long RecordBytes => Volatile.Read(ref _recordBytes);

    public long MemoryBytes => _buffer.Bytes + file.MemoryBytes;

    /// <summary>Why the last write of the file has failed. Changes then stay in the buffer, until <see cref="Retry"/> succeeds.</summary>
    public string? Fault { get; private set; }

    // The chunks that one merge rewrites.
    private int MergedChunksMax => 2 * options.Fanout;

    private bool IsBufferFull => _buffer.Count >= options.BufferKeys || _buffer.Bytes >= (long)options.BufferKeys * UsualEntryBytesMax;

    public bool Fits(int keyBytes) => BacklogFile.BlockHeaderBytes + BacklogEntry.HeaderBytes + keyBytes <= options.ChunkBytes;

    /// <inheritdoc cref="BacklogFile.NotePassed"/>
    public void NotePassed(long millis)
    {
        _passedMillisMax = Math.Max(_passedMillisMax, millis);
        file.NotePassed(millis);
    }

    /// <summary>Takes the state of an object that is being added. The index knows the last expiry only of a plain value.</summary>
    public void NoteExpiry(in IndexState state)
    {
        if (ValuesIn(state.Presence) > 0)
            _lastExpiryMillis = Math.Max(_lastExpiryMillis, state.Presence == Presence.Plain ? state.ExpiresAtMillis : _passedMillisMax);
    }

    /// <summary>False when a reader with this time finds a value in no entry.</summary>
    public bool MayHaveValueAt(long millis) => millis < _lastExpiryMillis;

    public WaitingRecord? Find(ReadOnlySpan<byte> key, ulong hash) =>
        _count > 0 && (_buffer.Find(key, hash) ?? FindInFile(key, hash)) is { IsRemoval: false } entry ? entry.Record : null;

    /// <param name="before">What <see cref="Find"/> returns; null adds the key.</param>
    /// <param name="after">Null removes the key.</param>
    public void Change(ReadOnlySpan<byte> key, ulong hash, WaitingRecord? before, WaitingRecord? after)
    {
        _buffer.Put(BacklogEntry.Of(key, hash, after ?? default) with { Shadows = before is not null });
        Volatile.Write(ref _count, _count + (after is null ? 0 : 1) - (before is null ? 0 : 1));
        Volatile.Write(ref _recordBytes, _recordBytes + (after?.Bytes ?? 0) - (before?.Bytes ?? 0));
        _expiredValues += ValuesIn(after?.Presence) - ValuesIn(before?.Presence);
        _lastExpiryMillis = _expiredValues == 0 ? 0 : _lastExpiryMillis;
        if (_count == 0)
            Clear();
        else if (IsBufferFull && Fault is null)
            Guard(Flush);
    }

    /// <summary>The entries of a range. Each is valid until the next one is taken, and the table must not change meanwhile.</summary>
    public IEnumerable<BacklogEntry> Scan(ulong firstHash, ulong lastHash) => _levels.Aggregate(
        (IEnumerable<BacklogEntry>)_buffer.Sorted(firstHash, lastHash),
        (newer, level) => BacklogEntry.Merge(newer, file.Read(level.Overlapping(firstHash, lastHash), firstHash, lastHash)));

    /// <summary>Does about a millisecond of the merges that are due, so that the next flush need not.</summary>
    public void Step()
    {
        if (Fault is null && file.Length > 0)
            Guard(MergeAndTrim);
    }

    public void Retry()
    {
        Fault = null;
        if (IsBufferFull)
            Guard(Flush);
    }

    /// <summary>Removes the entries that are replaced by now from the file, in short steps. The table may change between them.</summary>
    /// <remarks>An entry goes when the one that shadows it reaches its level. Its bytes stay in a free slot until that is wiped.</remarks>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public IEnumerable<bool> Purge()
    {
        if (_levels.Count > 0 && _buffer.Count > 0)
            Flush();
        foreach (BacklogLevel level in _levels.ToArray())
        {
            for (ulong from = 0; _levels.IndexOf(level) is >= 0 and var upper && upper < _levels.Count - 1;)
            {
                if (level.Seek(from) == level.Count)
                    break;
                level.Cursor = from;
                MoveDown(upper);
                from = level.Cursor;
                yield return true;
                if (from == 0)
                    break;
            }
        }

        for (int slot = 0; slot < file.Slots; slot++)
        {
            file.Wipe(slot, _levels.Select(level => level.PlaceOf(slot) is >= 0 and var place ? level[place] : (BacklogChunk?)null)
                .FirstOrDefault(static chunk => chunk is not null));
            yield return true;
        }
    }

    private static int ValuesIn(Presence? presence) => presence is Presence.Plain or Presence.Structured or Presence.Unsure ? 1 : 0;

    private BacklogEntry? FindInFile(ReadOnlySpan<byte> key, ulong hash)
    {
        if (_recent is null)
            return null;
        ref BacklogEntry? recent = ref _recent[hash % RecentKeys];
        if (recent is { } known && known.Hash == hash && key.SequenceEqual(known.Key))
            return known;
        BacklogEntry? found = null;
        for (int level = 0; level < _levels.Count && found is null; level++)
            found = _levels[level].Find(key, hash);
        var copy = BacklogEntry.Of(key, hash, found?.Record ?? default);
        recent = copy.Bytes <= UsualEntryBytesMax ? copy : recent;
        return copy;
    }

    private void Guard(Action write)
    {
        try
        {
            write();
        }
        catch (IOException failure)
        {
            Fault = failure.Message;
        }
    }

    private void Clear()
    {
        _levels.ForEach(static level => level.Replace(0, level.Count, []));
        _levels.Clear();
        _buffer.Clear(capacityMax: 0);
        _recent = null;
    }

    private void Flush()
    {
        for (int left = 8 * MergedChunksMax; left > 0 && OverfullLevel() is { } upper; left--)
            MoveDown(upper);
        _levels.RemoveAll(static level => level.Count == 0);
        if (_levels.Count == 0 || (_levels[0].Count >= MergedChunksMax && OverfullLevel() is null))
            _levels.Insert(0, new BacklogLevel(file, options));
        MergeInto(_levels[0], _buffer.Sorted(0, ulong.MaxValue), 0, ulong.MaxValue);
        _buffer.Clear(capacityMax: 4 * options.BufferKeys);
        Array.Clear(_recent ??= new BacklogEntry?[RecentKeys]);
    }

    private void MergeAndTrim()
    {
        if (OverfullLevel() is { } upper)
            MoveDown(upper);
        else if (file.BlockingSlot is { } slot)
            Relocate(slot);
        file.Trim();
    }

    private void Relocate(int slot)
    {
        foreach (BacklogLevel level in _levels)
        {
            if (level.PlaceOf(slot) is >= 0 and var place)
                level.Replace(place, 1, Write(file.Read([level[place]]), level));
        }
    }

    // Each level is measured against the next one, so removals reach the lowest level also while the table shrinks.
    private int? OverfullLevel()
    {
        for (int upper = 0; upper < _levels.Count - 1; upper++)
        {
            if (_levels[upper].Count * options.Fanout > _levels[upper + 1].Count)
                return upper;
        }

        return null;
    }

    // A chunk with a wide range moves in parts.
    private void MoveDown(int level)
    {
        (BacklogLevel upper, BacklogLevel lower) = (_levels[level], _levels[level + 1]);
        int place = upper.Seek(upper.Cursor) % upper.Count;
        BacklogChunk chunk = upper[place];
        int farthest = lower.Seek(chunk.FirstHash) + MergedChunksMax - 1;
        ulong last = farthest < lower.Count ? Math.Min(chunk.LastHash, lower[farthest].LastHash) : chunk.LastHash;
        List<BacklogChunk> rest = last == chunk.LastHash ? [] : Write(file.Read([chunk], last + 1), upper);
        try
        {
            MergeInto(lower, file.Read([chunk], 0, last), chunk.FirstHash, last);
        }
        catch (IOException)
        {
            rest.ForEach(file.Free);
            throw;
        }

        upper.Replace(place, 1, rest);
        upper.Cursor = unchecked(last + 1);
    }

    private void MergeInto(BacklogLevel level, IEnumerable<BacklogEntry> newer, ulong firstHash, ulong lastHash)
    {
        // The chunk before them joins in, because the last one of a merge is seldom full.
        int first = level.Seek(firstHash);
        BacklogChunk[] older = [.. level.Overlapping(firstHash, lastHash)];
        older = first > 0 && level[first - 1].Blocks < options.ChunkBlocks ? [level[--first], .. older] : older;
        level.Replace(first, older.Length, Write(BacklogEntry.Merge(newer, file.Read(older)), level));
    }

    private List<BacklogChunk> Write(IEnumerable<BacklogEntry> entries, BacklogLevel level)
    {
        List<BacklogChunk> chunks = [];
        try
        {
            file.Write(entries, isLowest: level == _levels[^1], chunks);
            return chunks;
        }
        catch (IOException)
        {
            chunks.ForEach(file.Free);
            throw;
        }
    }
}
