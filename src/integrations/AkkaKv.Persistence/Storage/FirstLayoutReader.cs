using System.Runtime.CompilerServices;

namespace AkkaKv.Persistence.Storage;

/// <summary>Reads a journal of layout 1 until it has migrated. Safe for concurrent use.</summary>
/// <remarks>A process of the last release may still append to it.</remarks>
internal sealed class FirstLayoutReader : IEventReader
{
    private readonly JournalBucket _bucket;
    private readonly StreamStore _streams;
    private readonly CommitLog _log;
    private readonly SharedJob _catchingUp;
    private readonly CancellationToken _stopping;

    public FirstLayoutReader(JournalBucket bucket, JournalLayout layout, CancellationToken stopping)
    {
        (_bucket, _stopping) = (bucket, stopping);
        _streams = new StreamStore(bucket, layout.PageBytes);
        _log = new CommitLog(bucket, _streams, layout.Slots, stopping);
        _catchingUp = bucket.Share(_log.CatchUpAsync);
    }

    public async Task<StreamHead> HeadAsync(string stream, CancellationToken cancellation) =>
        await CheckedHeadAsync(stream, await ViewAsync(cancellation), cancellation);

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
            LogView view = await ViewAsync(cancellation);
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

    // The view has all that was committed before the call, by any process.
    private async Task<LogView> ViewAsync(CancellationToken cancellation)
    {
        await _catchingUp.NextAsync().WaitAsync(cancellation);
        return _log.View;
    }

    // A stream may be ahead of a view. One that is ahead of the log is left from before a restore.
    private async Task<StreamHead> CheckedHeadAsync(string stream, LogView view, CancellationToken cancellation)
    {
        StreamHead head = await _streams.HeadAsync(stream, view, cancellation);
        if (head.Applied > view.Last && head.Applied > (await ViewAsync(cancellation)).Last)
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
            view = await ViewAsync(cancellation);
        }
        while (view.Checkpoint <= seen && !view.ChangesOf(stream, seen).Any());
    }
}

/// <summary>Sizes that belong to the format. Tests use smaller ones, to reach every boundary often.</summary>
internal sealed record JournalLayout(int Slots, int PageBytes)
{
    public static JournalLayout Default { get; } = new(Slots: 256, PageBytes: 32 << 10);
}
