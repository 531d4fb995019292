using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>A child of a container that exists.</summary>
/// <param name="Key">Its place in an order: a name, a position in a list, or a score with a name.</param>
internal readonly record struct Element(ReadOnlyMemory<byte> Key, DotView Slot);

/// <summary>Children of a container, ordered by the bytes of their keys. Each call costs a search, and what it returns.</summary>
internal interface IChildOrder
{
    int Count { get; }

    /// <summary>The number of children with a lower key.</summary>
    int RankOf(ReadOnlySpan<byte> key);

    IEnumerable<Element> From(int rank);
}

/// <summary>The children that the <see cref="EntryIndex"/> lists.</summary>
/// <param name="nameOf">Gets a sort key and its payload.</param>
internal sealed class IndexOrder(
    IndexKind kind, DotView container, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> nameOf) : IChildOrder
{
    private readonly DotView _keys = EntryIndex.KeysOf(kind, container);

    public int Count => _keys.Count;

    public int RankOf(ReadOnlySpan<byte> key) => _keys.IndexOf([.. _keys.Path.Span, .. key]);

    public IEnumerable<Element> From(int rank) =>
        KeysFrom(rank).Select(one => new Element(one.Key, container[nameOf(one.Key, one.Payload).Span]));

    /// <summary>Reads the index alone.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Payload)> KeysFrom(int rank)
    {
        for (ArraySegment<VersionedValue> page; rank < Count; rank += page.Count)
        {
            foreach (VersionedValue key in page = _keys.PageFrom(rank))
                yield return (key.Path[_keys.Path.Length..], key.Content.Payload);
        }
    }
}
