namespace AkkaKv.Api;

/// <summary>One of a key's concurrent values.</summary>
/// <param name="Tag">The permanent name of this value: the dot of its write, as text.</param>
/// <param name="Value">The bytes as they were written.</param>
/// <param name="ContentType">The type of the bytes as the writer named it; null when the writer named none.</param>
/// <param name="WrittenAt">
/// The wall clock of the node that made the write. Merges never use it. Null when it is unknown.
/// </param>
/// <param name="ExpiresAt">When the value stops being visible; null is never.</param>
public sealed record Sibling(
    string Tag,
    ReadOnlyMemory<byte> Value,
    string? ContentType,
    DateTimeOffset? WrittenAt,
    DateTimeOffset? ExpiresAt)
{
    /// <summary>The size of a value that <see cref="RequestOptions.WithoutValues"/> has left out; else 0.</summary>
    public int OmittedBytes { get; init; }

    /// <summary>The size of the value, also when it was left out.</summary>
    public int ValueBytes => Value.Length + OmittedBytes;

    /// <summary>After <see cref="RequestOptions.ForCommands"/>: a structured value for commands.</summary>
    internal IStoredEntries? Entries { get; init; }
}

/// <summary>The result of a read.</summary>
/// <param name="Siblings">
/// The live values: none (not found, or deleted), one, or several concurrent ones, ordered by tag. A delete is not a value: a
/// value that it did not cover is read as if the delete had not happened.
/// </param>
/// <param name="Context">What was read, for the next write of this key; null only when the key was never written.</param>
/// <param name="Quorum">The quorum of the read; null when the node did not report it.</param>
public sealed record EntrySnapshot(IReadOnlyList<Sibling> Siblings, CausalContext? Context, QuorumReport? Quorum)
{
    /// <summary>The result of reading a name that cannot be stored.</summary>
    internal static EntrySnapshot Miss(RequestOptions? options) =>
        new([], null, null) { Part = options?.Part is null ? null : ValuePart.Absent };

    /// <summary>True when there is a live value.</summary>
    public bool Found => Siblings.Count > 0;

    /// <summary>The result of <see cref="RequestOptions.Part"/>; null for other reads.</summary>
    public ValuePart? Part { get; init; }
}

/// <summary>The state of a key without its values: enough for the next write.</summary>
/// <param name="Found">True when there is a live value.</param>
/// <param name="Siblings">The number of concurrent values; 0 when there is none.</param>
/// <param name="Context">What was read, for the next write of this key; null only when the key was never written.</param>
/// <param name="Quorum">The quorum of the read; null when the node did not report it.</param>
public sealed record EntrySummary(bool Found, int Siblings, CausalContext? Context, QuorumReport? Quorum);

/// <summary>An acknowledged write or delete.</summary>
/// <param name="Tag">The tag of the written value; null when the node did not report it, as for a delete over HTTP or an update.</param>
/// <param name="Context">
/// For the writer's next write. Null when the write left concurrent values beside its own: the key must be read first,
/// or the next write would replace values that its writer has not read.
/// </param>
/// <param name="Siblings">
/// The number of concurrent values after the write: at least 1 after a put; after a delete those that it did not cover.
/// </param>
/// <param name="Quorum">The quorum of the write; null when the node did not report it.</param>
public sealed record WriteReceipt(string? Tag, CausalContext? Context, int Siblings, QuorumReport? Quorum)
{
    /// <summary>After an update: a JSON array in UTF-8 with a result for each operation. Empty for other writes.</summary>
    public ReadOnlyMemory<byte> Results { get; init; }
}
