using System.Buffers.Binary;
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
        for (; at + 1 < _runs.Length && _runs[at + 1].IsBefore(moved); at++)
            _runs[at] = _runs[at + 1];
        if (at > _first)
            _runs[at] = moved;
    }

    private sealed class RunCursor
    {
        private readonly DotView _entries;
        private readonly (int Start, int Bytes) _name;
        private ArraySegment<VersionedValue> _page;
        private int _pageStart;
        private int _at;

        // The first eight bytes of the name, padded with zeros. They decide most comparisons.
        private ulong _head;

        public RunCursor(DotView entries, (int Start, int Bytes) name)
        {
            (_entries, _name, _page) = (entries, name, entries.PageFrom(0));
            _head = HeadOf(Name);
        }

        public VersionedValue Entry => _page[_at];

        public ReadOnlySpan<byte> Name => Entry.Path.Span.Slice(_name.Start, _name.Bytes);

        public int SlotBytes => _name.Start + _name.Bytes;

        public bool IsBefore(RunCursor other) => _head != other._head ? _head < other._head : Name.SequenceCompareTo(other.Name) < 0;

        public bool TryAdvance()
        {
            if (++_at == _page.Count)
            {
                _pageStart += _page.Count;
                (_page, _at) = (_entries.PageFrom(_pageStart), 0);
                if (_page.Count == 0)
                    return false;
            }

            _head = HeadOf(Name);
            return true;
        }

        private static ulong HeadOf(ReadOnlySpan<byte> name)
        {
            if (BinaryPrimitives.TryReadUInt64BigEndian(name, out ulong head))
                return head;
            for (int at = 0; at < name.Length; at++)
                head |= (ulong)name[at] << (56 - (8 * at));
            return head;
        }
    }
}
