using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Raft;

/// <summary>The end of one member's log, which it has in memory, and how far the disk and the state have followed.</summary>
/// <remarks>
/// Invariants, as indexes: <c>Base ≤ Applied ≤ Commit ≤ Last</c> and <c>Synced ≤ Written ≤ Last</c>. The terms of the entries never
/// fall. An entry up to <see cref="Commit"/> never changes, and only no-ops follow a seal.
/// </remarks>
internal sealed class RaftLog
{
    private readonly RaftOutput _output;

    // Those after the base, without gaps.
    private readonly List<LogEntry> _entries = [];
    private readonly StoreProgress _written;
    private readonly StoreProgress _synced;

    // Of the entries from the base to the applied one.
    private long _cachedBytes;

    // The index of a seal that is not applied yet; 0 for none.
    private long _openSeal;

    public RaftLog(StoredLog stored, RaftOutput output)
    {
        (_output, Base, Applied, Commit) = (output, stored.Applied.Last, stored.Applied, stored.Applied.Last.Index);
        foreach (LogEntry entry in stored.Tail)
            Add(entry);
        (_written, _synced) = (new StoreProgress(Last.Index), new StoreProgress(Last.Index));
    }

    /// <summary>The entry before the first one in memory.</summary>
    public EntryId Base { get; private set; }

    public LogPrefix Applied { get; private set; }

    /// <summary>Every later leader has the entries up to this index.</summary>
    public long Commit { get; private set; }

    public EntryId Last => _entries is [.., var last] ? last.Id : Base;

    /// <summary>The entries up to this index survive the end of the process.</summary>
    public long Written => _written.Index;

    /// <summary>The entries up to this index survive a power cut.</summary>
    public long Synced => _synced.Index;

    /// <summary>The host may apply the entries up to this index: they are committed, and precede their keys in the store.</summary>
    public long Applicable => WithoutOpenParts(Math.Min(Commit, Written));

    /// <summary>Entries will be applied without any further one.</summary>
    public bool HasUnapplied => WithoutOpenParts(Commit) > Applied.Last.Index;

    /// <summary>False until the member has the state from which the log begins.</summary>
    public bool HasStart => Last.Index >= EntryId.StartIndex;

    /// <summary>The log has a seal, which need not be committed.</summary>
    public bool HasSeal => _openSeal != 0 || Applied.SealTerm != 0;

    /// <summary>The entries after the applied one. A leader's newest state is its applied state with these.</summary>
    public IEnumerable<LogEntry> Tail => _entries.Skip(CountUpTo(Applied.Last.Index));

    public long TailBytes { get; private set; }

    /// <summary>How often the log has begun again. An index from before the last time may name another entry.</summary>
    public int Resets { get; private set; }

    /// <param name="index">At least that of the applied entry.</param>
    public bool HasSealUpTo(long index) => Applied.SealTerm != 0 || (_openSeal != 0 && _openSeal <= index);

    /// <returns>Null before the base and after the last entry.</returns>
    public EntryId? IdAt(long index) => index == Base.Index ? Base : index > Base.Index && index <= Last.Index ? At(index).Id : null;

    public bool Contains(EntryId id) => IdAt(id.Index) == id;

    /// <summary>An entry after the base. All entries after the applied one are in memory.</summary>
    public LogEntry At(long index) => _entries[CountUpTo(index) - 1];

    /// <summary>True for an applicable part whose term has ended before its last entry.</summary>
    public bool IsVoid(long index) => At(index).Kind == EntryKind.Part && !LogEntry.TakesEffect(_entries.Skip(CountUpTo(index) - 1));

    /// <summary>The entries after an index in memory, until they have so many bytes.</summary>
    public LogEntry[] After(long index, long bytesMax)
    {
        (int first, int end) = (CountUpTo(index), CountUpTo(index));
        for (long bytes = 0; end < _entries.Count && bytes < bytesMax; end++)
            bytes += _entries[end].Bytes;
        return CollectionsMarshal.AsSpan(_entries)[first..end].ToArray();
    }

    /// <summary>Appends entries, in the place of all from their first index on.</summary>
    public void Append(LogEntry[] entries)
    {
        DropAfter(entries[0].Id.Index - 1);
        foreach (LogEntry entry in entries)
            Add(entry);
        Store(new SaveEntries(_output.NextTicket(), entries));
    }

