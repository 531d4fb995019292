namespace AkkaKv.Core.Versions;

/// <summary>The entries whose paths begin with one prefix: a map of names to dot stores. It is empty for a name without entries.</summary>
/// <remarks>Entries are ordered by <see cref="EntryPath"/>, so those of a prefix are adjacent. Indexes count from the first.</remarks>
internal readonly struct DotView
{
    private readonly int _start;

    // Set when one page holds all entries, as it does for most slots. Such a view never searches the tree.
    private readonly VersionedValue[]? _page;
    private readonly int _pageOffset;

    public DotView(EntryTree tree) => (Tree, Count) = (tree, tree.Count);

    private DotView(EntryTree tree, int start, int count, ReadOnlyMemory<byte> path, ArraySegment<VersionedValue> first)
    {
        (Tree, _start, Count, Path) = (tree, start, count, path);
        (_page, _pageOffset) = count <= first.Count ? (first.Array ?? [], first.Offset) : default;
    }

    public EntryTree Tree { get; }

    public ReadOnlyMemory<byte> Path { get; }

    public int Count { get; }

    public RankRange Ranks => new(_start, _start + Count);

    /// <summary>Copies them if they lie in several pages. For a container, prefer <see cref="From"/>.</summary>
    public ArraySegment<VersionedValue> All => PageFrom(0) is var first && first.Count == Count ? first : From(0).ToArray();

    /// <summary>The entries with exactly this path, ordered by dot.</summary>
    public ArraySegment<VersionedValue> Own
    {
        get
        {
            (ArraySegment<VersionedValue> first, int count) = (PageFrom(0), 0);
            while (count < Count && (count < first.Count ? first[count] : At(count)).Path.Length == Path.Length)
                count++;
            return count <= first.Count ? first[..count] : Slice(0, count).All;
        }
    }

    public RangeSummary Summary
    {
        get
        {
            if (Count > 0 && (_page is null || Count == Tree.Count))
                return Count == Tree.Count ? Tree.Summary : Tree.Summarize(_start, _start + Count);
            RangeSummary summary = default;
            foreach (VersionedValue entry in PageFrom(0).AsSpan())
                summary.Add(entry);
            return summary;
        }
    }

    /// <summary>True when there is an entry that is not bookkeeping.</summary>
    public bool Exists => Has(isTombstone: false);

    public bool HasBookkeeping => Has(isTombstone: true);

    public DotView this[Part part] => this[[(byte)part]];

    public DotView this[ReadOnlySpan<byte> name] => Under(EntryPath.Join(Path.Span, name));

    public VersionedValue At(int index) => PageFrom(index)[0];

    public IEnumerable<VersionedValue> From(int index)
    {
        for (ArraySegment<VersionedValue> page; index < Count; index += page.Count)
        {
            foreach (VersionedValue entry in page = PageFrom(index))
                yield return entry;
        }
    }

    /// <summary>The entries from an index to the end of its page, or of the view.</summary>
    public ArraySegment<VersionedValue> PageFrom(int index)
    {
        if (_page is not null || index == Count)
            return _page is null ? ArraySegment<VersionedValue>.Empty : new(_page, _pageOffset + index, Count - index);
        ArraySegment<VersionedValue> leaf = Tree.LeafAt(_start + index, out int first);
        return leaf[(_start + index - first)..Math.Min(leaf.Count, _start + Count - first)];
    }

    /// <summary>Some of the entries, under the same path.</summary>
    public DotView Slice(int start, int end) =>
        new(Tree, _start + start, end - start, Path, _page is null ? default : PageFrom(start));

    /// <param name="prefix">From the root.</param>
    public DotView Under(ReadOnlyMemory<byte> prefix) => IndexOf(prefix.Span) is var start && start < Count
        ? GroupAt(start, prefix, PageFrom(start))
        : new DotView(Tree, _start + Count, 0, prefix, default);

    /// <summary>The number of entries with a lower path.</summary>
    /// <param name="orPrefixed">Also counts those that begin with it.</param>
    public int IndexOf(ReadOnlySpan<byte> path, bool orPrefixed = false) => _page is not null || Count == 0
        ? Search(PageFrom(0), path, orPrefixed)
        : Math.Clamp((orPrefixed ? Tree.PrefixEnd(path) : Tree.LowerBound(path)) - _start, 0, Count);

    /// <summary>The first index at which the entries from the start on pass a test; else <see cref="Count"/>.</summary>
    public int Find(int start, SummaryPredicate test) => start >= Count ? Count : Tree.Find(_start + start, _start + Count, test) - _start;

    /// <summary>The names that have entries. An entry with a malformed name is a child by itself.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Name, DotView View)> Children() => ChildrenFrom(Own.Count);

    /// <param name="start">The index of the first entry of a child.</param>
    public IEnumerable<(ReadOnlyMemory<byte> Name, DotView View)> ChildrenFrom(int start)
    {
        for (ArraySegment<VersionedValue> page = default; start < Count;)
        {
            page = page.Count > 0 ? page : PageFrom(start);
            (ReadOnlyMemory<byte> name, DotView child) = ChildAt(start, page);
            (start, page) = (start + child.Count, page[Math.Min(child.Count, page.Count)..]);
            yield return (name, child);
        }
    }

    /// <summary>The children with an entry that passes a test. The others are not read.</summary>
    public IEnumerable<DotView> ChildrenWith(SummaryPredicate test)
    {
        for (int found = Find(Own.Count, test); found < Count;)
        {
            int start = StartOfChild(found);
            DotView child = ChildAt(start, PageFrom(start)).View;
            yield return child;
            found = Find(start + child.Count, test);
        }
    }

    /// <summary>The children with an entry that a vector does not cover. The others are not read.</summary>
    public IEnumerable<DotView> ChildrenUnseenBy(VersionVector seen)
    {
        int next = Own.Count;
        foreach (RankRange unseen in Count == 0 ? [] : Tree.Select([Ranks], new DotFilter(seen, IsCovered: false)))
        {
            while ((next = Math.Max(next, unseen.Start - _start)) < unseen.End - _start)
            {
                int start = StartOfChild(next);
                DotView child = ChildAt(start, PageFrom(start)).View;
                next = start + child.Count;
                yield return child;
            }
        }
    }

    /// <summary>The index of the first entry of the child that holds this one.</summary>
    public int StartOfChild(int index) =>
        At(index).Path is var path && EntryPath.NameAt(path.Span, Path.Length).End is var end && end <= path.Length
            ? IndexOf(path.Span[..end])
            : index;

    /// <summary>The children of a slot.</summary>
    public IEnumerable<(Part Part, DotView View)> Parts() =>
        Children().Select(static child => (child.Name.Length == 1 ? (Part)child.Name.Span[0] : default, child.View));

    /// <summary>The child of a slot that has no other entries, as most have; else null.</summary>
    public (Part Part, DotView View)? OnlyPart() =>
        Count > 0 && PageFrom(0) is var page && page[0].Path.Length > Path.Length
        && ChildAt(0, page) is ({ Length: 1 } name, var view) && view.Count == Count ? ((Part)name.Span[0], view) : null;

    private (ReadOnlyMemory<byte> Name, DotView View) ChildAt(int start, ArraySegment<VersionedValue> page)
    {
        ReadOnlyMemory<byte> path = page[0].Path;
        (int nameStart, int end) = EntryPath.NameAt(path.Span, Path.Length);
        return end <= path.Length
            ? (path[nameStart..end], GroupAt(start, path[..end], page))
            : (path[nameStart..], new DotView(Tree, _start + start, 1, path, page));
    }

    // Most groups have one entry, or none.
    private DotView GroupAt(int start, ReadOnlyMemory<byte> prefix, ArraySegment<VersionedValue> page)
    {
        bool isShort = page.Count > 2 && !page[1].Path.Span.StartsWith(prefix.Span);
        int count = Search(isShort ? page[..1] : page, prefix.Span, orPrefixed: true);
        if (count == page.Count && start + count < Count)
            count = IndexOf(prefix.Span, orPrefixed: true) - start;
        return new DotView(Tree, _start + start, count, prefix, page);
    }

    private bool Has(bool isTombstone)
    {
        ArraySegment<VersionedValue> first = PageFrom(0);
        foreach (VersionedValue entry in first.AsSpan())
        {
            if (entry.Content.IsTombstone == isTombstone)
                return true;
        }

        return first.Count < Count && (isTombstone ? Summary.Live < Count : Summary.Live > 0);
    }

    private static int Search(ReadOnlySpan<VersionedValue> entries, ReadOnlySpan<byte> prefix, bool orPrefixed)
    {
        (int low, int high) = (0, entries.Length);
        while (low < high)
        {
            int middle = (low + high) / 2;
            ReadOnlySpan<byte> found = entries[middle].Path.Span;
            int order = found[..Math.Min(found.Length, prefix.Length)].SequenceCompareTo(prefix);
            (low, high) = order < 0 || (order == 0 && orPrefixed) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
