using System.Runtime.CompilerServices;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Indexing;
using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Streams;

namespace AkkaKv.Persistence.Layouts;

/// <summary>The streams of a journal of layout 2, as one process uses them. See ADR 115.</summary>
internal sealed class MultiLogStore : IEventReader
{
    private const int IndexPausesMax = 10;

    private readonly LayoutOptions _options;
    private readonly PageReader _reader;

    public MultiLogStore(JournalBucket bucket, LogEntry seal, LayoutOptions options, CancellationToken stopping)
    {
        (_options, Seal, Cells) = (options, seal, new CellStore(bucket, seal.SealedBucket, stopping));
        _reader = new PageReader(Cells);
        Writer = new PageWriter(Cells, _reader, options);
        Remover = new PageRemover(Cells, _reader, Writer);
        Stamper = new EntryStamper(bucket, options.Patience, stopping);
        AppendLog[] logs = [.. Enumerable.Range(0, options.Logs).Select(log => new AppendLog(Cells, log, options.Slots, Stamper))];
        Stamper.Logs = logs;
        Indexer = new Indexer(Cells, Writer, logs, seal, options);
        Logs = [.. logs.Select(log => new Checkpointer(Cells, log, Writer, Indexer, options))];
        var assignment = new LogAssignment(Cells, options);
        Actors = new ActorStreams(Cells, Logs, assignment, options);
        DelayedIndexing = bucket.Share(() => AfterAsync(options.PollInterval, Indexer.All));
        var indexing = bucket.Share(() => AfterAsync(options.IndexPause * Math.Min(assignment.Writers, IndexPausesMax), Indexer.Own));

        // A reader may lack the permission to index what a killed writer has left.
        var sweeping = bucket.Share(async () =>
        {
            await Task.Delay(options.IdleTime, bucket.Clock, stopping);
            await Indexer.SweepAsync(Math.Max(assignment.Writers, options.ActiveLogs));
        });
        foreach (Checkpointer one in Logs)
        {
            one.Log.Committed = () =>
            {
                _ = indexing.NextAsync();
                _ = sweeping.JoinAsync();
                one.OnCommitted();
            };
        }
    }

    public LogEntry Seal { get; }

    public CellStore Cells { get; }

    public PageWriter Writer { get; }

    public PageRemover Remover { get; }

    public EntryStamper Stamper { get; }

    public Indexer Indexer { get; }

    /// <summary>Indexes all logs after a pause, in which living writers index their own entries.</summary>
    public SharedJob DelayedIndexing { get; }

    public Checkpointer[] Logs { get; }

    public ActorStreams Actors { get; }

    /// <summary>Stores all events or none. Returns false if the stream has reached the lowest sequence number before.</summary>
    /// <param name="append">It has its <see cref="Appends.Identify">id</see>.</param>
    /// <param name="fence">That of the actor that appends; null for none.</param>
    public async Task<bool> AppendAsync(Change append, EntityFence? fence = null)
    {
        CommitOutcome outcome = await Actors.CommitAsync(append, fence);
        return outcome == CommitOutcome.Overtaken ? await HasStoredAsync(append) : outcome == CommitOutcome.Committed;
    }

    /// <summary>Deletes the present events up to a position.</summary>
    public async Task DeleteAsync(string stream, long to, EntityFence? fence = null)
    {
        StreamHead head = (await Actors.ReadAsync(stream, outages: null, Cells.Stopping)).Head;
        fence?.Require(head);
        await Remover.DeleteAsync(stream, head.Id, Math.Min(to, head.Highest));
        if (head.Stage() == ActorStage.Claimed)
            Logs[head.Log].Watch();
    }

    /// <summary>Adds an actor to the list of ids, even if it has no event.</summary>
    public Task RegisterAsync(string stream, CancellationToken cancellation) =>
        Actors.CommitAsync(new Change { Stream = stream }).WaitAsync(cancellation);

    public Task<StreamHead> HeadAsync(string stream, CancellationToken cancellation) =>
        HeadAsync(stream, StreamNames.IsOfActor(stream) ? Cells.Bucket.Outages : null, cancellation);

    public async Task ReplayAsync(string stream, long from, long to, long max, Action<StoredEvent> replay)
    {
        StreamHead head = await HeadAsync(stream, Cells.Stopping);
        for (from = Math.Max(from, head.DeletedTo + 1); ;)
        {
            try
            {
                await foreach (StoredEvent stored in _reader.ReadAsync(stream, head, from, to, Cells.Stopping))
                {
                    if (max-- <= 0)
                        break;
                    replay(stored);
                    from = stored.SequenceNr + 1;
                }

                return;
            }
            catch (HeadOutdatedException)
            {
                StreamHead now = (await NewerAsync(stream, head, Cells.Stopping)).Head;
                head = now.DeletedTo < from && now.Id == head.Id && now.Highest > 0 ? now : throw new EventsDeletedException(stream);
            }
        }
    }