    /// <summary>Begins again after a prefix that the state has got without its entries.</summary>
    public void Reset(LogPrefix prefix)
    {
        _entries.Clear();
        Resets++;
        (Base, Applied, Commit, TailBytes, _cachedBytes, _openSeal) = (prefix.Last, prefix, prefix.Last.Index, 0, 0, 0);
        _written.DropAfter(0);
        _synced.DropAfter(0);
        Store(new ResetLog(_output.NextTicket(), prefix));
    }

    public void OnStored(ulong writtenTicket, ulong syncedTicket)
    {
        _written.OnDone(writtenTicket);
        _synced.OnDone(syncedTicket);
        Invariant.Require(Synced <= Written, "an entry is written before it is synced", Synced);
    }

    public void CommitUpTo(long index)
    {
        Invariant.Require(index <= Last.Index, "a member commits only entries that it has", index);
        Commit = Math.Max(Commit, index);
    }

    /// <summary>Counts the next applicable entry as applied.</summary>
    /// <returns>Null when there is none.</returns>
    public LogEntry? ApplyNext()
    {
        if (Applied.Last.Index >= Applicable)
            return null;
        LogEntry entry = At(Applied.Last.Index + 1);
        Applied = Applied.With(entry);
        (TailBytes, _cachedBytes) = (TailBytes - entry.Bytes, _cachedBytes + entry.Bytes);
        _openSeal = entry.Kind == EntryKind.Seal ? 0 : _openSeal;
        _output.Add(new MarkApplied(entry));
        return entry;
    }

    /// <summary>Frees the applied entries up to an index, and further ones until the rest has at most so many bytes.</summary>
    public void Trim(long index, long cachedBytesMax)
    {
        int count = 0;
        for (; Base.Index < Applied.Last.Index && (Base.Index < index || _cachedBytes > cachedBytesMax); count++)
            (Base, _cachedBytes) = (_entries[count].Id, _cachedBytes - _entries[count].Bytes);
        _entries.RemoveRange(0, count);
    }

    private int CountUpTo(long index) => (int)(index - Base.Index);

    // Only the entry after some parts shows whether they are void.
    private long WithoutOpenParts(long index)
    {
        while (index > Applied.Last.Index && At(index).Kind == EntryKind.Part)
            index--;
        return index;
    }

    private void Add(LogEntry entry)
    {
        Invariant.Require(HasStart, "entries follow the start", entry.Id);
        Invariant.Require(entry.Id.Index == Last.Index + 1, "a log has no gaps", entry.Id);
        Invariant.Require(entry.Id.Term >= Last.Term, "the terms of a log never fall", entry.Id);
        Invariant.Require(!HasSeal || entry.Kind == EntryKind.NoOp, "only no-ops follow a seal", entry.Id);
        _entries.Add(entry);
        TailBytes += entry.Bytes;
        _openSeal = entry.Kind == EntryKind.Seal ? entry.Id.Index : _openSeal;
    }

    private void DropAfter(long index)
    {
        if (index >= Last.Index)
            return;
        Invariant.Require(index >= Commit, "a committed entry is never dropped", index + 1);
        int kept = CountUpTo(index);
        TailBytes -= LogEntry.BytesOf(CollectionsMarshal.AsSpan(_entries)[kept..]);
        _entries.RemoveRange(kept, _entries.Count - kept);
        _openSeal = _openSeal > index ? 0 : _openSeal;
        _written.DropAfter(index);
        _synced.DropAfter(index);
    }

    private void Store(StoreWrite write)
    {
        _output.Add(write);
        _written.Add(write.Ticket, Last.Index);
        _synced.Add(write.Ticket, Last.Index);
    }

    /// <summary>The index up to which the store has finished one stage of its work on the present entries.</summary>
    private sealed class StoreProgress(long index)
    {
        // The unfinished writes, each with the index that its end will prove.
        private Queue<(ulong Ticket, long Index)> _writes = new();

        public long Index { get; private set; } = index;

        public void Add(ulong ticket, long last) => _writes.Enqueue((ticket, last));

        public void OnDone(ulong ticket)
        {
            while (_writes.TryPeek(out (ulong Ticket, long Index) write) && write.Ticket <= ticket)
                Index = Math.Max(Index, _writes.Dequeue().Index);
        }

        // A write of dropped entries may still end. It must not count for the entries that have taken their indexes.
        public void DropAfter(long kept)
        {
            Index = Math.Min(Index, kept);
            _writes = new(_writes.Select(write => (write.Ticket, Math.Min(write.Index, kept))));
        }
    }
}
