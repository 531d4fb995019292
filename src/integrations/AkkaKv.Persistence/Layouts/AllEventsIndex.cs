using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using AkkaKv.Persistence.Indexing;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Layouts;

/// <summary>The events of all actors, through the references in the streams "earlier" and "all".</summary>
/// <param name="store">The journal.</param>
/// <param name="requiresAll">A query throws a <see cref="MissedEventsException"/> at a deleted event, unless its entity was erased.</param>
internal sealed class AllEventsIndex(MultiLogStore store, bool requiresAll = false)
{
    private const int WindowMax = 4096;

    // What one actor's share of a window may keep in memory is this, divided by the actors.
    private const int WindowBytesMax = 32 << 20;

    /// <summary>Lists the events of layout 1, actor by actor. Every process computes the same references.</summary>
    public async Task ListEarlierAsync(CancellationToken cancellation)
    {
        long offset = 0;
        var ids = store.QueryAsync(StreamNames.Ids, 0, store.Indexer.FirstOffset, refresh: null, cancellation);
        await foreach (StoredEvent[] some in ids.Select(static id => id.Clone()).Chunk(WindowMax).WithCancellation(cancellation))
        {
            await store.Cells.Bucket.ForEachAsync(some, async reference =>
            {
                StreamHead head = (await store.Cells.ReadAsync<StreamHead>(StreamOf(reference), cancellation)).Value;
                reference.SequenceNr = reference.Count = head.Id == 0 ? head.Highest : head.OldHighest;
            });
            Array.ForEach(some, reference => reference.Offset = offset += (reference.Count + 1) * Indexer.Step);
            if (offset > store.Indexer.FirstOffset)
                throw new NotSupportedException("The sequence numbers from before the migration have too large gaps to list all events.");
            await store.Writer.AppendAsync(StreamNames.Earlier, some);
        }
    }

    public async IAsyncEnumerable<StoredEvent> QueryAsync(
        long from, long to, TimeSpan? refresh, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using StreamFollower? follower = refresh is { } interval ? new StreamFollower(store, StreamNames.All, interval) : null;
        while (true)
        {
            long end = Math.Max(store.Indexer.FirstOffset, (await store.HeadAsync(StreamNames.All, cancellation)).Highest);
            await using var references = ReferencesAsync(from, end, cancellation).GetAsyncEnumerator(cancellation);
            for (int size = 16; await TakeAsync(references, size) is { Count: > 0 } window; size = Math.Min(4 * size, WindowMax))
            {
                await foreach (StoredEvent stored in ResolveAsync(window, from, cancellation))
                {
                    if (stored.Offset > to)
                        yield break;
                    yield return stored;
                }
            }

            from = Math.Max(from, end + 1);
            if (follower is null || from > to)
                yield break;
            await follower.WaitForOffsetAsync(cancellation);
        }
    }

    private static string StreamOf(StoredEvent reference) => StreamNames.Of(StreamNames.Events, reference.PersistenceId);

    // The first sequence number of a reference whose offset is not below this one.
    private static long FirstOf(StoredEvent reference, long from) =>
        reference.SequenceNr - Math.Min(reference.Count - 1, (reference.Offset - Math.Max(from, 0)) / Indexer.Step);

    private static async Task<List<StoredEvent>> TakeAsync(IAsyncEnumerator<StoredEvent> references, int count)
    {
        List<StoredEvent> taken = [];
        while (taken.Count < count && await references.MoveNextAsync())
            taken.Add(references.Current);
        return taken;
    }

    private IAsyncEnumerable<StoredEvent> ReferencesAsync(long from, long to, CancellationToken cancellation) => store
        .ResumeAsync(StreamNames.Earlier, from, from, Math.Min(to, store.Indexer.FirstOffset), refresh: null, requiresAll, cancellation)
        .Concat(store.ResumeAsync(StreamNames.All, from, from, to, refresh: null, requiresAll, cancellation));

    // A rejected event leaves a gap too. The reference is read after the head, because the head may be that of the next entity.
    private async Task RequireNoDeletionAsync(StoredEvent reference, long missing, CancellationToken cancellation)
    {
        StreamHead head = (await store.Cells.ReadAsync<StreamHead>(StreamOf(reference), cancellation)).Value;
        if (head.IsErasing || head.DeletedTo < missing
            || !await ReferencesAsync(reference.Offset, reference.Offset, cancellation).AnyAsync(cancellation))
            return;
        long offset = reference.Offset - (Math.Max(0, reference.SequenceNr - head.DeletedTo) * Indexer.Step);
        throw new MissedEventsException($"'{reference.PersistenceId}' has deleted its event {missing}, which only a tag keeps", offset);
    }

    // Reads each actor of the window once, unless its events exceed its share of the memory.
    private async IAsyncEnumerable<StoredEvent> ResolveAsync(
        List<StoredEvent> window, long from, [EnumeratorCancellation] CancellationToken cancellation)
    {
        ILookup<string, StoredEvent> actors = window.ToLookup(StreamOf);
        var loaded = new ConcurrentDictionary<string, (Queue<StoredEvent> Events, long To)>();
        await store.Cells.Bucket.ForEachAsync(actors, actor => LoadAsync(actor.Key, FirstOf(actor.First(), from)));
        HashSet<long> kept = await KeptAsync(window[0]);
        foreach (StoredEvent reference in window)
        {
            long expected = FirstOf(reference, from);
            for (string stream = StreamOf(reference); ; kept = await KeptAsync(reference))
            {
                (Queue<StoredEvent> events, long to) = loaded[stream];
                while (events.TryPeek(out StoredEvent? next) && reference.SequenceNr - next.SequenceNr is >= 0 and var before)
                {
                    if (requiresAll && expected < next.SequenceNr)
                        await RequireNoDeletionAsync(reference, expected, cancellation);
                    expected = events.Dequeue().SequenceNr + 1;
                    if (kept.Contains(reference.Offset))
                        yield return new StoredEvent(next) { Offset = reference.Offset - (before * Indexer.Step) };
                }

                if (to >= reference.SequenceNr)
                    break;
                await LoadAsync(stream, to + 1);
            }

            if (requiresAll && expected <= reference.SequenceNr)
                await RequireNoDeletionAsync(reference, expected, cancellation);
        }

        // An id may have been erased and used again since its reference was read. An erasure removes the references first,
        // so one that still exists after a load names the loaded events.
        ValueTask<HashSet<long>> KeptAsync(StoredEvent first) => ReferencesAsync(first.Offset, window[^1].Offset, cancellation)
            .Select(static reference => reference.Offset).ToHashSetAsync(cancellationToken: cancellation);

        async Task LoadAsync(string stream, long first)
        {
            (var events, long room) = (new Queue<StoredEvent>(), WindowBytesMax / actors.Count);
            await foreach (StoredEvent stored in store.QueryAsync(stream, first, actors[stream].Last().SequenceNr, null, cancellation))
            {
                events.Enqueue(stored);
                if ((room -= stored.CalculateSize()) < 0)
                    break;
            }

            loaded[stream] = (events, room < 0 ? events.Last().SequenceNr : long.MaxValue);
        }
    }
}
