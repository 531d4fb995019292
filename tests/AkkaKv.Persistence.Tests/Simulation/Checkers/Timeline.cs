using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Clients;

namespace AkkaKv.Persistence.Tests.Simulation.Checkers;

/// <summary>The calls that no restore separates, and what follows from them for each event: it must be there, may be, or must not.</summary>
internal sealed class Timeline
{
    private readonly Dictionary<int, long> _knownAt = [];
    private readonly Erase[] _erasures;
    private readonly Deletion[] _deletions;

    public Timeline(Call[] calls)
    {
        (Calls, Reads) = (calls, [.. calls.OfType<Read>()]);
        (_erasures, _deletions) = ([.. calls.OfType<Erase>()], [.. calls.OfType<Deletion>()]);
        Appends = calls.OfType<Append>().ToDictionary(static append => append.Number);
        foreach (SeenEvent seen in Reads.SelectMany(static read => read.Events))
            _knownAt[seen.Append] = Math.Min(seen.SeenAt, _knownAt.GetValueOrDefault(seen.Append, Call.Never));
        Committed = [.. Appends.Values.Where(append => KnownAt(append) != Call.Never)];
    }

    public Call[] Calls { get; }

    public Read[] Reads { get; }

    public Dictionary<int, Append> Appends { get; }

    /// <summary>The appends that were acknowledged, or that a client has read.</summary>
    public Append[] Committed { get; }

    public long KnownAt(Append append) => Math.Min(append.AcknowledgedAt, _knownAt.GetValueOrDefault(append.Number, Call.Never));

    /// <summary>The committed events that belong into a stream.</summary>
    public IEnumerable<(Append Append, long SequenceNr)> EventsOf(string stream) => Committed
        .Where(append => BelongsTo(stream, append))
        .SelectMany(static append => Enumerable.Sequence(append.Lowest, append.Highest, 1).Select(number => (append, number)));

    public static bool BelongsTo(string stream, Append append) => stream == StreamNames.All
        || (StreamNames.IsOfActor(stream) ? stream.EndsWith($"/{append.Id}", StringComparison.Ordinal) : append.Tags.Contains(stream[5..]));

    public bool HasUnfinishedErasure(string id) => Array.Exists(_erasures, erase => erase.Ids.Contains(id) && EndOf(erase, id) == Call.Never);

    /// <summary>Whether an erasure of the id may have had an effect between two times.</summary>
    public bool MayErase(string id, long from, long to) =>
        Array.Exists(_erasures, erase => erase.Ids.Contains(id) && erase.Began < to && EndOf(erase, id) > from);

    public bool MayBeErased(Append append, long time) => MayErase(append.Id, append.Began, time);

    /// <summary>An append that an erasure meets before its end may be stored again, as the beginning of the next entity.</summary>
    public bool MeetsErasure(Append append) => MayBeErased(append, append.Ended);

    public bool MustBeErased(Append append, long time) => Array.Exists(
        _erasures, erase => erase.Ids.Contains(append.Id) && erase.Began > Math.Max(KnownAt(append), append.Ended) && erase.ReturnedAt < time);

    /// <summary>Whether an event may have left a stream. The offset is null if no client has seen it there.</summary>
    public bool MayBeGone(string stream, Append append, long sequenceNr, long? offset, long time) => MayBeErased(append, time)
        || DeletionsOf(stream, append).Any(one => one.Began < time && one.ReturnedAt > append.Began && one.To >= (IsTag(stream) ? offset ?? 0 : sequenceNr));

    public bool MustBeDeleted(string stream, Append append, SeenEvent seen, long time) => !MeetsErasure(append) && DeletionsOf(stream, append)
        .Any(one => one.Began > KnownAt(append) && one.ReturnedAt < time && one.To >= (IsTag(stream) ? seen.Offset : seen.SequenceNr));

    public bool MayBeDeleted(string stream, long sequenceNr, long time) =>
        Array.Exists(_deletions, one => one.Stream == stream && one.Began < time && one.To >= sequenceNr);

    private static bool IsTag(string stream) => stream.StartsWith(StreamNames.Tags, StringComparison.Ordinal);

    // A tag keeps its copies when their actor deletes events.
    private IEnumerable<Deletion> DeletionsOf(string stream, Append append) =>
        _deletions.Where(one => one.Stream == (IsTag(stream) ? stream : StreamNames.Events + append.Id));

    // An erasure that has failed lasts until a later one has finished it.
    private long EndOf(Erase erase, string id) => erase.HasReturned ? erase.Ended : _erasures
        .Where(later => later.Began > erase.Ended && later.Ids.Contains(id)).Select(static later => later.ReturnedAt).Append(Call.Never).Min();
}
