using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Clients;

namespace AkkaKv.Persistence.Tests.Simulation.Checkers;

/// <summary>After an erasure, no read and no key has the entity, and its old actors store nothing. A new entity with the id is whole.</summary>
/// <remarks>
/// An old actor may continue once a new one has reached its sequence number. A writer that is stopped, or whose write takes effect
/// after an error, may leave a page, a chunk or a part that no read finds.
/// </remarks>
internal static class ErasureChecker
{
    public static IEnumerable<string> Check(Timeline timeline)
    {
        foreach (Read read in timeline.Reads)
        {
            foreach (int number in read.Events.Select(static seen => seen.Append).Distinct())
            {
                if (timeline.Appends.TryGetValue(number, out Append? append) && timeline.MustBeErased(append, read.Began))
                    yield return $"{read} has {append}, which was erased";
            }

            if (read.Highest > 0 && !timeline.Appends.Values.Any(append => append.Highest == read.Highest && append.Began < read.Ended
                && Timeline.BelongsTo(read.Stream, append) && (!append.IsRefused || timeline.MeetsErasure(append)) && !timeline.MustBeErased(append, read.Began)))
                yield return $"{read} ends at {read.Highest}, which only an erased entity had reached";
        }

        foreach (Append append in timeline.Committed.Where(append => IsErasedState(timeline, append.Previous, append.Began, append)))
            yield return $"{append} continues an erased entity";
        Dictionary<int, SnapshotSave> saves = timeline.Calls.OfType<SnapshotSave>().ToDictionary(static save => save.Number);
        foreach (SnapshotLoad load in timeline.Calls.OfType<SnapshotLoad>().Where(static load => load.HasReturned))
        {
            if (saves.TryGetValue(load.Found, out SnapshotSave? save) && IsErasedState(timeline, save.State, load.Began, save))
                yield return $"{load} has found {save}, whose state was erased";
        }

        foreach (IdListing listing in timeline.Calls.OfType<IdListing>().Where(static listing => listing.HasReturned))
        {
            foreach (string id in listing.Ids.Where(id => IsErasedId(timeline, id, listing)))
                yield return $"{listing} has '{id}', which was erased";
        }
    }

    /// <summary>Checks the keys at the end of a run, and that an erasure has taken each event from all streams or from none.</summary>
    public static IEnumerable<string> CheckEnd(Timeline timeline, History history)
    {
        foreach (StoredText text in history.Stored.Where(static text => !text.IsOrphan || !MayBeLeft(text.Key)))
        {
            bool isErased = history.Calls[text.Call - 1] is SnapshotSave save
                ? IsErasedState(timeline, save.State, Call.Never, save)
                : timeline.Appends.TryGetValue(text.Call, out Append? append) && timeline.MustBeErased(append, Call.Never);
            if (isErased)
                yield return $"the key {text.Key} has {history.Calls[text.Call - 1]}, which was erased";
        }

        Read[] audit = Array.FindAll(timeline.Reads, read => read.Began > history.AuditAt && read.HasReturned);
        int[] recovered = [.. audit.Where(static read => read.IsRecovery).SelectMany(static read => read.Events).Select(static seen => seen.Append)];
        foreach (Read read in audit.Where(static read => read.Stream == StreamNames.All || read.Stream == StreamNames.Tags + Workload.Tags[0]))
        {
            foreach (int lacking in recovered.Except(read.Events.Select(static seen => seen.Append)))
                yield return $"{read} lacks {history.Calls[lacking - 1]}, which its actor has";
            foreach (SnapshotLoad load in timeline.Calls.OfType<SnapshotLoad>().Where(load => load.Began > history.AuditAt))
            {
                long loaded = load.Found > 0 ? ((SnapshotSave)history.Calls[load.Found - 1]).SequenceNr : 0;
                foreach (SnapshotSave lost in timeline.Calls.OfType<SnapshotSave>().Where(save => save.Id == load.Id && save.HasReturned
                    && save.SequenceNr > loaded && read.Events.Exists(seen => seen.Append == save.State) && !timeline.MeetsErasure(timeline.Appends[save.State])))
                    yield return $"{load} lacks {lost}, although {read} has its events";
            }
        }
    }

    private static bool MayBeLeft(string key) => key.Split('/') switch
    {
        ["pages" or "chunks" or "parts", ..] or ["events" or "tags", _, _] or ["snapshots", _, _, _] => true,
        _ => false,
    };

    // Whether a call rests on an append that was erased before a time, and no later entity had reached its number.
    private static bool IsErasedState(Timeline timeline, int state, long time, Call call) =>
        timeline.Appends.TryGetValue(state, out Append? erased) && timeline.MustBeErased(erased, time)
        && !timeline.Appends.Values.Any(other => other.Id == erased.Id && other.Number != call.Number && other.Number != state
            && other.Highest >= erased.Highest && other.Began < call.Ended && timeline.MayErase(erased.Id, erased.Began, other.Ended));

    private static bool IsErasedId(Timeline timeline, string id, IdListing listing) => timeline.Calls.OfType<Erase>().Any(
        erase => erase.Ids.Contains(id) && erase.ReturnedAt < listing.Began && !timeline.Calls.Any(
            call => ((call as Append)?.Id ?? (call as SnapshotSave)?.Id) == id && call.ReturnedAt > erase.Began && call.Began < listing.Ended));
}
