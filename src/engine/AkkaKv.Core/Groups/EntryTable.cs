using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Groups;

/// <summary>The terms and sizes of a log's stored entries, which have no gaps. Both ends change in constant time for each entry.</summary>
internal sealed class EntryTable(long after)
{
    // The first _freed items are of entries that have left the table. They are never more than half of all.
    private readonly List<(ulong Term, long Bytes)> _items = [];
    private int _freed;

    /// <summary>The index before the first entry.</summary>
    public long After { get; private set; } = after;

    /// <summary>Equal to <see cref="After"/> in an empty table.</summary>
    public long Last => After + _items.Count - _freed;

    public (ulong Term, long Bytes) this[long index]
    {
        get
        {
            Invariant.Require(index > After && index <= Last, "the table has the entry", index);
            return _items[_freed + (int)(index - After - 1)];
        }
    }

    public void Add(ulong term, long bytes) => _items.Add((term, bytes));

    public void RemoveLast() => _items.RemoveAt(_items.Count - 1);

    public void RemoveFirst()
    {
        (After, _freed) = (After + 1, _freed + 1);
        if (_freed <= _items.Count / 2)
            return;
        _items.RemoveRange(0, _freed);
        _freed = 0;
    }
}
