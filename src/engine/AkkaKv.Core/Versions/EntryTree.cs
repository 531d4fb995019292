using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>A condition that stays true when further entries are added to the summary.</summary>
internal delegate bool SummaryPredicate(in RangeSummary summary);

/// <summary>An immutable sequence of entries in <see cref="VersionedValue.Order"/>: a B+ tree whose versions share their nodes.</summary>
/// <remarks>
/// A search reads one node of each level. A paged tree loads them as it needs them, so only its event loop may use it, only for the time
/// of a request, and any call may throw <see cref="PageUnavailableException"/>.
/// </remarks>
internal sealed class EntryTree(EntryNode root, IPageSource? source, EntryTree? index = null)
{
    private EntryTree? _index = index;

    // The latest version before this one whose index is known, until this one's is.
    private EntryTree? _indexed;

    // The last range with most of the entries that was summed up. Each command on a sorted set or a stream needs that of its members.
    private WideSummary? _wide;

    private interface ISearch
    {
        ReadOnlySpan<byte> Wanted { get; }

        bool IsBefore(ReadOnlySpan<byte> path, Dot dot);
    }

    public static EntryTree Empty { get; } = new(new EntryNode(Array.Empty<VersionedValue>()), source: null);

    public EntryNode Root => root;

    /// <summary>Null for a tree that is stored within the record of its key.</summary>
    public IPageSource? Source => source;

    public bool IsPaged => source is not null;

    /// <summary>Names the stored version from which this one was made; null for none.</summary>
    public object? Origin { get; init; }

    public int Count => root.Count;

    /// <inheritdoc cref="EntryNode.Bytes"/>
    public long Bytes => root.Bytes;

    /// <inheritdoc cref="EntryNode.Digest"/>
    public ulong Digest => root.Digest;

    public ref readonly RangeSummary Summary => ref root.Summary;

    public RankRange All => new(0, Count);

    /// <summary>The least vector that covers all entries.</summary>
    public VersionVector NewestDots =>
        root.Dots.ToArray().Aggregate(VersionVector.Empty, static (all, one) => all.With(new Dot(one.Writer, one.Max)));

    /// <summary>The <see cref="EntryIndex"/> of these entries.</summary>
    public EntryTree Index
    {
        get
        {
            (_index, _indexed) = (_index ?? BuildIndex(), null);
            return _index;
        }
    }

    public VersionedValue this[int rank] => LeafAt(rank, out int first)[rank - first];

    public static EntryTree Of(ReadOnlySpan<VersionedValue> sorted) => Empty.Splice([], sorted);

    /// <summary>The same entries in new nodes.</summary>
    /// <param name="pages">Null for a tree that is not paged.</param>
    public EntryTree CopyTo(IPageSource? pages) => new EntryTree(Empty.Root, pages).Splice([], [.. In(All)]);

    public ArraySegment<VersionedValue> LeafAt(int rank, out int firstRank)
    {
        Invariant.Require((uint)rank < (uint)Count, "a rank lies within its tree", rank);
        (EntryNode node, firstRank) = (root, 0);
        while (node.Height > 0)
        {
            (EntryNode[] children, int at) = (node.Children, 0);
            while (firstRank + children[at].Count <= rank)
                firstRank += children[at++].Count;
            node = children[at];
        }

        return node.Entries;
    }

    public IEnumerable<VersionedValue> In(RankRange range)
    {
        for (int rank = range.Start; rank < range.End;)
        {
            ArraySegment<VersionedValue> leaf = LeafAt(rank, out int first);
            for (; rank < Math.Min(range.End, first + leaf.Count); rank++)
                yield return leaf[rank - first];
        }
    }

    public VersionedValue[] ToArray(List<RankRange> ranges) => ranges switch
    {
        [] => [],
        [{ Count: 1 } only] => [this[only.Start]],
        _ => [.. ranges.SelectMany(In)],
    };

    /// <summary>The number of entries with a smaller path.</summary>
    public int LowerBound(ReadOnlySpan<byte> path) => CountBefore(new NameSearch(path, default, orEqual: false));

