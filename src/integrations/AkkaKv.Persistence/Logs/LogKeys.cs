using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Logs;

/// <summary>Why a read of a log has stopped.</summary>
internal enum ReadEnd
{
    EndOfLog,
    Limit,

    /// <summary>The next entry is in the streams, and not in the log any more.</summary>
    Consumed,
}

/// <summary>The stored form of one log: its slots, its archive and its state. Safe for concurrent use.</summary>
/// <remarks>Entry n replaces entry n − slots by compare-and-swap, after that one was consumed or archived.</remarks>
internal sealed class LogKeys(CellStore cells, int number, int slots)
{
    private const int ReadAheadMax = 32;

    private readonly string?[] _keys = new string?[slots];

    // An outdated one costs a failed swap.
    private readonly KnownSlot?[] _known = new KnownSlot?[slots];
    private long _reusable;

    public int Number => number;

    public string StateKey { get; } = $"logs/{number}";

    public async Task<LogState> StateAsync() => Note((await cells.GetAsync<LogState>(StateKey)).Value);

    /// <summary>Raises the numbers of the state to at least these.</summary>
    public async Task<LogState> RaiseAsync(LogState floor) =>
        Note((await cells.UpdateAsync<LogState>(StateKey, state => Raise(state, floor), SwapMode.Shrinking)).Value);

    /// <summary>Passes the entries after a number to a function, until that returns false.</summary>
    public async Task<ReadEnd> ReadAsync(long after, Func<BacklogEntry, bool> take)
    {
        for (int window = 1; ; window = Math.Min(2 * window, Math.Min(slots, ReadAheadMax)))
        {
            foreach (Stored<LogEntry> slot in await Task.WhenAll(Enumerable.Sequence(after + 1, after + window, 1).Select(SlotAsync)))
            {
                LogEntry entry = slot.Value;
                if (entry.Number == Math.Max(0, ++after - slots))
                    return ReadEnd.EndOfLog;
                if (entry.Number < after)
                    throw cells.Bucket.Inconsistent(slot.Cell.Key);
                if (entry.Number > after)
                    entry = (await cells.GetAsync<LogEntry>(ArchiveKey(after))).Value;
                if (entry.Changes.Count == 0)
                    return (await StateAsync()).Consumed >= after ? ReadEnd.Consumed : throw cells.Bucket.Inconsistent(slot.Cell.Key);
                if (!take(new BacklogEntry(entry)))
                    return ReadEnd.Limit;
            }
        }
    }

    /// <summary>After false the entry may still be in the log, by an attempt without a reply.</summary>
    public async Task<bool> TryAppendAsync(LogEntry entry)
    {
        long replaced = Math.Max(0, entry.Number - slots);
        if (replaced > Volatile.Read(ref _reusable))
            await ArchiveAsync(replaced);

        // Created now, because a full store would refuse that.
        if (entry.Number == 1)
            await cells.SwapAsync(CellVersion.Absent(StateKey), new LogState(), SwapMode.Direct);
        KnownSlot known = _known[entry.Number % slots] ?? new KnownSlot(0, CellVersion.Absent(SlotKey(entry.Number)));
        if (known.Number != replaced && (known = Note(entry.Number, await SlotAsync(entry.Number))).Number != replaced)
            return false;
        (bool succeeded, Stored<LogEntry> current) = await cells.SwapAsync(known.Cell, entry);
        Note(entry.Number, current);
        return succeeded;
    }

    /// <summary>Makes an entry smaller, if it is still in its slot and the function returns true.</summary>
    public async Task ShrinkAsync(long entry, Func<LogEntry, bool> shrink) => Note(
        entry, await cells.UpdateAsync<LogEntry>(SlotKey(entry), found => found.Number == entry && shrink(found), SwapMode.Shrinking));

