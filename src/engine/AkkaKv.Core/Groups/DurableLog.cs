using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Groups;

/// <summary>One member's log in the store: a record for each entry, and a <see cref="HeadRecord"/>.</summary>
/// <remarks>
/// A crash keeps a prefix of the writes, so these rules hold after each single one:
/// 1. The entries after the applied mark have no gaps. So dropped entries are removed from the last one down.
/// 2. No dropped entry follows a new one. So they are removed before the write that drops them.
/// 3. The mark follows the keys that it covers.
/// 4. An applied entry is removed only after a head that has given it up.
/// </remarks>
internal sealed class DurableLog
{
    // The head is written after so many applied entries or bytes. A restart applies at most these again.
    private const int UnmarkedEntriesMax = 64;
    private const long UnmarkedBytesMax = 1 << 20;

    // About the header and the key of a record, and its place in the store's index. So the budget bounds the memory too.
    private const int RecordOverheadBytes = 128;

    // The removals and the reads that wait for the store at once. New entries wait behind no more.
    private const int RemovalsMax = 256;
    private const int ReadsMax = 1024;

    private readonly WriteSequence _writes;
    private readonly RecordReads _reads;

    // The member's writes that have not reached a stage, each with the number of its last record.
    private readonly Queue<(ulong Ticket, ulong Number)> _unwritten = new();
    private readonly Queue<(ulong Ticket, ulong Number)> _unsynced = new();

    // The heads that are not written, each with the number of its record.
    private readonly Queue<(long Mark, ulong Number)> _marks = new();
    private readonly Queue<(ReadEntries Request, EntriesRead? Read)> _finishedReads = new();

    // The indexes of the records that a head has given up, and whose removal has not begun.
    private Queue<long> _garbage;

    // The kept entries and the tail. The term of an entry that was applied before the opening is 0, and its size is an average.
    private EntryTable _entries;

    // As of the newest write. The stored head lags in its mark, by _unmarked.
    private HeadRecord _head;
    private (int Entries, long Bytes) _unmarked;

    // No member needs the entries up to this index. The next head gives up the applied ones among them.
    private long _released;

    // The number of the newest removal of garbage.
    private ulong _lastRemoval;

    // The last index that a purge has given up, and the number of the newest removal up to it.
    private (long Index, ulong Removal) _purged;
    private (ulong Written, ulong Synced) _stored;

    public DurableLog(LoadedLog loaded, long keptBytesMax, WriteSequence writes, RecordReads reads)
    {
        (Name, _head, KeptBytesMax, _writes, _reads) = (loaded.Name, loaded.Head, keptBytesMax, writes, reads);
        (_entries, Marked) = (new EntryTable(_head.KeptAfter), Applied);
        long kept = Applied - _head.KeptAfter;
        for (long left = kept, bytes = _head.KeptBytes; left > 0; bytes -= bytes / left, left--)
            _entries.Add(term: 0, bytes / left);
        foreach (LogEntry entry in loaded.Tail)
            _entries.Add(entry.Id.Term, BytesOf(entry));
        _garbage = new Queue<long>(loaded.Indexes.Where(index => index <= _head.KeptAfter || _head.IsRemoved));

        // Without this head, a crash during the removals would leave a short log that looks whole.
        if (loaded.IsDamaged)
            WriteHead(SyncNeed.Now);
        foreach (long index in loaded.Indexes.Where(index => index > _entries.Last && !_head.IsRemoved).Reverse())
            RemoveRecord(index);
    }

    public LogName Name { get; }

    /// <summary>The budget for applied entries, which stay for lagging members. Each head enforces it.</summary>
    public long KeptBytesMax { get; set; }

    /// <summary>The members that are catching up need the entries after this index, or they would copy another snapshot.</summary>
    public long NeededAfter { get; set; } = long.MaxValue;

    /// <summary>The applied entries that are still stored.</summary>
    public long KeptBytes => _head.KeptBytes;

    /// <summary>The log takes no further effect, and its records are being removed.</summary>
    public bool IsRemoved => _head.IsRemoved;

    /// <summary>True while the removal of an entry that the log has given up is not synced.</summary>
    public bool HasGarbage => _garbage.Count > 0 || _writes.Synced < _lastRemoval;

    /// <summary>As <see cref="HasGarbage"/>, but only for the entries of the last purge. So it also ends under load.</summary>
    public bool IsPurging => (_garbage.TryPeek(out long index) && index <= _purged.Index) || _writes.Synced < _purged.Removal;

    /// <summary>The applied mark of the newest written head, as of the last <see cref="TakeProgress"/>.</summary>
    public long Marked { get; private set; }

    /// <summary>A new head would raise the mark, or give up entries.</summary>
    public bool IsMarkDue => !IsRemoved && (_unmarked.Entries > 0 || _entries.After < Math.Min(_released, Applied));