    /// <summary>The rank after the last entry whose path begins with the prefix.</summary>
    public int PrefixEnd(ReadOnlySpan<byte> prefix) => CountBefore(new PrefixSearch(prefix));

    public int RankAfter(EntryName name) => CountBefore(new NameSearch(name.Path.Span, name.Dot, orEqual: true));

    /// <summary>The entries from one name to another, with both.</summary>
    public RankRange RangeOf(EntryName first, EntryName last) =>
        new(CountBefore(new NameSearch(first.Path.Span, first.Dot, orEqual: false)), RankAfter(last));

    public RangeSummary Summarize(int start, int end)
    {
        if (_wide is { } known && known.Range == new RankRange(start, end))
            return known.Summary;
        RangeSummary summary = default;
        if (start < end)
            Accumulate(root, start, end, isFound: null, ref summary);
        if (IsPaged && end - start > Count / 2)
            _wide = new WideSummary(new RankRange(start, end), summary.Detached());
        return summary;
    }

    /// <summary>The first rank at which the condition holds for the entries from the start up to and with it; else the end.</summary>
    public int Find(int start, int end, SummaryPredicate isFound)
    {
        RangeSummary summary = default;
        return start < end && Accumulate(root, start, end, isFound, ref summary) ? start + summary.Count - 1 : end;
    }

    public (ulong Digest, long Bytes) Measure(RankRange range)
    {
        (var upToEnd, var before) = (MeasureFirst(range.End), MeasureFirst(range.Start));
        return (upToEnd.Digest - before.Digest, upToEnd.Bytes - before.Bytes);
    }

    public List<RankRange> Select(List<RankRange> ranges, DotFilter filter)
    {
        List<RankRange> found = [];
        foreach (RankRange range in ranges)
            Select(root, 0, range, filter, found);
        return found;
    }

    public bool Any(RankRange range, DotFilter filter) => range.Count > 0 && Select(root, 0, range, filter, found: null);

    /// <param name="removed">Sorted. Entries that the tree lacks are ignored.</param>
    /// <param name="added">Sorted. Each replaces an entry with its path and dot.</param>
    public EntryTree Apply(ReadOnlySpan<VersionedValue> removed, ReadOnlySpan<VersionedValue> added)
    {
        List<RankRange> ranges = [];
        foreach (VersionedValue entry in removed)
        {
            int rank = CountBefore(new NameSearch(entry.Path.Span, entry.Dot, orEqual: false));
            if (rank < Count && VersionedValue.Compare(this[rank], entry) == 0)
                new RankRange(rank, rank + 1).AppendTo(ranges);
        }

        return Splice(ranges, added);
    }

    public EntryTree RemovePrefix(ReadOnlySpan<byte> prefix) =>
        new RankRange(LowerBound(prefix), PrefixEnd(prefix)) is { Count: > 0 } range ? Splice([range], []) : this;

    /// <summary>As <see cref="Apply"/>. A range costs as much as one entry.</summary>
    public EntryTree Splice(List<RankRange> removed, ReadOnlySpan<VersionedValue> added) => removed.Count == 0 && added.IsEmpty
        ? this
        : new EntryTree(new TreeRewrite(source, CollectionsMarshal.AsSpan(removed), added).ApplyTo(root), source)
        {
            Origin = Origin,
            _indexed = Count == 0 ? null : _index is null ? _indexed : this,
        };

    private EntryTree BuildIndex()
    {
        if (!Summary.Has(EntryIndex.Indexed))
            return Empty;
        EntryTree built = EntryIndex.Of(this, _indexed ?? Empty);
        return IsPaged && !built.IsPaged ? built.CopyTo(source) : built;
    }

