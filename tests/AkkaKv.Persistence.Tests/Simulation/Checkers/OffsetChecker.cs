using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Clients;

namespace AkkaKv.Persistence.Tests.Simulation.Checkers;

/// <summary>An event has one offset in a stream, and a query returns the offsets in order and skips none.</summary>
internal static class OffsetChecker
{
    public static IEnumerable<string> Check(Timeline timeline) =>
        StreamsOf(timeline).SelectMany(reads => reads.SelectMany(CheckerOf(timeline, OffsetsOf(timeline, reads))));

    /// <summary>The reads of each stream that is ordered by offsets.</summary>
    public static IEnumerable<IGrouping<string, Read>> StreamsOf(Timeline timeline) =>
        timeline.Reads.Where(static read => !StreamNames.IsOfActor(read.Stream)).GroupBy(static read => read.Stream);

    /// <summary>Where these reads first saw each event. It leaves out those that may have been stored twice.</summary>
    public static Dictionary<(int Append, long SequenceNr), long> OffsetsOf(Timeline timeline, IEnumerable<Read> reads) => reads
        .SelectMany(static read => read.Events)
        .DistinctBy(static seen => (seen.Append, seen.SequenceNr))
        .Where(seen => timeline.Appends.TryGetValue(seen.Append, out Append? append) && !timeline.MeetsErasure(append))
        .ToDictionary(static seen => (seen.Append, seen.SequenceNr), static seen => seen.Offset);

    private static Func<Read, IEnumerable<string>> CheckerOf(Timeline timeline, Dictionary<(int Append, long SequenceNr), long> offsets)
    {
        KeyValuePair<(int Append, long SequenceNr), long>[] all = [.. offsets.OrderBy(static one => one.Value)];
        return CheckRead;

        IEnumerable<string> CheckRead(Read read)
        {
            (long last, int next) = (read.From - 1, 0);
            foreach (SeenEvent seen in read.Events)
            {
                if (seen.Offset <= last)
                    yield return $"{read} has offset {seen.Offset} after {last}";
                if (offsets.GetValueOrDefault((seen.Append, seen.SequenceNr), seen.Offset) is var other && other != seen.Offset)
                    yield return $"{read} has event {seen.SequenceNr} of #{seen.Append} at {seen.Offset}, and another query at {other}";
                for (; next < all.Length && all[next].Value < seen.Offset; next++)
                {
                    ((int append, long number), long offset) = all[next];
                    if (offset > last && !timeline.MayBeGone(read.Stream, timeline.Appends[append], number, offset, seen.SeenAt))
                        yield return $"{read} skips offset {offset}, which has event {number} of {timeline.Appends[append]}";
                }

                last = seen.Offset;
            }
        }
    }
}
