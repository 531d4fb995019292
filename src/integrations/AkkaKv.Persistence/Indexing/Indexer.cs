using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Streams;

namespace AkkaKv.Persistence.Indexing;

/// <summary>Gives committed events their offsets, and appends them to the streams of the queries.</summary>
/// <remarks>
/// A stored plan determines all offsets, so any process can finish it. The next plan follows only then, so no stream gets an offset
/// below one that a reader has seen.
/// </remarks>
internal sealed class Indexer
{
    /// <summary>Leaves an offset between two events, for the first parts of an event that an adapter splits.</summary>
    public const int Step = 2;

    private const string Key = "index";

    // The offsets that a restore takes back may be from a process whose clock was this far ahead of the nodes'.
    private static readonly TimeSpan ClockLeadMax = TimeSpan.FromDays(1);

    private readonly CellStore _cells;
    private readonly PageWriter _writer;
    private readonly AppendLog[] _logs;
    private readonly LogEntry _seal;
    private readonly LayoutOptions _options;
    private volatile IndexState _seen = new();

    public Indexer(CellStore cells, PageWriter writer, AppendLog[] logs, LogEntry seal, LayoutOptions options)
    {
        (_cells, _writer, _logs, _seal, _options) = (cells, writer, logs, seal, options);
        (Own, All) = (cells.Bucket.Share(() => IndexAsync(readsAll: false)), cells.Bucket.Share(() => IndexAsync(readsAll: true)));
    }

    /// <summary>Indexes what this process has committed, and the earlier entries of others.</summary>
    public SharedJob Own { get; }

    /// <summary>Indexes what any process has committed.</summary>
    public SharedJob All { get; }

    /// <summary>Above all offsets of layout 1, and below those of layout 2.</summary>
    public long FirstOffset => _seal.Number << CommittedEntry.IndexBits;

    /// <summary>Whether an entry of this process may lack its offsets.</summary>
    public bool IsBehind => Array.Exists(_logs, log => CursorOf(log.Number) < log.Written);

    /// <summary>The log is indexed at least up to this entry.</summary>
    public long CursorOf(int log) => _seen.Cursors.ElementAtOrDefault(log);

    /// <summary>No indexed event has a higher offset.</summary>
    public async Task<long> LastOffsetAsync() => Math.Max(FirstOffset, (await _cells.GetAsync<IndexState>(Key)).Value.Offset);

    /// <summary>Indexes all logs if the writer of one has left an entry behind. Otherwise it reads one entry of each.</summary>
    /// <param name="logs">So many are in use now. Later ones are read only if they were in use before.</param>
    public async Task SweepAsync(int logs)
    {
        IndexState state = Note((await _cells.GetAsync<IndexState>(Key)).Value);
        (long now, bool isLeft) = (_cells.Bucket.Clock.GetUtcNow().UtcTicks, false);
        await _cells.Bucket.ForEachAsync(
            _logs.Where(log => log.Number < logs || CursorOf(log.Number) > 0),
            log => log.Keys.ReadAsync(state.Cursors.ElementAtOrDefault(log.Number), entry =>
            {
                if (Math.Abs(now - entry.Value.Ticks) > _options.IdleTime.Ticks / 2)
                    isLeft = true;
                return false;
            }));
        if (isLeft)
            await All.NextAsync();
    }

    private async Task IndexAsync(bool readsAll)
    {
        long[] targets = [.. _logs.Select(log => readsAll ? long.MaxValue : log.Written)];
        while (true)
        {
            try
            {
                await IndexToAsync(targets);
                return;
            }
            catch (AkkaKvAccessException)
            {
                await AwaitWritersAsync(targets);
            }
        }
    }

    // Completes when a writer has come closer to the targets. For a user who may not read either, it fails at once.
    private Task AwaitWritersAsync(long[] targets)
    {
        long before = ProgressOf(_seen);
        return ReadOnlyWait.UntilAsync(HasProgressedAsync, "given the last events their offsets", _cells.Bucket, _options, _cells.Stopping);

        long ProgressOf(IndexState state) => state.Cursors.Zip(targets, Math.Min).Sum();

        async Task<bool> HasProgressedAsync() =>
            Note((await _cells.GetAsync<IndexState>(Key)).Value) is var now && (ProgressOf(now) > before || Reaches(now, targets));
    }

    // Lowers each target to the end of its log.
    private async Task IndexToAsync(long[] targets)
    {
        Stored<IndexState> stored = await _cells.GetAsync<IndexState>(Key);
        while (!Reaches(Note(stored.Value), targets))
        {
            if (stored.Value.Stage() == IndexStage.Planned)
            {
                stored = await AwaitPlanAsync(stored);
                continue;
            }

            UnindexedEntries[] next = Open(stored.Value);
            await Task.WhenAll(next.Select((entries, log) => entries.ReadAsync(targets[log])));
            foreach ((int log, UnindexedEntries entries) in next.Index().Where(static one => one.Item.End == ReadEnd.EndOfLog))
                targets[log] = Math.Min(targets[log], entries.Last);
            if (Reaches(stored.Value, targets))
                return;
            stored = await TryPlanAsync(stored, next, targets);
        }
    }

    private static bool Reaches(IndexState state, long[] targets) =>
        targets.Index().All(target => state.Cursors.ElementAtOrDefault(target.Index) >= target.Item);