    public IAsyncEnumerable<StoredEvent> QueryAsync(string stream, long from, long to, TimeSpan? refresh, CancellationToken cancellation) =>
        ResumeAsync(stream, from, from, to, refresh, requiresAll: false, cancellation);

    /// <summary>Continues a query that began at the first position, and has read the events before the second one in layout 1.</summary>
    /// <exception cref="MissedEventsException">It requires all events, and some are deleted.</exception>
    public async IAsyncEnumerable<StoredEvent> ResumeAsync(
        string stream,
        long first,
        long from,
        long to,
        TimeSpan? refresh,
        bool requiresAll,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using StreamFollower? follower = refresh is { } interval ? new StreamFollower(this, stream, interval) : null;
        (StreamHead? outdated, bool isOfActor) = (null, StreamNames.IsOfActor(stream));
        ulong history = from > first ? EntityFence.Migrated : 0;
        for (from = Math.Max(from, 1); from <= to;)
        {
            ActorState state = await NewerAsync(stream, outdated, cancellation);
            StreamHead head = state.Head;
            if (history != 0 && history != HistoryOf(head) && isOfActor)
            {
                // The entity was erased, so its sequence numbers begin again.
                if (refresh is null)
                    yield break;
                from = Math.Max(first, 1);
            }

            if (requiresAll && head.DeletedTo >= from)
                throw new MissedEventsException($"the events up to offset {head.DeletedTo} were trimmed from its query", head.DeletedTo);
            history = HistoryOf(head);
            to = refresh is null ? Math.Min(to, head.Highest) : to;
            await using var events = _reader.ReadAsync(stream, head, from, to, cancellation).GetAsyncEnumerator(cancellation);
            bool? hasNext;
            while ((hasNext = await events.MoveNextUnlessAsync<HeadOutdatedException>()) == true)
            {
                from = events.Current.PositionIn(stream) + 1;
                yield return WithOffset(events.Current);
            }

            if ((outdated = hasNext is null ? head : null) is not null)
                continue;
            if (follower is null || head.Highest >= to)
                yield break;
            from = Math.Max(from, head.Highest + 1);
            await (isOfActor ? follower.WaitForEntryAsync(state, cancellation) : follower.WaitForOffsetAsync(cancellation));
        }
    }

    /// <summary>Completes when most logs respond.</summary>
    public async Task ProbeAsync(CancellationToken cancellation)
    {
        using var others = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reads = Logs.Take(_options.ActiveLogs).Select(one => Cells.ReadAsync<LogState>(one.Log.Keys.StateKey, others.Token));
        Task[] first = await Task.WhenEach(reads).Take((_options.ActiveLogs / 2) + 1).Cast<Task>().ToArrayAsync(cancellation);
        await others.CancelAsync();
        await Task.WhenAll(first);
    }

    private static ulong HistoryOf(StreamHead head) => head.Highest == 0 ? 0 : EntityFence.EntityOf(head);

    // An actor's stream does not wait for the index, so its offsets only count its own events.
    private StoredEvent WithOffset(StoredEvent stored) =>
        stored.Offset > 0 ? stored : new StoredEvent(stored) { Offset = Indexer.FirstOffset + (stored.SequenceNr * Indexer.Step) };

    // Whether it was this append that has used its sequence numbers. The reads wait during an outage, as the append does.
    private async Task<bool> HasStoredAsync(Change append)
    {
        if (append.Events is not [.., { SequenceNr: var last }])
            return false;
        await foreach (StoredEvent stored in QueryAsync(append.Stream, last, last, refresh: null, Cells.Stopping))
            return stored.AppendId == append.AppendId;
        if ((await HeadAsync(append.Stream, outages: null, Cells.Stopping)).DeletedTo >= last)
            throw Appends.UnknownOutcome(append, new EventsDeletedException(append.Stream));
        return false;
    }

    private async Task<StreamHead> HeadAsync(string stream, PartitionOutages? outages, CancellationToken cancellation) =>
        (await Actors.ReadAsync(stream, outages, cancellation)).Head is { IsErasing: false } head
            ? head
            : throw ActorStreams.Erasing(stream);

    private async Task<ActorState> NewerAsync(string stream, StreamHead? outdated, CancellationToken cancellation) =>
        await Actors.ReadAsync(stream, outages: null, cancellation) is var state && !state.Head.Equals(outdated)
            ? state
            : throw Cells.Bucket.Inconsistent(stream);

    private async Task AfterAsync(TimeSpan pause, SharedJob job)
    {
        await Task.Delay(pause, Cells.Bucket.Clock, Cells.Stopping);
        await job.NextAsync();
    }
}