    /// <summary>A write or a read has ended since the last <see cref="Report"/>.</summary>
    public bool HasNews => _finishedReads.Count > 0
        || (_unwritten.TryPeek(out (ulong Ticket, ulong Number) write) && write.Number <= _writes.Written)
        || (_unsynced.TryPeek(out write) && write.Number <= _writes.Synced)
        || (_marks.TryPeek(out (long Mark, ulong Number) head) && head.Number <= _writes.Written);

    private long Applied => _head.Applied.Last.Index;

    /// <summary>Begins a <see cref="StoreWrite"/>.</summary>
    public void Write(StoreWrite write)
    {
        Invariant.Require(!IsRemoved, "a removed log takes no write", Name);
        switch (write)
        {
            case SaveState save:
                _head = _head with { State = save.State };
                WriteHead(SyncNeed.Now);
                break;
            case SaveEntries save:
                Append(save.Entries, save.NeedsSync ? SyncNeed.Now : SyncNeed.Default);
                break;
            case ResetLog reset:
                Reset(reset.Prefix);
                break;
            default:
                throw new InvariantException($"a log does not store {write.GetType().Name}");
        }

        _unwritten.Enqueue((write.Ticket, _writes.Last));
        _unsynced.Enqueue((write.Ticket, _writes.Last));
    }

    /// <summary>Carries out a <see cref="MarkApplied"/>. The store has written all keys of the entry.</summary>
    public void OnApplied(LogEntry entry)
    {
        Invariant.Require(!IsRemoved, "a removed log applies nothing", Name);
        Invariant.Require(entry.Id.Index == Applied + 1, "entries are applied in their order", entry.Id);
        (ulong term, long bytes) = _entries[entry.Id.Index];
        Invariant.Require(term == entry.Id.Term, "the applied entry is the stored one", entry.Id);
        _head = _head with { Applied = _head.Applied.With(entry), KeptBytes = _head.KeptBytes + bytes };
        _unmarked = (_unmarked.Entries + 1, _unmarked.Bytes + bytes);

        // The start of a successor relies on the seal, so the mark precedes it.
        if (entry.Kind == EntryKind.Seal || _unmarked.Entries >= UnmarkedEntriesMax || _unmarked.Bytes >= UnmarkedBytesMax)
            WriteHead(SyncNeed.Later);
    }

    /// <summary>Begins a <see cref="ReadEntries"/>. All its records are requested at once.</summary>
    public void Read(ReadEntries request)
    {
        int count = 0;
        long countMax = request.After < _entries.After || IsRemoved ? 0 : Math.Min(Applied - request.After, ReadsMax);
        for (long bytes = 0; count < countMax && bytes < request.BytesMax; count++)
            bytes += _entries[request.After + count + 1].Bytes - RecordOverheadBytes;
        if (count == 0)
            _finishedReads.Enqueue((request, null));
        (var found, int awaited) = (new StoredEntry?[count], count);
        foreach (int at in Enumerable.Range(0, count))
        {
            _reads.Begin(Name.KeyOf(request.After + at + 1), record =>
            {
                found[at] = LogCodec.DecodeEntry(record);
                if (--awaited == 0)
                    _finishedReads.Enqueue((request, Join(request, found)));
            });
        }
    }

    /// <summary>Passes the finished writes and reads to the member, within its pass.</summary>
    public void Report(RaftMember member)
    {
        (ulong written, ulong synced) = TakeProgress();
        member.OnStored(written, synced);
        while (TakeRead() is var (request, read))
            member.OnEntriesRead(request, read);
    }

    /// <returns>The tickets up to which the member's writes are written and synced.</returns>
    public (ulong Written, ulong Synced) TakeProgress()
    {
        while (_unwritten.TryPeek(out (ulong Ticket, ulong Number) write) && write.Number <= _writes.Written)
            _stored.Written = _unwritten.Dequeue().Ticket;
        while (_unsynced.TryPeek(out (ulong Ticket, ulong Number) write) && write.Number <= _writes.Synced)
            _stored.Synced = _unsynced.Dequeue().Ticket;
        while (_marks.TryPeek(out (long Mark, ulong Number) head) && head.Number <= _writes.Written)
            Marked = _marks.Dequeue().Mark;
        return _stored;
    }

    /// <returns>Null when no further read has ended.</returns>
    public (ReadEntries Request, EntriesRead? Read)? TakeRead() => _finishedReads.Count > 0 ? _finishedReads.Dequeue() : null;

    /// <summary>All members have the entries up to an index. They are removed with the next mark, so the call costs no write.</summary>
    public void Release(long index) => _released = Math.Max(_released, index);

    /// <summary>Releases the applied entries, because the store is short of space. Unless it is full, the needed ones stay.</summary>
    public void GiveWay(bool isFull) => Release(isFull ? Applied : Math.Min(Applied, NeededAfter));

    /// <summary>Stores the mark if that is due.</summary>
    public void Mark()
    {
        if (IsMarkDue)
            WriteHead(SyncNeed.Later);
    }

