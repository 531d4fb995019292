using System.Collections.Concurrent;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Indexing;
using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Streams;

namespace AkkaKv.Persistence.Layouts;

/// <summary>Copies the entries of one log to the actors' streams, and frees them: when the log is half full, and when it is idle.</summary>
internal sealed class Checkpointer
{
    private readonly CellStore _cells;
    private readonly PageWriter _writer;
    private readonly Indexer _indexer;
    private readonly LayoutOptions _options;
    private readonly SharedJob _checkpointing;
    private readonly SharedJob _watching;

    // The copies that are late, by stream. Their actors wait, which bounds what a checkpoint must carry.
    private readonly ConcurrentDictionary<string, Task> _late = new();
    private Task _indexing = Task.CompletedTask;
    private long _carried;

    public Checkpointer(CellStore cells, AppendLog log, PageWriter writer, Indexer indexer, LayoutOptions options)
    {
        (_cells, Log, _writer, _indexer, _options) = (cells, log, writer, indexer, options);
        (_checkpointing, _watching) = (cells.Bucket.Share(CheckpointAsync), cells.Bucket.Share(EmptyWhenIdleAsync));
    }

    public AppendLog Log { get; }

    private TimeProvider Clock => _cells.Bucket.Clock;

    private double Load => Math.Max(2.0 * Log.Known.Entries.Length / _options.Slots, (double)Log.Known.Bytes / _options.CheckpointBytes);

    /// <summary>Empties the log once it is idle, also if its writer has died.</summary>
    public void Watch() => _ = _watching.NextAsync();

    public void OnCommitted()
    {
        Watch();
        if (Load >= 1)
            _ = _checkpointing.JoinAsync();
    }

    /// <summary>Holds an append back while the copies are far behind.</summary>
    public Task AdmitAsync(string stream) => _late.TryGetValue(stream, out Task? copy) && !copy.IsCompleted ? copy
        : Load >= 1.9 ? _checkpointing.JoinAsync()
        : Task.CompletedTask;

    /// <summary>Stores an actor's changes in its stream, and returns the head afterwards.</summary>
    /// <remarks>They must be all that a backlog has for this actor.</remarks>
    public async Task<Stored<StreamHead>> CopyAsync(string stream, IEnumerable<LoggedChange> changes)
    {
        Stored<StreamHead> stored = await _cells.GetAsync<StreamHead>(stream);
        while (LoggedChange.OfClaim(stored.Value, changes) is var own && Array.Exists(own, one => one.IsMissingIn(stored.Value)))
        {
            IEnumerable<StoredEvent> events = own.SelectMany(static one => one.Change.Events);
            stored = await _writer.StepAsync(stored, events, head => Array.ForEach(own, one => one.Advance(head)), _options.TailBytes);
        }

        return stored;
    }

    /// <summary>Afterwards no key of the log has a change from before the call, and this process copies none any more.</summary>
    public async Task DrainAsync()
    {
        for (long carried = -1; carried != Volatile.Read(ref _carried);)
        {
            carried = Volatile.Read(ref _carried);
            await Task.WhenAll(_late.Values).WithoutThrowing();
            await EmptyAsync();
        }
    }

    // Afterwards no key of the log has an entry from before the call. Its changes may have been carried to a later one.
    private async Task EmptyAsync()
    {
        long last = (await Log.ReadAsync()).Last;
        if (_indexer.CursorOf(Log.Number) < last)
            await _indexer.All.NextAsync();
        await _checkpointing.NextAsync();
        await Log.Keys.ClearAsync(await Log.Keys.StateAsync());
        await Log.Keys.AbandonAsync(last + 1);
    }

    private async Task CheckpointAsync()
    {
        Backlog backlog = await Log.ReadAsync();
        Task indexed = _indexing.IsCompleted && _indexer.CursorOf(Log.Number) < backlog.Last
            ? (_indexing = _indexer.Own.NextAsync()).EndsWithinAsync(_options.Patience, Clock)
            : Task.CompletedTask;
        foreach (KeyValuePair<string, Task> ended in _late.Where(static copy => copy.Value.IsCompleted))
            _late.TryRemove(ended);
        await _cells.Bucket.ForEachAsync(
            backlog.Entries.SelectMany(static entry => entry.Changes).GroupBy(static one => one.Change.Stream), CopyOrCarryAsync);
        await indexed;
        LogState state = await Log.Keys.RaiseAsync(new LogState
        {
            Checkpoint = backlog.Last,
            CarriedTo = Log.Known.Last,
            Consumed = Math.Min(backlog.Last, _indexer.CursorOf(Log.Number)),
        });
        Log.Adopt(state);
        await Log.Keys.TrimArchiveAsync(state);
        if (backlog.Bytes >= _options.CheckpointBytes)
            await Log.Keys.ClearAsync(state);
    }

    private async Task CopyOrCarryAsync(IGrouping<string, LoggedChange> changes)
    {
        if (!_late.ContainsKey(changes.Key))
        {
            Task copy = CopyAsync(changes.Key, changes);
            if (await copy.EndsWithinAsync(_options.Patience, Clock))
            {
                await copy;
                return;
            }

            _late[changes.Key] = copy;
        }

        await Task.WhenAll(changes.DistinctBy(static one => one.Entry)
            .Select(one => Log.CommitAsync(new Change(one.Change) { CarriedFrom = one.Entry }, AppendLog.Unconditional)));
        Interlocked.Increment(ref _carried);
    }

    private async Task EmptyWhenIdleAsync()
    {
        for (bool isDone = false; !isDone;)
        {
            long last = Log.Known.Last;
            await Task.Delay(_options.IdleTime, Clock, _cells.Stopping);
            Log.Adopt(await Log.Keys.StateAsync());

            // The writer of a later entry watches the log.
            if (Log.Known.Last > last || await Log.Keys.ReadAsync(last, static _ => false) != ReadEnd.EndOfLog)
                return;
            try
            {
                await EmptyAsync();
                isDone = true;
            }
            catch (Exception full) when (JournalBucket.IsFull(full))
            {
                await ShrinkAsync();
            }
        }
    }

    // A checkpoint needs space. So a full store gets back the events that are deleted or copied, entry by entry.
    private async Task ShrinkAsync()
    {
        LogState state = await Log.Keys.StateAsync();
        await Log.Keys.ClearAsync(state);
        var heads = new ConcurrentDictionary<string, StreamHead>();
        var numbers = new List<long>();
        await Log.Keys.ReadAsync(Math.Max(state.Consumed, Log.Known.Last - _options.Slots), entry =>
        {
            numbers.Add(entry.Value.Number);
            foreach (Change change in entry.Value.Changes)
                heads.TryAdd(change.Stream, new StreamHead());
            return numbers.Count < _options.Slots;
        });
        await _cells.Bucket.ForEachAsync(heads.Keys, async stream => heads[stream] = (await _cells.GetAsync<StreamHead>(stream)).Value);
        foreach (long number in numbers)
            await Log.Keys.ShrinkAsync(number, entry => entry.Changes.Aggregate(false, (any, change) => Shrink(entry, change) || any));

        bool Shrink(LogEntry entry, Change change) => PageRemover.RemoveAll(change.Events, stored =>
            (stored.Tags.Count == 0 || entry.Number <= _indexer.CursorOf(Log.Number))
            && stored.SequenceNr <= Math.Max(heads[change.Stream].Highest, heads[change.Stream].DeletedTo));
    }
}
