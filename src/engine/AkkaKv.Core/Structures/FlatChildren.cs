using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>A cursor over children that are one entry each, in the order of their names. It reads the pages in place.</summary>
/// <remarks>Invariant: the runs from <c>_first</c> on have entries left, and are sorted by their next names.</remarks>
internal sealed class FlatChildren
{
    private readonly RunCursor[] _runs;
    private int _first;

    /// <param name="runs">As in <see cref="NameOrder"/>: the entries of each length of names, and the place of the name in them.</param>
    public FlatChildren((DotView Entries, (int Start, int Bytes) Name)[] runs)
    {
        _runs = [.. runs.Where(static run => run.Entries.Count > 0).Select(static run => new RunCursor(run.Entries, run.Name))];
        Array.Sort(_runs, static (left, right) => left.Name.SequenceCompareTo(right.Name));
    }

    public ReadOnlySpan<byte> Name => _runs[_first].Name;

    public VersionedValue Entry => _runs[_first].Entry;

    /// <summary>The length of the path of the child.</summary>
    public int SlotBytes => _runs[_first].SlotBytes;

    /// <summary>Moves to the next child, which must exist.</summary>
    public void Advance()
    {
        RunCursor moved = _runs[_first];
        if (!moved.TryAdvance())
        {
            _first++;
            return;
        }

        // Names mostly have few lengths, and the next one is often in the same run. So an insertion beats a heap.
        int at = _first;
        for (; at + 1 < _runs.Length && _runs[at + 1].Name.SequenceCompareTo(moved.Name) < 0; at++)
            _runs[at] = _runs[at + 1];
        if (at > _first)
            _runs[at] = moved;
    }

    private sealed class RunCursor(DotView entries, (int Start, int Bytes) name)
    {
        private ArraySegment<VersionedValue> _page = entries.PageFrom(0);
        private int _pageStart;
        private int _at;

        public VersionedValue Entry => _page[_at];

        public ReadOnlySpan<byte> Name => Entry.Path.Span.Slice(name.Start, name.Bytes);

        public int SlotBytes => name.Start + name.Bytes;

        public bool TryAdvance()
        {
            if (++_at < _page.Count)
                return true;
            _pageStart += _page.Count;
            (_page, _at) = (entries.PageFrom(_pageStart), 0);
            return _page.Count > 0;
        }
    }
}
