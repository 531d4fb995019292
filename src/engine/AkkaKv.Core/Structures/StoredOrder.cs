using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The children of a container that exist, in the order of their paths. Ranks come from the summaries of pages.</summary>
internal sealed class StoredOrder
{
    private readonly DotView _entries;

    public StoredOrder(DotView container)
    {
        ArraySegment<VersionedValue> own = container.Own;
        _entries = container.Slice(own.Count, container.Count);
        Count = container.Summary.ChildrenAt(container.Path.Length);
        foreach (VersionedValue entry in own)
            Count -= entry.Content.IsTombstone ? 0 : 1;
    }

    private StoredOrder(DotView entries, int count) => (_entries, Count) = (entries, count);

    public int Count { get; }

    /// <summary>Each child is one entry, as is usual. Then a rank is an index.</summary>
    public bool IsFlat => Count == _entries.Count;

    /// <param name="key">A name with its length, or the start of one.</param>
    /// <param name="orEqual">Also counts the child with this name.</param>
    public int RankOf(ReadOnlySpan<byte> key, bool orEqual = false) =>
        CountIn(0, _entries.IndexOf([.. _entries.Path.Span, .. key], orEqual));

    public IEnumerable<Element> From(int rank)
    {
        if (rank >= Count)
            yield break;
        foreach ((ReadOnlyMemory<byte> name, DotView slot) in _entries.ChildrenFrom(StartOf(rank)))
        {
            if (slot.Exists)
                yield return new Element(name, slot);
        }
    }

    /// <summary>The children by the lengths of their names. Each run is in the order of its names.</summary>
    public List<IChildOrder> Runs()
    {
        var runs = new List<IChildOrder>();
        for (int start = 0, end, left = Count; left > 0; start = end, left -= runs[^1].Count)
        {
            ReadOnlyMemory<byte> path = _entries.At(start).Path;
            (int nameStart, int nameEnd) = EntryPath.NameAt(path.Span, _entries.Path.Length);
            end = _entries.IndexOf(path.Span[..nameStart], orPrefixed: true);
            var children = new StoredOrder(_entries.Slice(start, end), end == _entries.Count ? left : CountIn(start, end));
            runs.Add(new Run(children, path[_entries.Path.Length..nameStart], nameEnd - nameStart));
        }

        return runs;
    }

    private int StartOf(int rank) => IsFlat ? rank : rank == Count ? _entries.Count : SearchStartOf(rank);

    private int SearchStartOf(int rank) =>
        _entries.StartOfChild(_entries.Find(0, (in summary) => summary.ChildrenAt(_entries.Path.Length) > rank));

    private int CountIn(int start, int end) => IsFlat ? end - start : _entries.Slice(start, end).Summary.ChildrenAt(_entries.Path.Length);

    public sealed class Run(StoredOrder children, ReadOnlyMemory<byte> length, int nameBytes) : IChildOrder
    {
        public int Count => children.Count;

        /// <summary>The place of a child's name in the paths of its entries.</summary>
        public (int Start, int Bytes) Name => (children._entries.Path.Length + length.Length, nameBytes);

        public DotView Slice(int start, int end) => children._entries.Slice(children.StartOf(start), children.StartOf(end));

        public int RankOf(ReadOnlySpan<byte> key) =>
            children.RankOf([.. length.Span, .. key[..Math.Min(key.Length, nameBytes)]], orEqual: key.Length > nameBytes);

        public IEnumerable<Element> From(int rank) => children.From(rank);
    }
}