    /// <summary>Stores the mark, and removes all applied entries. The store's purge may begin when <see cref="IsPurging"/> ends.</summary>
    public void Purge()
    {
        Release(Applied);
        Mark();
        _purged = (_entries.After, _lastRemoval);
    }

    /// <summary>Removes the whole log, also across a restart. That forgets its term, so no member may have its name again.</summary>
    public void Remove()
    {
        if (IsRemoved)
            return;
        GiveUp(_entries.Last);
        _head = _head with { IsRemoved = true, KeptAfter = Applied, KeptBytes = 0 };
        WriteRecord(LogName.HeadIndex, LogCodec.Encode(_head), SyncNeed.Later);
    }

    /// <summary>Replaces a damaged record. An entry of the tail must stay until it is applied, and the store repeats its notice.</summary>
    public void OnDamaged(long index)
    {
        if (IsRemoved || index > Applied)
            return;
        Release(index);
        WriteHead(SyncNeed.Later);
    }

    /// <summary>Begins the next removals, once the last ones are written.</summary>
    /// <returns>True when it has begun the removal of the head, which is the last write of a removed log.</returns>
    public bool CollectGarbage()
    {
        if (_writes.Written < _lastRemoval)
            return false;
        for (int count = 0; count < RemovalsMax && _garbage.TryDequeue(out long index); count++)
        {
            _lastRemoval = RemoveRecord(index);
            _purged.Removal = index <= _purged.Index ? _lastRemoval : _purged.Removal;
        }

        if (!IsRemoved || _garbage.Count > 0)
            return false;
        _lastRemoval = RemoveRecord(LogName.HeadIndex);
        return true;
    }

    private static long BytesOf(LogEntry entry) => entry.Bytes + RecordOverheadBytes;

    // A removal or damage may have taken any entry meanwhile, and the sizes from before the opening are only estimates.
    private static EntriesRead? Join(ReadEntries request, StoredEntry?[] found)
    {
        if (found[0] is not { Previous: var first } || first.Index != request.After)
            return null;
        (List<LogEntry> entries, EntryId previous, long bytes) = ([], first, 0);
        foreach (StoredEntry? stored in found)
        {
            if (stored is null || stored.Previous != previous || bytes >= request.BytesMax)
                break;
            entries.Add(stored.Entry);
            (previous, bytes) = (stored.Entry.Id, bytes + stored.Entry.Bytes);
        }

        return new EntriesRead(first, [.. entries]);
    }

    private void Append(LogEntry[] entries, SyncNeed sync)
    {
        long after = entries[0].Id.Index - 1;
        Invariant.Require(after >= Applied, "an applied entry is never dropped", entries[0].Id);
        DropAfter(after);
        ulong previousTerm = after == Applied ? _head.Applied.Last.Term : _entries[after].Term;
        foreach (LogEntry entry in entries)
        {
            Invariant.Require(entry.Id.Index == _entries.Last + 1, "a log has no gaps", entry.Id);
            WriteRecord(entry.Id.Index, LogCodec.Encode(entry, previousTerm), sync);
            _entries.Add(previousTerm = entry.Id.Term, BytesOf(entry));
        }
    }

    // Entries after the prefix contradict it, so they may go first. Earlier ones may be committed, and must stay until the head is stored.
    private void Reset(LogPrefix prefix)
    {
        long last = prefix.Last.Index;
        DropAfter(last);
        foreach (long index in _garbage.Where(index => index > last))
            RemoveRecord(index);
        _garbage = new Queue<long>(_garbage.Where(index => index <= last));
        GiveUp(_entries.Last);
        (_entries, _released) = (new EntryTable(last), 0);
        _head = _head with { Applied = prefix, KeptBytes = 0 };
        WriteHead(SyncNeed.Now);
    }

    private void DropAfter(long index)
    {
        for (; _entries.Last > Math.Max(index, _entries.After); _entries.RemoveLast())
            RemoveRecord(_entries.Last);
    }

    private void GiveUp(long lastIndex)
    {
        for (; _entries.After < lastIndex; _entries.RemoveFirst())
            _garbage.Enqueue(_entries.After + 1);
    }

    private void WriteHead(SyncNeed sync)
    {
        (long after, long bytes) = (_entries.After, _head.KeptBytes);
        while (after < Applied && (after < _released || bytes > KeptBytesMax))
            bytes -= _entries[++after].Bytes;
        GiveUp(after);
        (_head, _unmarked) = (_head with { KeptAfter = after, KeptBytes = bytes }, default);
        WriteRecord(LogName.HeadIndex, LogCodec.Encode(_head), sync);
        _marks.Enqueue((Applied, _writes.Last));
    }

    private void WriteRecord(long index, ReadOnlyMemory<byte> record, SyncNeed sync) =>
        _writes.Add(new StoreWriteRequest(Name.KeyOf(index), record, Ticket: 0, ReplyTo: default, StoreSpace.Entries) { Sync = sync });

    private ulong RemoveRecord(long index) => _writes.Remove(Name.KeyOf(index), StoreSpace.Entries);
}