    private IndexState Note(IndexState state)
    {
        // Both jobs call it, and a caller relies on the cursors that its own has seen.
        IndexState seen = _seen;
        while (seen.Cursors.Sum() < state.Cursors.Sum())
            seen = Interlocked.CompareExchange(ref _seen, state, seen);
        return state;
    }

    private UnindexedEntries[] Open(IndexState state) =>
        [.. _logs.Select(log => new UnindexedEntries(log, state.Cursors.ElementAtOrDefault(log.Number)))];

    private async Task<Stored<IndexState>> TryPlanAsync(Stored<IndexState> stored, UnindexedEntries[] next, long[] targets)
    {
        Invariant.Require(stored.Value.Stage() == IndexStage.Idle, "a plan follows a finished one", stored.Value);
        var planned = new IndexState(stored.Value)
        {
            Offset = Math.Max(stored.Value.Offset, Math.Max(FirstOffset, FloorOfOffsets())),
            Plan = { await Planner.PlanAsync(next, targets) },
        };
        if (planned.Plan.Count == 0)
            return await ChangedAsync(stored);
        (bool succeeded, stored) = await _cells.SwapAsync(stored.Cell, planned);
        return succeeded ? await FinishAsync(stored, next) : stored;
    }

    // Keeps the offsets after a restore above those that it has taken back, also after a second migration.
    private long FloorOfOffsets()
    {
        DateTimeOffset now = _cells.Bucket.Clock.GetUtcNow();
        DateTimeOffset floor = _cells.Bucket.Guard.RestoredAt + ClockLeadMax is { } restored && restored > now ? restored : now;
        return (floor - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond / Step * Step;
    }

    // Entries are missing, which is right only if another process has indexed them.
    private async Task<Stored<IndexState>> ChangedAsync(Stored<IndexState> old) =>
        await _cells.GetAsync<IndexState>(Key) is var now && now.Cell.Revision != old.Cell.Revision
            ? now
            : throw _cells.Bucket.Inconsistent(Key);

    // Its author usually finishes a plan within a few round trips, but may be dead.
    private async Task<Stored<IndexState>> AwaitPlanAsync(Stored<IndexState> stored)
    {
        for (TimeSpan pause = _options.IndexPause / 8; pause < _options.PollInterval / 2; pause *= 2)
        {
            await Task.Delay(pause, _cells.Bucket.Clock, _cells.Stopping);
            if (await _cells.GetAsync<IndexState>(Key) is var now && now.Cell.Revision != stored.Cell.Revision)
                return now;
        }

        UnindexedEntries[] next = Open(stored.Value);
        KeyValuePair<int, int>[] counts = [.. stored.Value.Plan.CountBy(static log => log)];
        await Task.WhenAll(counts.Select(log => next[log.Key].ReadPlannedAsync(log.Value)));
        return await (counts.All(log => next[log.Key].Entries.Count == log.Value) ? FinishAsync(stored, next) : ChangedAsync(stored));
    }

    private async Task<Stored<IndexState>> FinishAsync(Stored<IndexState> stored, UnindexedEntries[] next)
    {
        (IndexState state, int[] taken) = (stored.Value, new int[_logs.Length]);
        Invariant.Require(state.Stage() == IndexStage.Planned, "offsets follow from a stored plan", state);
        Invariant.Require(state.Offset >= FirstOffset, "offsets are above those of layout 1", (state.Offset, FirstOffset));
        var streams = new Dictionary<string, List<StoredEvent>>();
        long offset = state.Offset;
        foreach (Change change in state.Plan.SelectMany(log => next[log].Entries[taken[log]++].Changes))
            offset = change.CarriedFrom == 0 ? Derive(change, offset, streams) : offset;
        await _cells.Bucket.ForEachAsync(streams, stream => _writer.AppendAsync(stream.Key, stream.Value));
        IEnumerable<long> cursors = taken.Select((count, log) => state.Cursors.ElementAtOrDefault(log) + count);
        return (await _cells.SwapAsync(stored.Cell, new IndexState { Offset = offset, Cursors = { cursors } }, SwapMode.Shrinking)).Current;
    }

    // Offsets follow from the sequence numbers, because a full store may take deleted events out of an entry.
    private static long Derive(Change change, long offset, Dictionary<string, List<StoredEvent>> streams)
    {
        string id = StreamNames.PersistenceIdOf(change.Stream);
        if (change.IsFirst)
            Add(StreamNames.Ids, new StoredEvent { PersistenceId = id, Offset = offset += Step });
        if (change.Highest == 0)
            return offset;
        long count = change.Highest - change.Lowest + 1;
        offset += count * Step;
        Add(StreamNames.All, new StoredEvent { PersistenceId = id, SequenceNr = change.Highest, Count = count, Offset = offset });
        foreach (StoredEvent stored in change.Events.Where(static stored => stored.Tags.Count > 0))
        {
            var copy = new StoredEvent(stored) { Offset = offset - ((change.Highest - stored.SequenceNr) * Step) };
            foreach (string tag in stored.Tags)
                Add(StreamNames.Of(StreamNames.Tags, tag), copy);
        }

        return offset;

        void Add(string stream, StoredEvent item) => (CollectionsMarshal.GetValueRefOrAddDefault(streams, stream, out _) ??= []).Add(item);
    }
}
