using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Layouts;

/// <summary>A journal in either layout. A write migrates layout 1 first. A read that meets the migration follows it.</summary>
internal sealed class JournalStore(JournalBucket bucket, JournalLayout first, LayoutOptions options, CancellationToken stopping)
    : IEventReader
{
    /// <summary>Of one atomic write. Each process that reads its log holds it in memory until the next checkpoint.</summary>
    public const int WriteBytesMax = 16 << 20;

    private readonly LayoutSwitch _layouts = new(bucket, first, options, stopping);

    /// <summary>Null unless the appends of this process continue without an order.</summary>
    public string? OrderWarning => _layouts.Migrated?.Stamper.Warning;

    public Task<MultiLogStore> MigrateAsync(CancellationToken cancellation) => _layouts.MigrateAsync(cancellation);

    /// <summary>Stores all events or none. Returns false if the stream has reached the lowest sequence number before.</summary>
    public async Task<bool> AppendAsync(Change append, EntityFence? fence = null)
    {
        append.Identify(bucket);
        return await (await _layouts.ForWriteAsync(stopping)).AppendAsync(append, fence);
    }

    /// <inheritdoc cref="MultiLogStore.DeleteAsync"/>
    public async Task DeleteAsync(string stream, long to, EntityFence? fence = null)
    {
        MultiLogStore store = await _layouts.ForWriteAsync(stopping);
        await store.DeleteAsync(stream, to, fence);
        if (StreamNames.IsOfActor(stream) || (await store.HeadAsync(stream, stopping)).Highest >= to)
            return;

        // Second, because a full store cannot index.
        await store.Indexer.All.NextAsync();
        await store.DeleteAsync(stream, to);
    }

    /// <inheritdoc cref="MultiLogStore.RegisterAsync"/>
    public async Task RegisterAsync(string stream, CancellationToken cancellation) =>
        await (await _layouts.ForWriteAsync(cancellation)).RegisterAsync(stream, cancellation);

    public async Task<StreamHead> HeadAsync(string stream, CancellationToken cancellation)
    {
        StreamHead? head = null;
        await RunAsync(async store => head = await store.HeadAsync(stream, cancellation), cancellation);
        return head!;
    }

    /// <summary>Whether an entity with this id was ever erased. A read of its head must precede it, to find the layout.</summary>
    public async Task<bool> WasErasedAsync(string stream) =>
        _layouts.Migrated is { } store && await store.Actors.Erased.ContainsAsync(stream);

    public Task ReplayAsync(string stream, long from, long to, long max, Action<StoredEvent> replay)
    {
        bool hasBegun = false;

        // Within a replay, layout 1 meets a new head only when it looks for the cause of a missing page.
        return RunAsync(
            store => hasBegun ? throw new EventsDeletedException(stream) : store.ReplayAsync(stream, from, to, max, Replay), stopping);

        void Replay(StoredEvent stored)
        {
            hasBegun = true;
            replay(stored);
        }
    }

    public IAsyncEnumerable<StoredEvent> QueryAsync(string stream, long from, long to, TimeSpan? refresh, CancellationToken cancellation) =>
        QueryAsync(stream, from, to, refresh, requiresAll: false, cancellation);

    /// <exception cref="MissedEventsException">It requires all events, and some are deleted.</exception>
    public async IAsyncEnumerable<StoredEvent> QueryAsync(
        string stream, long from, long to, TimeSpan? refresh, bool requiresAll, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (refresh is null && !StreamNames.IsOfActor(stream))
            await IndexAsync(cancellation);
        await foreach (StoredEvent stored in ReadAsync(stream, from, to, refresh, requiresAll, cancellation))
            yield return stored;
    }

    /// <summary>The offset from which a query has the last events of a stream.</summary>
    public async Task<long> StartOfLastAsync(string stream, int count, CancellationToken cancellation)
    {
        long end = await IndexAsync(cancellation) is { } store
            ? await store.Indexer.LastOffsetAsync()
            : (await HeadAsync(stream, cancellation)).Highest;

        // A binary search, because deleted and erased events leave no count. From the high offset on there are too few.
        long low = 0;
        for (long high = end + 1; low + 1 < high;)
        {
            long middle = low + ((high - low) / 2);
            IAsyncEnumerable<StoredEvent> rest = ReadAsync(stream, middle, end, refresh: null, requiresAll: false, cancellation);
            int found = await rest.Take(count).CountAsync(cancellation);
            (low, high) = found == count ? (middle, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Gives the events of this process their offsets before it ends, unless the store is failing or slow.</summary>
    public Task FlushAsync() => _layouts.Migrated?.Indexer is { IsBehind: true } indexer
        ? indexer.Own.NextAsync().EndsWithinAsync(options.Patience, bucket.Clock)
        : Task.CompletedTask;

    /// <summary>Completes when most actors could recover.</summary>
    public Task ProbeAsync(CancellationToken cancellation) => RunAsync(
        store => store is MultiLogStore logs ? logs.ProbeAsync(cancellation) : store.HeadAsync(StreamNames.Ids, cancellation),
        cancellation);

    /// <summary>Null in layout 1, whose events have their offsets at once.</summary>
    /// <exception cref="AkkaKvException">The store is full.</exception>
    private async Task<MultiLogStore?> IndexAsync(CancellationToken cancellation)
    {
        await RunAsync(
            store => store is MultiLogStore logs
                ? logs.Indexer.All.NextAsync().WaitAsync(cancellation)
                : store.HeadAsync(StreamNames.Ids, cancellation),
            cancellation);
        return await _layouts.ForReadAsync(cancellation) as MultiLogStore;
    }

    private async IAsyncEnumerable<StoredEvent> ReadAsync(
        string stream, long from, long to, TimeSpan? refresh, bool requiresAll, [EnumeratorCancellation] CancellationToken cancellation)
    {
        long start = from;
        for (IEventReader store = await _layouts.ForReadAsync(cancellation); ; store = await SwitchAsync(_layouts.FollowAsync))
        {
            IAsyncEnumerable<StoredEvent> query = stream == StreamNames.All
                ? new AllEventsIndex(await SwitchAsync(_layouts.ForAllEventsAsync), requiresAll).QueryAsync(from, to, refresh, cancellation)
                : store is MultiLogStore logs ? logs.ResumeAsync(stream, start, from, to, refresh, requiresAll, cancellation)
                : store.QueryAsync(stream, from, to, refresh, cancellation);
            await using var events = query.GetAsyncEnumerator(cancellation);
            bool? hasNext;
            while ((hasNext = await events.MoveNextUnlessAsync<LogSealedException>()) == true)
            {
                from = events.Current.PositionIn(stream) + 1;
                yield return events.Current;
            }

            if (hasNext is not null)
                yield break;
        }

        // A migration needs space. A live query waits for it, because its reader may be the one that deletes events.
        async Task<MultiLogStore> SwitchAsync(Func<CancellationToken, Task<MultiLogStore>> step)
        {
            for (; ; await Task.Delay(options.PollInterval, bucket.Clock, cancellation))
            {
                try
                {
                    return await step(cancellation);
                }
                catch (Exception full) when (refresh is not null && JournalBucket.IsFull(full))
                {
                    bucket.Warn($"Live queries wait until {bucket.Name} has space for its migration. {full.Message}");
                }
            }
        }
    }

    private async Task RunAsync(Func<IEventReader, Task> call, CancellationToken cancellation)
    {
        try
        {
            await call(await _layouts.ForReadAsync(cancellation));
        }
        catch (LogSealedException)
        {
            await call(await _layouts.FollowAsync(cancellation));
        }
    }
}
