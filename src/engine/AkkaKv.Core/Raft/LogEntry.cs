namespace AkkaKv.Core.Raft;

/// <summary>The name of an entry. Two logs that have the same name are equal up to it (the log matching property).</summary>
/// <param name="Term">The term of the leader that has made the entry.</param>
/// <param name="Index">Its place in the log. Index 1 is the start, which is a state and no entry. The default names an empty log.</param>
internal readonly record struct EntryId(ulong Term, long Index)
{
    public const long StartIndex = 1;

    /// <summary>False for the start, and for an empty log.</summary>
    public bool IsEntry => Index > StartIndex;

    /// <summary>True when a log that ends here is less up to date than one that ends there.</summary>
    /// <remarks>No election has given a start its term. So a start never outranks an entry, which may be committed.</remarks>
    public bool Precedes(EntryId other) => (IsEntry, Term, Index).CompareTo((other.IsEntry, other.Term, other.Index)) < 0;

    public override string ToString() => $"{Term}.{Index}";
}

internal enum EntryKind : byte
{
    /// <summary>The effects of some requests.</summary>
    Data,

    /// <summary>Changes nothing. A leader needs one to commit the entries of earlier terms, and to admit a recovering member.</summary>
    NoOp,

    /// <summary>Ends the log. Only no-ops follow it.</summary>
    Seal,

    /// <summary>Some effects of the next <see cref="Data"/> entry. They are void if the term ends before that.</summary>
    Part,
}

/// <param name="Body">The changed records, which the log does not read.</param>
/// <param name="Outcomes">The requests that have made these changes.</param>
internal sealed record LogEntry(EntryId Id, EntryKind Kind, ReadOnlyMemory<byte> Body, RequestOutcome[] Outcomes)
{
    // So that empty entries count against the limits too.
    private const int OverheadBytes = 32;

    /// <summary>Each member syncs it at once, at any durability, because something waits for its commit.</summary>
    public bool NeedsSync { get; init; } = true;

    /// <summary>The host's decoded form of the body, so that it decodes each entry once. Null before that.</summary>
    public object? Decoded { get; set; }

    public bool HasBody => Kind is EntryKind.Data or EntryKind.Part;

    public long Bytes { get; } = OverheadBytes + Body.Length + BytesOf(Outcomes);

    public static long BytesOf(ReadOnlySpan<LogEntry> entries)
    {
        long bytes = 0;
        foreach (LogEntry entry in entries)
            bytes += entry.Bytes;
        return bytes;
    }

    /// <summary>False when an entry changes nothing, by its kind or as a void part.</summary>
    /// <param name="fromIt">The entry, and those after it.</param>
    public static bool TakesEffect(IEnumerable<LogEntry> fromIt) =>
        fromIt.FirstOrDefault(static entry => entry.Kind != EntryKind.Part) is { Kind: EntryKind.Data };

    private static long BytesOf(RequestOutcome[] outcomes)
    {
        long bytes = 0;
        foreach (RequestOutcome outcome in outcomes)
            bytes += OverheadBytes + outcome.Reply.Length;
        return bytes;
    }
}

/// <summary>What a member remembers of the entries that its state includes.</summary>
/// <param name="Last">The last of these entries. It is committed.</param>
/// <param name="SealTerm">The term of the seal among them; 0 for none.</param>
internal readonly record struct LogPrefix(EntryId Last, ulong SealTerm = 0)
{
    /// <summary>The prefix that also has the next entry.</summary>
    public LogPrefix With(LogEntry next) => new(next.Id, next.Kind == EntryKind.Seal ? next.Id.Term : SealTerm);
}
