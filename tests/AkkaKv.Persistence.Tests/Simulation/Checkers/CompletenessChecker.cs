using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Clients;

namespace AkkaKv.Persistence.Tests.Simulation.Checkers;

/// <summary>A recovery or a current query has all that a client knew before it began, and whole appends. A live query catches up.</summary>
internal static class CompletenessChecker
{
    public static IEnumerable<string> Check(Timeline timeline) => timeline.Reads.GroupBy(static read => read.Stream)
        .SelectMany(reads => CheckStream(timeline, reads))
        .Concat(timeline.Calls.OfType<IdListing>().Where(static one => one.HasReturned).SelectMany(one => CheckIds(timeline, one)))
        .Concat(timeline.Calls.OfType<SnapshotLoad>().Where(static one => one.HasReturned).SelectMany(one => CheckLoad(timeline, one)));

    private static IEnumerable<string> CheckStream(Timeline timeline, IGrouping<string, Read> reads)
    {
        bool isOfActor = StreamNames.IsOfActor(reads.Key);
        (Append Append, long SequenceNr)[] events = [.. timeline.EventsOf(reads.Key)];
        Dictionary<(int, long), long> offsets = isOfActor ? [] : OffsetChecker.OffsetsOf(timeline, reads);
        foreach (Read read in reads.Where(static read => read.CompleteUpTo > 0))
        {
            HashSet<(int, long)> found = [.. read.Events.Select(static seen => (seen.Append, seen.SequenceNr))];
            foreach ((Append append, long number) in events)
            {
                // Layout 2 gives the events of one append their offsets page by page.
                bool isDue = timeline.KnownAt(append) < read.CompleteUpTo || (isOfActor && found.Contains((append.Number, number - 1)));
                if (!isDue || found.Contains((append.Number, number)))
                    continue;
                long? offset = offsets.TryGetValue((append.Number, number), out long known) ? known : null;
                if ((isOfActor ? number : offset ?? 0) >= read.From && !timeline.MayBeGone(read.Stream, append, number, offset, read.Ended))
                    yield return $"{read} lacks event {number} of {append}";
                if (read.Highest < number && !timeline.MayBeErased(append, read.Ended))
                    yield return $"{read} ends at {read.Highest}, below {append}";
            }
        }
    }

    private static IEnumerable<string> CheckIds(Timeline timeline, IdListing listing) => timeline.Committed
        .Where(append => timeline.KnownAt(append) < listing.Began && !timeline.MayBeErased(append, listing.Ended))
        .Where(append => listing.Ids.Count(id => id == append.Id) != 1)
        .Select(append => $"{listing} does not have '{append.Id}' once");

    private static IEnumerable<string> CheckLoad(Timeline timeline, SnapshotLoad load)
    {
        SnapshotSave[] saves = [.. timeline.Calls.OfType<SnapshotSave>().Where(save => save.Id == load.Id)];
        SnapshotSave? found = Array.Find(saves, save => save.Number == load.Found);
        if (found is null && load.Found > 0)
            return [$"{load} has found #{load.Found}, which no process of its timeline has saved"];
        return saves.Where(save => save.ReturnedAt < load.Began && save.SequenceNr > (found?.SequenceNr ?? 0))
            .Where(save => !timeline.MayBeErased(timeline.Appends[save.State], load.Ended))
            .Select(save => $"{load} has missed {save}");
    }
}
