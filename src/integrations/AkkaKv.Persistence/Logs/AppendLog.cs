using System.Collections.Concurrent;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Logs;

/// <summary>One process's access to one log. The changes that arrive during one write share the next.</summary>
internal sealed class AppendLog
{
    /// <summary>As the known entry of a change that depends on no earlier one.</summary>
    public const long Unconditional = long.MaxValue;

    private const int TrackedStreamsMax = 50_000;

    private readonly Lock _gate = new();
    private readonly CellStore _cells;
    private readonly int _slots;
    private readonly WriterTurns _turns;
    private readonly SharedJob _reading;
    private readonly SharedJob _writing;
    private readonly ConcurrentQueue<Pending> _waiting = new();

    // The last entry that concerns each stream, among those after _trackedAfter.
    private readonly Dictionary<string, long> _changedAt = [];
    private long _trackedAfter;

    // Before this entry, the backlog lacks changes that its checkpoint has carried. -1 until the state was read.
    private long _completeAt = -1;
    private volatile Backlog _backlog = new(0, [], 0);

    // The last entry of this process whose order the stamper has confirmed.
    private long _confirmed;

    public AppendLog(CellStore cells, int number, int slots, EntryStamper stamper)
    {
        (_cells, Number, _slots, Stamper) = (cells, number, slots, stamper);
        Keys = new LogKeys(cells, number, slots);
        _turns = new WriterTurns(cells.Bucket, cells.Near(Keys.StateKey, $"{Keys.StateKey}/turn"), cells.Stopping);
        (_reading, _writing) = (cells.Bucket.Share(CatchUpAsync), cells.Bucket.Share(WriteAsync));
    }

    public int Number { get; }

    public LogKeys Keys { get; }

    public EntryStamper Stamper { get; }

    /// <summary>The entries that this process has in memory.</summary>
    public Backlog Known => _backlog;

    /// <summary>The last entry that this process has committed.</summary>
    public long Written { get; private set; }

    /// <summary>Called after each entry that this process has committed.</summary>
    public Action? Committed { get; set; }

    /// <summary>With the heads that are read after it, it has all that was committed before the call.</summary>
    public async Task<Backlog> ReadAsync()
    {
        while (true)
        {
            await _reading.NextAsync();
            lock (_gate)
            {
                if (_backlog.Last >= _completeAt)
                    return _backlog;
            }
        }
    }

    /// <summary>Commits a change, unless an entry after the known one concerns its stream.</summary>
    /// <returns>Its entry, or 0. The entry that has prevented it may be an attempt of this very change.</returns>
    public Task<long> CommitAsync(Change change, long known)
    {
        var pending = new Pending(change, known, _cells.Bucket.Scheduler);
        _waiting.Enqueue(pending);
        _ = _writing.NextAsync();
        return pending.Task;
    }

    /// <summary>Drops the entries up to the checkpoint.</summary>
    public void Adopt(LogState state)
    {
        lock (_gate)
        {
            if (state.Checkpoint > _backlog.Last)
                TrackAfter(state.Checkpoint);
            (_backlog, _completeAt) = (_backlog.After(state.Checkpoint), Math.Max(_completeAt, state.CarriedTo));
        }
    }

    private void TrackAfter(long entry)
    {
        _changedAt.Clear();
        _trackedAfter = entry;
    }

    private void Learn(BacklogEntry entry)
    {
        lock (_gate)
        {
            if (entry.Value.Number != _backlog.Last + 1)
                return;
            if (_changedAt.Count > TrackedStreamsMax)
                TrackAfter(_backlog.Last);
            _backlog = _backlog.With(entry);
            foreach (Change change in entry.Value.Changes)
                _changedAt[change.Stream] = entry.Value.Number;
        }
    }

    private async Task CatchUpAsync()
    {
        if (_completeAt < 0)
            Adopt(await Keys.StateAsync());
        while (await Keys.ReadAsync(_backlog.Last, Take) != ReadEnd.EndOfLog)
            Adopt(await Keys.StateAsync());

        // Looks for the checkpoints of other processes from time to time.
        bool Take(BacklogEntry entry)
        {
            Learn(entry);
            return entry.Value.Number % (_slots / 2) != 0;
        }
    }

    private async Task WriteAsync()
    {
        List<Pending> batch = [];
        while (batch.Count > 0 || !_waiting.IsEmpty)
        {
            try
            {
                long room = (_cells.Bucket.WriteBytesMax / 2) - batch.Sum(static pending => (long)pending.Bytes);
                while (_waiting.TryPeek(out Pending? next) && ((room -= next.Bytes) >= 0 || batch.Count == 0) && _waiting.TryDequeue(out _))
                    batch.Add(next);
                await TryCommitAsync(batch);
            }
            catch (Exception cause)
            {
                batch.ForEach(pending => pending.TrySetException(Appends.UnknownOutcome(pending.Change, cause)));
            }

            batch.RemoveAll(static pending => pending.Task.IsCompleted);

            // The actors that have just got their replies may join the next entry.
            await Task.Yield();
        }
    }

    private async Task TryCommitAsync(List<Pending> batch)
    {
        var entry = new LogEntry();
        List<Pending> admitted;
        lock (_gate)
        {
            // A second change of a stream waits for the next entry, because its outcome depends on that of the first.
            entry.Number = _backlog.Last + 1;
            admitted = [.. batch.DistinctBy(static pending => (pending.Change.Stream, pending.Change.CarriedFrom)).Where(Admit)];
        }

        if (admitted.Count == 0)
            return;
        entry.Changes.AddRange(admitted.Select(static pending => pending.Change));
        bool followsOwn = entry.Number == _confirmed + 1 && entry.Changes.All(static change => change.After is null);
        Task? ending = await Stamper.StampAsync(entry, Keys, followsOwn);
        bool isStored = await Keys.TryAppendAsync(entry);

        // Also after false, because the actors may then find their changes in the log, and be acknowledged.
        bool isConfirmed = await Stamper.ConfirmAsync(ending, Keys);
        if (isStored)
        {
            Learn(new BacklogEntry(entry));
            Invariant.Require(entry.Number > Written, "a process commits each number once", (Number, entry.Number, Written));
            (Written, _confirmed) = (entry.Number, isConfirmed ? entry.Number : _confirmed);
            admitted.ForEach(pending => pending.SetResult(entry.Number));
            Committed?.Invoke();
            await _turns.WonAsync();
            return;
        }

        await _turns.LostAsync();
        await _reading.NextAsync();

        // No other writer has taken the slot. It was cleared, or restored.
        if (_backlog.Last < entry.Number)
            await _cells.Bucket.Guard.ConfirmAsync(_cells.Stopping);
    }

    private bool Admit(Pending pending)
    {
        if (pending.Known >= _changedAt.GetValueOrDefault(pending.Change.Stream, _trackedAfter))
            return true;
        pending.SetResult(0);
        return false;
    }

    private sealed class Pending(Change change, long known, Scheduler scheduler) : TaskCompletionSource<long>(scheduler.Completion)
    {
        public Change Change => change;

        public long Known => known;

        public int Bytes { get; } = change.CalculateSize();
    }
}
