using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>The type of a part of a structured value. The numbers travel between nodes.</summary>
[JsonConverter(typeof(EnumTextConverter<PartKind>))]
public enum PartKind
{
    /// <summary>The key has no structured value, or that has no such path.</summary>
    Absent = 0,

    /// <summary>A JSON scalar.</summary>
    Register = 1,

    /// <summary>A counter.</summary>
    Counter = 2,

    /// <summary>A flag.</summary>
    Flag = 3,

    /// <summary>Its items have names and values.</summary>
    Map = 4,

    /// <summary>Its items have values.</summary>
    List = 5,

    /// <summary>Its items have names.</summary>
    Set = 6,

    /// <summary>A sorted set of Redis, <c>{"$sorted":{…}}</c>. Its items have names, and their scores as values.</summary>
    SortedSet = 7,

    /// <summary>Concurrent values at one path. They are its items.</summary>
    Conflict = 8,
}

/// <summary>The result of a <see cref="PartQuery"/>.</summary>
/// <param name="Kind">The type of the value at the path.</param>
/// <param name="Count">The items of the whole collection, whatever the range; 0 for other kinds.</param>
public sealed record ValuePart(PartKind Kind, long Count = 0)
{
    /// <summary>No value.</summary>
    public static ValuePart Absent { get; } = new(PartKind.Absent);

    /// <summary>The JSON of a register, a counter or a flag; empty for other kinds.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The page. It may have fewer items than the limit although more follow.</summary>
    public IReadOnlyList<PartItem> Items { get; init; } = [];

    /// <summary>Continues after the last item, even if that is removed meanwhile. Null at the end of the range, and for no items.</summary>
    public string? NextCursor { get; init; }

    /// <summary>The expiry that was set at this path; null for none.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>After <see cref="PartQuery.BeginsSnapshot"/>: names the version. It may be null if <see cref="IsComplete"/>.</summary>
    public string? Snapshot { get; init; }

    /// <summary>True when no page follows and no item is left out.</summary>
    public bool IsComplete => NextCursor is null && !Items.Any(static item => item.IsOmitted);

    /// <summary>The result of a <see cref="PartQuery.Command"/>.</summary>
    internal CommandEffect? Effect { get; init; }

    /// <summary>The entries of a strong key that become a snapshot once a majority has agreed. They never leave their node.</summary>
    internal object? Entries { get; init; }

    /// <summary>For a strong key: about the size of its whole structured value.</summary>
    internal int WholeBytes { get; init; }

    /// <summary>About the size of its names and values.</summary>
    internal long Bytes => Value.Length + Items.Sum(static item => (long)item.Value.Length + (item.Name?.Length ?? 0));
}

/// <summary>An item of a collection.</summary>
/// <param name="Rank">Its place in the whole collection, from 0, also in a reverse read.</param>
/// <param name="Name">The name of a field or a member, as in a path; null in a list or a conflict.</param>
/// <param name="Value">Its JSON, without its own expiry; empty for the member of a set.</param>
public sealed record PartItem(long Rank, string? Name, ReadOnlyMemory<byte> Value)
{
    /// <summary>When the item expires; null for never.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The item is a collection that is too large for a page, so <see cref="Value"/> is empty. Read it by its path.</summary>
    public bool IsOmitted { get; init; }
}
