using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Clients;

namespace AkkaKv.Persistence.Tests.Simulation.Checkers;

/// <summary>An entity has one history without gaps. The first append of a sequence number wins, and only a later one is refused.</summary>
internal static class AppendChecker
{
    public static IEnumerable<string> Check(Timeline timeline) => timeline.Reads.SelectMany(read => CheckRead(timeline, read))
        .Concat(timeline.Appends.Values.GroupBy(static append => append.Id).SelectMany(entity => CheckEntity(timeline, [.. entity])));

    private static IEnumerable<string> CheckRead(Timeline timeline, Read read)
    {
        (Append? before, long next) = (null, Math.Max(1, read.From));
        foreach (SeenEvent seen in read.Events)
        {
            if (!timeline.Appends.TryGetValue(seen.Append, out Append? append) || !Timeline.BelongsTo(read.Stream, append))
            {
                yield return $"{read} has an event of #{seen.Append}, which no process of its timeline has written there";
                continue;
            }

            if (append.IsRefused && !timeline.MeetsErasure(append))
                yield return $"{read} has {append}, which was refused";
            if (timeline.MustBeDeleted(read.Stream, append, seen, read.Began))
                yield return $"{read} has event {seen.SequenceNr} of {append}, which was deleted";
            if (!StreamNames.IsOfActor(read.Stream))
                continue;

            // A live query begins again after an erasure.
            bool mayRestart = read.IsLive && before is not null && timeline.MayBeErased(before, seen.SeenAt);
            bool followsDeletion = timeline.MayBeDeleted(read.Stream, seen.SequenceNr - 1, seen.SeenAt);
            if (seen.SequenceNr != next && !(mayRestart && seen.SequenceNr == 1) && !(followsDeletion && (mayRestart || seen.SequenceNr > next)))
                yield return $"{read} has event {seen.SequenceNr} instead of {next}";
            (before, next) = (append, seen.SequenceNr + 1);
        }
    }

    private static IEnumerable<string> CheckEntity(Timeline timeline, Append[] appends)
    {
        Append[] committed = Array.FindAll(appends, append => timeline.KnownAt(append) != Call.Never);
        foreach ((int index, Append first) in committed.Index())
        {
            foreach (Append second in committed[(index + 1)..].Where(second => second.Lowest <= first.Highest && first.Lowest <= second.Highest))
            {
                if (!timeline.MayBeErased(first, Math.Max(timeline.KnownAt(first), timeline.KnownAt(second))))
                    yield return $"{first} and {second} were both stored";
            }
        }

        foreach (Append refused in appends.Where(append => append.IsRefused && !timeline.MayErase(append.Id, 0, append.Ended)))
        {
            if (!appends.Any(other => other.Number != refused.Number && !other.IsRefused && other.Began < refused.Ended && other.Highest >= refused.Lowest))
                yield return $"{refused} was refused, although no other append had its numbers";
        }
    }
}
