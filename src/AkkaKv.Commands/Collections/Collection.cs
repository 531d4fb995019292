using System.Collections.Immutable;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

internal enum CollectionType
{
    Hash,
    List,
    Set,
    SortedSet,
}

/// <summary>A field's value, a member, an element, or a counter. Each new instance is a change, also when its value is the same.</summary>
internal sealed record Item(byte[] Value)
{
    public double Score { get; init; }

    /// <summary>Unix milliseconds; null for never.</summary>
    public long? ExpiresAt { get; init; }

    /// <summary>The value is a whole number whose concurrent increments are added.</summary>
    public bool IsCounter { get; init; }

    /// <summary>The stored JSON of a value that is neither a string nor a counter. It keeps its type when it is copied.</summary>
    public byte[]? Json { get; init; }

    /// <summary>The item that this one was before its increments and changes of expiry; null when it had none.</summary>
    public Item? Origin { get; private init; }

    public static Item CounterOf(long number) => new(Request.Digits(number)) { IsCounter = true };

    /// <summary>Only for a counter.</summary>
    public Item CountedTo(long number) => this with { Value = Request.Digits(number), Origin = Origin ?? this };

    /// <summary>Keeps the expiry. A number of a document stays a number.</summary>
    public Item ReplacedBy(byte[] number) =>
        new(number) { ExpiresAt = ExpiresAt, Json = Json is [(byte)'-' or (>= (byte)'0' and <= (byte)'9'), ..] ? number : null };

    public Item ExpiringAt(long? millis) => this with { ExpiresAt = millis, Origin = Origin ?? this };
}

/// <summary>A hash, a list, a set or a sorted set in memory. It is immutable, so a write can compare it with the one read.</summary>
internal sealed record Collection(CollectionType Type)
{
    // The least that the store adds to each item.
    private const int ItemOverheadBytes = 16;

    private static readonly ImmutableSortedDictionary<byte[], Item> NoMembers =
        ImmutableSortedDictionary.Create<byte[], Item>(BytesComparer.Instance, ReferenceEqualityComparer.Instance);

    /// <summary>The fields or members, ordered by their bytes. A list has none.</summary>
    public ImmutableSortedDictionary<byte[], Item> Members { get; private init; } = NoMembers;

    /// <summary>Only a list has elements. None of them appears twice.</summary>
    public ImmutableList<Item> Elements { get; private init; } = [];

    /// <summary>It is stored as one plain value, as earlier releases did, and does not merge.</summary>
    public bool IsWhole { get; init; }

    /// <summary>A lower bound of its stored size.</summary>
    public long Bytes { get; private init; }

    public int Count => Members.Count + Elements.Count;

    public Item? this[byte[] name] => Members.GetValueOrDefault(name);

    /// <summary>Adds or replaces members. A null removes one.</summary>
    public Collection With(params IEnumerable<(byte[] Name, Item? Item)> changes)
    {
        (ImmutableSortedDictionary<byte[], Item>.Builder members, long bytes) = (Members.ToBuilder(), Bytes);
        foreach ((byte[] name, Item? item) in changes)
        {
            bytes += BytesOf(name, item) - BytesOf(name, members.GetValueOrDefault(name));
            if (item is null)
                members.Remove(name);
            else
                members[name] = item;
        }

        return this with { Members = members.ToImmutable(), Bytes = bytes };
    }

    public Collection Without(IEnumerable<byte[]> names) => With(names.Select(static name => (name, (Item?)null)));

    /// <param name="elements">Those that were read must keep their order.</param>
    public Collection WithElements(ImmutableList<Item> elements) =>
        this with { Elements = elements, Bytes = elements.Sum(static element => BytesOf([], element)) };

    private static long BytesOf(byte[] name, Item? item) => item is null ? 0 : ItemOverheadBytes + name.Length + item.Value.Length;
}
