using System.Collections.Concurrent;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Layouts;

/// <summary>Loads and saves snapshots, and refuses those of an actor whose entity was erased while it ran.</summary>
/// <param name="storage">The snapshots.</param>
/// <param name="ids">The journal in the snapshots' bucket, which lists their ids.</param>
/// <param name="events">The journal with the actors' events; usually the same.</param>
internal sealed class EntitySnapshots(SnapshotStorage storage, JournalStore ids, JournalStore events)
{
    private const int KnownMax = 200_000;

    // The entities whose actor here has loaded or saved a snapshot. Without events, only this shows that an actor is outdated.
    private readonly ConcurrentDictionary<string, bool> _known = new();
    private int _added;

    /// <inheritdoc cref="SnapshotStorage.LoadAsync"/>
    public async Task<(SnapshotInfo Info, Payload Payload)?> LoadAsync(
        string id, Func<SnapshotInfo, bool> matches, CancellationToken cancellation)
    {
        (SnapshotInfo, Payload)? found = await storage.LoadAsync(id, matches, cancellation);
        if (found is null)
            _known.TryRemove(id, out _);
        else
            Remember(id);
        return found;
    }

    /// <exception cref="IOException">The entity was erased.</exception>
    public async Task SaveAsync(EntityFence fence, long sequenceNr, long ticks, Payload payload, CancellationToken cancellation)
    {
        (string id, string stream) = (fence.PersistenceId, storage.StreamOf(fence.PersistenceId));
        if (!await CheckAsync(mustBeListed: _known.ContainsKey(id)))
            await ids.RegisterAsync(stream, cancellation);

        // An erasure marks the head, and then deletes the snapshots' index. So the second check finds it, or it removes this upload.
        await storage.SaveAsync(id, sequenceNr, ticks, payload, () => CheckAsync(mustBeListed: true), cancellation);
        Remember(id);

        // Returns whether the id is listed. A snapshot may be ahead of the events if it comes from another store.
        async Task<bool> CheckAsync(bool mustBeListed)
        {
            StreamHead head = await ids.HeadAsync(stream, cancellation);
            StreamHead ofEvents = events == ids ? head : await events.HeadAsync(stream, cancellation);
            fence.Require(ofEvents);
            if ((mustBeListed && head.Applied == 0) || (sequenceNr > ofEvents.Highest && await events.WasErasedAsync(stream)))
                throw new IOException($"'{id}' was erased while its actor ran, so its snapshot was not stored. Start the actor again.");
            return head.Applied > 0;
        }
    }

    /// <exception cref="IOException">The entity was erased.</exception>
    public async Task DeleteAsync(EntityFence fence, Func<SnapshotInfo, bool> matches, CancellationToken cancellation)
    {
        fence.Require(await events.HeadAsync(storage.StreamOf(fence.PersistenceId), cancellation));
        await storage.DeleteAsync(fence.PersistenceId, matches, cancellation);
    }

    private void Remember(string id)
    {
        if (_known.TryAdd(id, true) && Interlocked.Increment(ref _added) % KnownMax == 0)
            _known.Clear();
    }
}