    /// <summary>Empties the slots of consumed entries. They keep their numbers, by which a reader finds the end.</summary>
    public async Task ClearAsync(LogState state)
    {
        if (state.Cleared >= state.Consumed)
            return;
        await ForEachAsync(Math.Max(state.Cleared, state.Consumed - slots), state.Consumed, entry => ShrinkAsync(entry, static found =>
        {
            found.Changes.Clear();
            return true;
        }));
        await RaiseAsync(new LogState { Cleared = state.Consumed });
    }

    /// <summary>Deletes the parts of a large entry whose writer has crashed before the commit.</summary>
    public async Task AbandonAsync(long entry)
    {
        if (await SlotAsync(entry) is { Value.Changes.Count: 0 } slot)
            await cells.CollectAsync(slot);
    }

    public async Task TrimArchiveAsync(LogState state)
    {
        long to = Math.Min(state.Consumed, state.ArchiveEnd);
        if (state.ArchiveStart >= to)
            return;
        await ForEachAsync(state.ArchiveStart, to, entry => cells.DeleteAsync(ArchiveKey(entry)));
        await RaiseAsync(new LogState { ArchiveStart = to });
    }

    private Task ForEachAsync(long after, long to, Func<long, Task> action) =>
        after >= to ? Task.CompletedTask : cells.Bucket.ForEachAsync(Enumerable.Sequence(after + 1, to, 1), action);

    private static bool Raise(LogState state, LogState floor)
    {
        LogState before = state.Clone();
        bool beginsArchive = state.ArchiveStart >= state.ArchiveEnd && floor.ArchiveEnd > state.ArchiveEnd;
        state.Checkpoint = Math.Max(state.Checkpoint, floor.Checkpoint);
        state.CarriedTo = Math.Max(state.CarriedTo, floor.CarriedTo);
        state.Consumed = Math.Max(state.Consumed, floor.Consumed);
        state.Cleared = Math.Max(state.Cleared, floor.Cleared);
        state.Archived = Math.Max(state.Archived, floor.Archived);
        state.ArchiveStart = Math.Max(state.ArchiveStart, beginsArchive ? state.Consumed : floor.ArchiveStart);
        state.ArchiveEnd = Math.Max(state.ArchiveEnd, floor.ArchiveEnd);
        return !state.Equals(before);
    }

    private static long ReusableOf(LogState state) => Math.Max(state.Consumed, state.Archived);

    private string SlotKey(long entry) => _keys[entry % slots] ??= cells.Near(StateKey, $"{StateKey}/{entry % slots}");

    private string ArchiveKey(long entry) => cells.Near(StateKey, $"{StateKey}/archive/{entry}");

    private async Task<Stored<LogEntry>> SlotAsync(long entry)
    {
        Stored<LogEntry> slot = await cells.GetAsync<LogEntry>(SlotKey(entry));
        Note(entry, slot);
        return slot;
    }

    private KnownSlot Note(long entry, Stored<LogEntry> slot) => _known[entry % slots] = new KnownSlot(slot.Value.Number, slot.Cell);

    private LogState Note(LogState state)
    {
        Volatile.Write(ref _reusable, ReusableOf(state));
        return state;
    }

    // Appends must not wait for the partitions of the index, so the archive is in the log's own.
    private async Task ArchiveAsync(long needed)
    {
        if (ReusableOf(await StateAsync()) >= needed)
            return;
        long to = needed + (slots / 8), after = ReusableOf(await RaiseAsync(new LogState { ArchiveEnd = to }));
        await ForEachAsync(after, to, async entry =>
        {
            if ((await SlotAsync(entry)).Value is not { } found || found.Number != entry)
                return;

            // The archive is trimmed once for each entry. A copy that came after that would keep its events through an erasure.
            await cells.SwapAsync(
                CellVersion.Absent(ArchiveKey(entry)), found, isNeeded: async () => (await StateAsync()).Consumed < entry);
        });
        LogState state = await RaiseAsync(new LogState { Archived = to });
        await ForEachAsync(after, Math.Min(to, state.Consumed), entry => cells.DeleteAsync(ArchiveKey(entry)));
    }

    private sealed record KnownSlot(long Number, CellVersion Cell);
}
