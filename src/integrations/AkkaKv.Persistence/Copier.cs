using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence;

/// <summary>One call of a copy. Its only progress is the target's highest sequence number of each entity.</summary>
internal sealed class Copier(PluginClient source, PluginClient target)
{
    private const int WindowEvents = 500;
    private const int WriteBytesMax = 64 << 10;

    private readonly HashSet<string> _ids = [];
    private long _events;
    private long _snapshots;
    private long _written;
    private long _lostManifests;

    public async Task<JournalCopyResult> RunAsync(IEnumerable<string> moreIds)
    {
        // Fails before the first write if the target cannot be verified.
        await target.Events(tag: null).AnyAsync(source.Cancellation);

        // These come first, so that a projection that has caught up continues after their deleted events.
        _ids.UnionWith(moreIds.Concat(await source.Ids().ToListAsync(source.Cancellation)));
        var emptied = new ConcurrentDictionary<string, bool>();
        await Scheduler.Pool.ForEachAsync(_ids, async id =>
        {
            if (await source.ReplayAsync(id, 0, long.MaxValue, max: 1) is ([], var highest) && emptied.TryAdd(id, true))
                await CopyDeletionAsync(id, [], highest);
        });
        await foreach (EventEnvelope[] window in source.Events(tag: null).Chunk(WindowEvents).WithCancellation(source.Cancellation))
            await CopyAsync(window);
        await Scheduler.Pool.ForEachAsync(_ids, async id =>
        {
            await CompareAsync(id, copiesDeletion: !emptied.ContainsKey(id));
            await CopySnapshotsAsync(id);
        });
        (Dictionary<string, long> expected, Dictionary<string, long> found) = (await TagSumsAsync(source), await TagSumsAsync(target));
        if (_ids.FirstOrDefault(id => expected.GetValueOrDefault(id) != found.GetValueOrDefault(id)) is { } other)
            throw Difference(other, "tags");
        return new JournalCopyResult(_ids.Count, _events, _snapshots, _written) { LostManifests = _lostManifests };
    }

    private static InvalidDataException Difference(string id, string what) => new(
        $"The {what} of '{id}' differ between the two plugins. If the source's actors still run, stop them and repeat the copy. "
            + "Otherwise the target has its own entity with this id, its serializer omits a part of them, "
            + "or the source's query of all events is incomplete.");

    private static async Task<Dictionary<string, long>> TagSumsAsync(PluginClient side) => await side.Events(tag: null)
        .AggregateBy(
            static one => one.PersistenceId,
            0L,
            static (sum, one) => sum + (one.Tags ?? []).Sum(tag => (long)HashCode.Combine(one.SequenceNr, tag)))
        .ToDictionaryAsync(cancellationToken: side.Cancellation);

    // A write begins when the one before is acknowledged, so that the target has the source's order.
    private async Task CopyAsync(EventEnvelope[] window)
    {
        _ids.UnionWith(window.Select(static one => one.PersistenceId));
        var missing = new ConcurrentDictionary<(string Id, long Number), IPersistentRepresentation>();
        await Scheduler.Pool.ForEachAsync(window.GroupBy(static one => one.PersistenceId), async entity =>
        {
            foreach (IPersistentRepresentation one in await MissingAsync(entity.Key, entity.Last().SequenceNr))
                missing[(entity.Key, one.SequenceNr)] = one;
        });
        (List<IPersistentRepresentation> write, long bytes) = ([], 0);
        foreach (EventEnvelope envelope in window)
        {
            if (!missing.TryRemove((envelope.PersistenceId, envelope.SequenceNr), out IPersistentRepresentation? one))
                continue;

            // This also makes the target write with the source's serializer.
            int size = source.EventCodec.Serialize(one.Payload).Data.Length;
            if (write is [.., var last] && (last.PersistenceId != one.PersistenceId || bytes + size > WriteBytesMax))
                await FlushAsync();
            object payload = envelope.Tags is { Length: > 0 } tags ? new Tagged(one.Payload, tags) : one.Payload;
            var copy = new CopiedEvent(payload, one.PersistenceId, one.SequenceNr, envelope.Timestamp);
            write.Add(copy with { Manifest = one.Manifest, WriterGuid = one.WriterGuid });
            bytes += size;
        }

        if (write.Count > 0)
            await FlushAsync();

        async Task FlushAsync()
        {
            await target.WriteAsync(write.ToImmutableList());
            (_written, write, bytes) = (_written + write.Count, [], 0);
        }
    }