    private int CountBefore<TSearch>(scoped TSearch search)
        where TSearch : ISearch, allows ref struct
    {
        if (root.LastFor(search.Wanted) is var end && search.IsBefore(end.Path.Span, end.Dot))
            return Count;
        (EntryNode node, int rank) = (root, 0);
        int low, high;
        while (node.Height > 0)
        {
            EntryNode[] children = node.Children;
            for ((low, high) = (0, children.Length - 1); low < high;)
            {
                int middle = (low + high) / 2;
                EntryName last = children[middle].LastFor(search.Wanted);
                (low, high) = search.IsBefore(last.Path.Span, last.Dot) ? (middle + 1, high) : (low, middle);
            }

            for (node = children[low]; low > 0;)
                rank += children[--low].Count;
        }

        VersionedValue[] entries = node.Entries;
        for ((low, high) = (0, entries.Length); low < high;)
        {
            int middle = (low + high) / 2;
            (low, high) = search.IsBefore(entries[middle].Path.Span, entries[middle].Dot) ? (middle + 1, high) : (low, middle);
        }

        return rank + low;
    }

    // The bounds count from the node's first entry.
    private static bool Accumulate(EntryNode node, int start, int end, SummaryPredicate? isFound, ref RangeSummary summary)
    {
        if (start <= 0 && end >= node.Count)
        {
            RangeSummary before = summary;
            summary.Add(in node.Summary);
            if (isFound is null || !isFound(in summary))
                return false;
            summary = before;
        }

        foreach (VersionedValue entry in node.Height == 0 ? node.Entries.AsSpan(Math.Max(0, start)..Math.Min(end, node.Count)) : [])
        {
            summary.Add(entry);
            if (isFound is not null && isFound(in summary))
                return true;
        }

        foreach (EntryNode child in node.Height > 0 ? node.Children : [])
        {
            if (end > 0 && start < child.Count && Accumulate(child, start, end, isFound, ref summary))
                return true;
            (start, end) = (start - child.Count, end - child.Count);
        }

        return false;
    }

    private (ulong Digest, long Bytes) MeasureFirst(int count)
    {
        if (count == Count)
            return (Digest, Bytes);
        (EntryNode node, ulong digest, long bytes) = (root, 0, 0);
        while (node.Height > 0 && count > 0)
        {
            (EntryNode[] children, int at) = (node.Children, 0);
            for (; children[at].Count <= count; at++)
                (digest, bytes, count) = (digest + children[at].Digest, bytes + children[at].Bytes, count - children[at].Count);
            node = children[at];
        }

        for (int at = 0; at < count; at++)
            (digest, bytes) = (digest + EntryNode.HashOf(node.Entries[at]), bytes + EntryNode.BytesOf(node.Entries[at]));
        return (digest, bytes);
    }

    /// <param name="found">Null ends the search at the first entry, with the result true.</param>
    private static bool Select(EntryNode node, int first, RankRange range, DotFilter filter, List<RankRange>? found)
    {
        range = new RankRange(Math.Max(range.Start, first), Math.Min(range.End, first + node.Count));
        if ((range.Count > 0 ? filter.Takes(node) : false) is { } takesAll)
            return takesAll && Take(range);
        for (int rank = range.Start; node.Height == 0 && rank < range.End; rank++)
        {
            if (filter.Takes(node.Entries[rank - first]) && Take(new RankRange(rank, rank + 1)))
                return true;
        }

        foreach (EntryNode child in node.Height > 0 ? node.Children : [])
        {
            if (Select(child, first, range, filter, found))
                return true;
            first += child.Count;
        }

        return false;

        bool Take(RankRange taken)
        {
            if (found is not null)
                taken.AppendTo(found);
            return found is null;
        }
    }

    private sealed record WideSummary(RankRange Range, RangeSummary Summary);

    private readonly ref struct NameSearch(ReadOnlySpan<byte> wanted, Dot wantedDot, bool orEqual) : ISearch
    {
        public ReadOnlySpan<byte> Wanted { get; } = wanted;

        public bool IsBefore(ReadOnlySpan<byte> path, Dot dot) =>
            path.SequenceCompareTo(Wanted) is not 0 and var order ? order < 0 : dot < wantedDot || (orEqual && dot == wantedDot);
    }

    private readonly ref struct PrefixSearch(ReadOnlySpan<byte> prefix) : ISearch
    {
        public ReadOnlySpan<byte> Wanted { get; } = prefix;

        public bool IsBefore(ReadOnlySpan<byte> path, Dot dot) =>
            path[..Math.Min(path.Length, Wanted.Length)].SequenceCompareTo(Wanted) <= 0;
    }
}
