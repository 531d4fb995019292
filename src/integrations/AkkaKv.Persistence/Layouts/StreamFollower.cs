using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Layouts;

/// <summary>Lets one live query wait until its stream may have further events. Create it before the first read.</summary>
internal sealed class StreamFollower(MultiLogStore store, string stream, TimeSpan refresh) : IDisposable
{
    private readonly ChangeSignal _head = store.Cells.Bucket.Changes.Subscribe(stream, refresh);
    private ChangeSignal? _logs;
    private Task? _indexing;

    private JournalBucket Bucket => store.Cells.Bucket;

    /// <summary>For an actor's stream, whose next events appear in its log, or after a new claim in its head.</summary>
    public async Task WaitForEntryAsync(ActorState read, CancellationToken cancellation)
    {
        Task head = _head.WaitAsync();
        if (read.Head.Stage() == ActorStage.Claimed && Bucket.Changes.IsWatching)
        {
            AppendLog log = store.Logs[read.Head.Log].Log;
            using ChangeSignal entries = Bucket.Changes.Subscribe(log.Keys.StateKey, refresh);

            // The queries of all actors in this log share each read.
            for (long known = read.Known; !head.IsCompleted; await Task.WhenAny(head, entries.WaitAsync()).WaitAsync(cancellation))
            {
                Backlog backlog = await log.ReadAsync().WaitAsync(cancellation);
                if (backlog.Checkpoint > known || backlog.After(known).ChangesOf(stream).Any())
                    _head.Set();
                known = backlog.Last;
            }
        }

        await head.WaitAsync(cancellation);
    }

    /// <summary>For a stream that the indexer writes. It indexes some time after each entry, because its writer may have died.</summary>
    public async Task WaitForOffsetAsync(CancellationToken cancellation)
    {
        _logs ??= Bucket.Changes.Subscribe(ChangeFeed.AnyLog, refresh);
        _indexing ??= IndexAsync(Task.CompletedTask);
        Task head = _head.WaitAsync();
        while (await Task.WhenAny(_indexing, head).WaitAsync(cancellation) == _indexing)
        {
            await _indexing;
            _indexing = IndexAsync(_logs.WaitAsync());
        }
    }

    public void Dispose()
    {
        _head.Dispose();
        _logs?.Dispose();
    }

    private async Task IndexAsync(Task entry)
    {
        await entry;
        try
        {
            await store.DelayedIndexing.NextAsync();
        }
        catch (Exception full) when (JournalBucket.IsFull(full))
        {
            // A live query outlasts a full store, because its reader may be the one that deletes events.
            Bucket.Warn($"Live queries lack the last events of {Bucket.Name} until it has space. {full.Message}");
            _logs!.Set();
        }
    }
}
