using System.Runtime.CompilerServices;

namespace AkkaKv.Persistence.Storage;

/// <summary>The streams of a journal of layout 1, as one process uses them. Safe for concurrent use.</summary>
internal sealed class EventStore : IEventStore
{
    private readonly JournalBucket _bucket;
    private readonly StreamStore _streams;
    private readonly GroupCommit _commits;
    private readonly CancellationToken _stopping;

    public EventStore(JournalBucket bucket, JournalLayout layout, CancellationToken stopping)
    {
        (_bucket, _stopping) = (bucket, stopping);
        _streams = new StreamStore(bucket, layout.PageBytes);
        var log = new CommitLog(bucket, _streams, layout.Slots, stopping);
        _commits = new GroupCommit(bucket, log, new WriterTurns(bucket, "turn", stopping));
    }

    public static IOException UnknownOutcome(Change change, Exception cause) =>
        new($"A write to {change.Stream} has failed, and only a recovery shows whether it was stored. {cause.Message}", cause);

    public async Task<bool> AppendAsync(Change append)
    {
        append.Identify(_bucket);
        CommitOutcome outcome = await _commits.CommitAsync(append);
        return outcome == CommitOutcome.Overtaken
            ? await this.HasStoredAsync(append, () => HeadAsync(append.Stream, _stopping), _stopping)
            : outcome == CommitOutcome.Committed;
    }

    /// <summary>Deletes the present events up to a position. Their pages go at the next checkpoint.</summary>
    public async Task DeleteAsync(string stream, long to)
    {
        StreamHead head = await HeadAsync(stream, _stopping);
        to = Math.Min(to, head.Highest);
        if (to > head.DeletedTo)
            await _commits.CommitAsync(new Change { Stream = stream, DeletedTo = to });
    }

    public async Task RegisterAsync(string stream, CancellationToken cancellation)
    {
        if ((await HeadAsync(stream, cancellation)).Applied == 0)
            await _commits.CommitAsync(new Change { Stream = stream }).WaitAsync(cancellation);
    }

    public async Task<StreamHead> HeadAsync(string stream, CancellationToken cancellation) =>
        await CheckedHeadAsync(stream, await _commits.ViewAsync().WaitAsync(cancellation), cancellation);

    public async Task ReplayAsync(string stream, long from, long to, long max, Action<StoredEvent> replay)
    {
        await foreach (StoredEvent stored in _streams.ReadAsync(stream, await HeadAsync(stream, _stopping), from, to, _stopping))
        {
            if (max-- <= 0)
                return;
            replay(stored);
        }
    }

    public async IAsyncEnumerable<StoredEvent> QueryAsync(
        string stream, long from, long to, TimeSpan? refresh, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using ChangeSignal? entries = refresh is { } interval ? _bucket.Changes.Subscribe(ChangeFeed.FirstLog, interval) : null;
        for (from = Math.Max(from, 1); from <= to;)
        {
            LogView view = await _commits.ViewAsync().WaitAsync(cancellation);
            StreamHead head = await CheckedHeadAsync(stream, view, cancellation);
            to = refresh is null ? Math.Min(to, head.Highest) : to;
            await using var events = _streams.ReadAsync(stream, head, from, to, cancellation).GetAsyncEnumerator(cancellation);
            bool? hasNext;
            while ((hasNext = await events.MoveNextUnlessAsync<EventsDeletedException>()) == true)
            {
                from = events.Current.PositionIn(stream) + 1;
                yield return events.Current;
            }

            if (hasNext is null)
                continue;
            if (entries is null || head.Highest >= to)
                yield break;
            await WaitForChangeAsync(stream, view, entries, cancellation);
        }
    }

    // A stream may be ahead of a view. One that is ahead of the log is left from before a restore.
    private async Task<StreamHead> CheckedHeadAsync(string stream, LogView view, CancellationToken cancellation)
    {
        StreamHead head = await _streams.HeadAsync(stream, view, cancellation);
        if (head.Applied > view.Last && head.Applied > (await _commits.ViewAsync().WaitAsync(cancellation)).Last)
            throw _bucket.Inconsistent(stream);
        return head;
    }

    private async Task WaitForChangeAsync(string stream, LogView view, ChangeSignal entries, CancellationToken cancellation)
    {
        long seen;
        do
        {
            seen = view.Last;
            await entries.WaitAsync().WaitAsync(cancellation);
            view = await _commits.ViewAsync().WaitAsync(cancellation);
        }
        while (view.Checkpoint <= seen && !view.ChangesOf(stream, seen).Any());
    }
}

/// <summary>Sizes that belong to the format. Tests use smaller ones, to reach every boundary often.</summary>
internal sealed record JournalLayout(int Slots, int PageBytes)
{
    public static JournalLayout Default { get; } = new(Slots: 256, PageBytes: 32 << 10);
}
