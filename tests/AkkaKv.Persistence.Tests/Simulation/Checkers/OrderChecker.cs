using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Clients;

namespace AkkaKv.Persistence.Tests.Simulation.Checkers;

/// <summary>An event that was acknowledged before another began has the lower offset, unless a process said that its order is open.</summary>
/// <remarks>The events of one actor always keep their order. The query of all events has those from before the migration actor by actor.</remarks>
internal static class OrderChecker
{
    public static IEnumerable<string> Check(Timeline timeline)
    {
        foreach (IGrouping<string, Read> reads in OffsetChecker.StreamsOf(timeline))
        {
            // Among the events with lower offsets: the append that began last, and the last event of each entity.
            Append? latest = null;
            Dictionary<string, (Append Append, long SequenceNr)> entities = [];
            foreach ((int number, long sequenceNr) in OffsetChecker.OffsetsOf(timeline, reads).OrderBy(static one => one.Value).Select(static one => one.Key))
            {
                Append append = timeline.Appends[number];
                if (entities.TryGetValue(append.Id, out var before) && before.SequenceNr >= sequenceNr
                    && !timeline.MayBeErased(before.Append, timeline.KnownAt(append)))
                    yield return $"{reads.Key} has event {before.SequenceNr} of '{append.Id}' before event {sequenceNr}";
                entities[append.Id] = (append, sequenceNr);
                if (append.IsOrderOpen)
                    continue;
                if (latest is not null && append.AcknowledgedAt < latest.Began)
                    yield return $"{reads.Key} has {latest} before {append}, which was acknowledged before the other began";
                if (append.Began > (latest?.Began ?? 0) && (reads.Key != StreamNames.All || !append.PrefersLayout1))
                    latest = append;
            }
        }
    }
}
