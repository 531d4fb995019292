using System.Collections.Immutable;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Logs;

/// <summary>The entries of a log after a checkpoint, without a gap. The log may have later ones.</summary>
internal sealed record Backlog(long Checkpoint, ImmutableArray<BacklogEntry> Entries, long Bytes)
{
    public long Last => Checkpoint + Entries.Length;

    public Backlog With(BacklogEntry entry)
    {
        Invariant.Require(entry.Value.Number == Last + 1, "a backlog has no gap", (Last, entry.Value.Number));
        return new(Checkpoint, Entries.Add(entry), Bytes + entry.Bytes);
    }

    public Backlog After(long checkpoint)
    {
        if (checkpoint <= Checkpoint)
            return this;
        ImmutableArray<BacklogEntry> rest = checkpoint < Last ? Entries[(int)(checkpoint - Checkpoint)..] : [];
        return new Backlog(checkpoint, rest, rest.Sum(static entry => (long)entry.Bytes));
    }

    public IEnumerable<LoggedChange> ChangesOf(string stream) => Entries.SelectMany(entry => entry.ByStream[stream]);
}

internal sealed class BacklogEntry(LogEntry entry)
{
    public LogEntry Value => entry;

    public int Bytes { get; } = entry.CalculateSize();

    public IEnumerable<LoggedChange> Changes =>
        entry.Changes.Select(change => new LoggedChange(change.CarriedFrom > 0 ? change.CarriedFrom : entry.Number, change));

    public ILookup<string, LoggedChange> ByStream => field ??= Changes.ToLookup(static logged => logged.Change.Stream);
}

/// <remarks>The entry is the first that had the change.</remarks>
internal readonly record struct LoggedChange(long Entry, Change Change)
{
    /// <summary>Those changes of a stream that belong to its claim, each once and in order. The stream has the earlier claims'.</summary>
    public static LoggedChange[] OfClaim(StreamHead head, IEnumerable<LoggedChange> changes) =>
        [.. changes.Where(one => one.Change.Claim == head.Claim).DistinctBy(static one => one.Entry).OrderBy(static one => one.Entry)];

    public bool IsMissingIn(StreamHead head) => Change.IsRelease || Change.Highest > head.Highest || head.Applied == 0;

    /// <summary>Applies all but the events.</summary>
    public void Advance(StreamHead head)
    {
        if (Change.IsRelease)
            (head.Claim, head.ReleasedAt) = (0, new LogPosition { Log = head.Log, Number = Entry });
        else
            head.Applied = Math.Max(head.Applied, 1);
        if (Change.Highest > head.Highest)
            (head.Highest, head.AppendId) = (Change.Highest, Change.AppendId);
    }
}