    // A replay has the manifest and the writer, which an envelope lacks. The target's last event must be the source's.
    private async Task<IEnumerable<IPersistentRepresentation>> MissingAsync(string id, long to)
    {
        long highest = await target.HighestAsync(id);
        if (highest >= to)
            return [];
        IPersistentRepresentation[] events = (await source.ReplayAsync(id, highest, to, WindowEvents + 1)).Events;
        if (events is [var first, ..] && first.SequenceNr == highest)
            RequireEqual(id, [first], (await target.ReplayAsync(id, highest, highest, 1)).Events);
        return events.Where(one => one.SequenceNr > highest);
    }

    // An entity without events keeps its sequence number by an event that is deleted at once.
    private async Task CopyDeletionAsync(string id, IPersistentRepresentation[] first, long highest)
    {
        long deletedTo = first is [var kept, ..] ? kept.SequenceNr - 1 : highest;
        if (deletedTo == 0)
            return;
        long copiedTo = await target.HighestAsync(id);
        if (copiedTo > highest)
            throw Difference(id, "sequence numbers");
        if (copiedTo < deletedTo)
            await target.WriteAsync([new Persistent(Array.Empty<byte>(), deletedTo, id, writerGuid: $"{Guid.NewGuid()}")]);
        await target.DeleteAsync(id, deletedTo);
    }

    private async Task CompareAsync(string id, bool copiesDeletion)
    {
        for (long from = 0; ;)
        {
            (IPersistentRepresentation[] expected, long highest) = await source.ReplayAsync(id, from, long.MaxValue, WindowEvents);
            if (from == 0 && copiesDeletion)
                await CopyDeletionAsync(id, expected, highest);
            IPersistentRepresentation[] found = (await target.ReplayAsync(id, from, long.MaxValue, WindowEvents)).Events;
            RequireEqual(id, expected, found);
            int lost = expected.Where((one, index) => !string.IsNullOrEmpty(one.Manifest) && one.Manifest != found[index].Manifest).Count();
            Interlocked.Add(ref _lostManifests, lost);
            if (expected.Length == 0)
                return;
            Interlocked.Add(ref _events, expected.Length);
            from = expected[^1].SequenceNr + 1;
        }
    }

    // A plugin gives an event without a timestamp the present time.
    private void RequireEqual(string id, IPersistentRepresentation[] expected, IPersistentRepresentation[] found)
    {
        bool areEqual = expected.Length == found.Length && expected.Zip(found).All(pair => pair is var (one, copy)
            && one.SequenceNr == copy.SequenceNr && (one.Timestamp == 0 || one.Timestamp == copy.Timestamp)
            && source.EventCodec.AreEqual(one.Payload, copy.Payload));
        if (!areEqual)
            throw Difference(id, "events");
    }

    private async Task CopySnapshotsAsync(string id)
    {
        long to = long.MaxValue;
        for (int count = 0; count < SnapshotStorage.SnapshotsMax && await source.LoadAsync(id, to) is { } snapshot; count++)
        {
            if (!await HasAsync(snapshot))
            {
                // Makes the target write with the source's serializer.
                _ = source.SnapshotCodec.SerializerOf(snapshot.Snapshot);
                await target.SaveAsync(snapshot);
                if (!await HasAsync(snapshot))
                    throw Difference(id, "snapshots");
            }

            Interlocked.Increment(ref _snapshots);
            to = snapshot.Metadata.SequenceNr - 1;
        }
    }

    // Some databases round the time of a snapshot.
    private async Task<bool> HasAsync(SelectedSnapshot snapshot) =>
        await target.LoadAsync(snapshot.Metadata.PersistenceId, snapshot.Metadata.SequenceNr) is { } copy
        && copy.Metadata.SequenceNr == snapshot.Metadata.SequenceNr && source.SnapshotCodec.AreEqual(snapshot.Snapshot, copy.Snapshot)
        && (copy.Metadata.Timestamp - snapshot.Metadata.Timestamp).Duration() < TimeSpan.FromSeconds(1);
}
