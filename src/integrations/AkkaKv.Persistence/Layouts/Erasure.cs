using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Streams;

namespace AkkaKv.Persistence.Layouts;

/// <summary>Removes entities from every key of a journal.</summary>
/// <remarks>
/// A head is marked first and deleted last, so an entity cannot continue in between, and a repeated call finishes.
/// That call may overtake this one, which must then leave the next entity with the id as it is.
/// </remarks>
internal sealed class Erasure(MultiLogStore store, SnapshotStorage snapshots, CancellationToken cancellation)
{
    private readonly IKeyLister _lister = store.Cells.Bucket.Lister;

    // The id of each marked head, by persistence id.
    private readonly ConcurrentDictionary<string, ulong> _marked = new();

    private JournalBucket Bucket => store.Cells.Bucket;

    public async Task RunAsync(IEnumerable<string> streams)
    {
        // 1. Mark: the entities can add nothing, and lose their own events and snapshots.
        await Bucket.ForEachAsync(streams, MarkAsync);
        if (_marked.IsEmpty)
            return;

        // 2. Drain: their events leave the logs, and have offsets up to the last one.
        await Bucket.ForEachAsync(store.Logs, static log => log.DrainAsync());
        long to = await store.Indexer.LastOffsetAsync();

        // Another call may have finished an entity since. The next one with its id may then have offsets below that one.
        await Bucket.ForEachAsync(_marked.Keys, async id =>
        {
            if (!await HasHeadAsync(StreamNames.Of(StreamNames.Events, id), _marked[id]))
                _marked.TryRemove(id, out _);
        });

        // 3. Rewrite the streams of the queries. An id has a lower offset than its events, and is removed after them.
        var ids = store.QueryAsync(StreamNames.Ids, 0, to, refresh: null, cancellation);
        if (await ids.FirstOrDefaultAsync(Matches, cancellation) is { Offset: var from })
        {
            await Bucket.Scheduler.ForEachAsync(
                QueryStreamsAsync(), stream => store.Remover.EraseAsync(stream, from, Matches), cancellation);
            await store.Remover.EraseAsync(StreamNames.Earlier, from < store.Indexer.FirstOffset ? 0 : from, Matches);
            await store.Remover.EraseAsync(StreamNames.Ids, from, Matches);
        }

        // 4. Drop: the ids may be used again.
        await Bucket.ForEachAsync(_marked, entity => DropAsync(StreamNames.Of(StreamNames.Events, entity.Key), entity.Value));

        bool Matches(StoredEvent stored) => stored.Offset <= to && _marked.ContainsKey(stored.PersistenceId);
    }

    // The actor's own events do not name all its tags, because some may have been deleted.
    private async IAsyncEnumerable<string> QueryStreamsAsync()
    {
        var tags = new KeyQuery(Bucket.Name) { Prefix = Encoding.ASCII.GetBytes(StreamNames.Tags) };
        await foreach (EntryKey key in _lister.AllKeysAsync(tags, cancellation))
        {
            if (key.Name.Span.Count((byte)'/') == 1)
                yield return Encoding.ASCII.GetString(key.Name.Span);
        }

        // AsyncEnumerable.Append would continue on the thread pool, and so leave the journal's scheduler.
        yield return StreamNames.All;
    }

    private async Task MarkAsync(string stream)
    {
        Stored<StreamHead> stored = await store.Cells.ReadAsync<StreamHead>(stream, cancellation);
        while ((stored = await store.Actors.ReleaseAsync(stream, stored)) is { Exists: true, Value: { IsErasing: false } head })
        {
            if (head.Stage() == ActorStage.Claimed)
                continue;
            PageWriter.Identify(head, store.Cells);
            head.IsErasing = true;
            (_, stored) = await store.Cells.SwapAsync(stored.Cell, head);
        }

        string id = StreamNames.PersistenceIdOf(stream);
        await snapshots.EraseAsync(id, () => HasHeadAsync(stream, stored.Value.Id), cancellation);
        if (!stored.Exists)
            return;
        await store.Remover.DeleteAsync(stream, stored.Value.Id, stored.Value.Highest);

        // Its events may be in another plugin's journal. All its later snapshots would then be ahead of this head, and be refused.
        if (stored.Value.Highest > 0)
            await store.Actors.Erased.AddAsync(stream);
        _marked[id] = stored.Value.Id;
    }

    // The id 0 means an absent head.
    private async Task<bool> HasHeadAsync(string stream, ulong id) =>
        (await store.Cells.ReadAsync<StreamHead>(stream, cancellation)).Value.Id == id;

    private async Task DropAsync(string stream, ulong id)
    {
        while (await store.Cells.ReadAsync<StreamHead>(stream, cancellation) is var stored && stored.Value.Id == id)
            await store.Remover.DropAsync(stored);
    }
}
