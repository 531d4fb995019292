using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Reaping.Legacy;

/// <summary>One pass over the keys of a partition: the current part of the scan and the dead keys found so far.</summary>
internal sealed class ReapSweep
{
    private IReadOnlyList<StoreKey> _part = [];
    private int _next;

    /// <summary>The cursor of the next part of the scan; −1 after the last part.</summary>
    public long Cursor { get; private set; }

    /// <summary>Null unless the node is short of space.</summary>
    public TimeSpan? ShortGrace { get; init; }

    public ReapWaits Waits { get; } = new();

    public List<DeadKey> Batch { get; } = [];

    /// <summary>The number of dead keys found.</summary>
    public int Dead { get; set; }

    public void Take(IReadOnlyList<StoreKey> part, long cursor)
    {
        _part = part;
        _next = 0;
        Cursor = cursor;
    }

    public bool TryNext(out StoreKey key)
    {
        bool any = _next < _part.Count;
        key = any ? _part[_next++] : null!;
        return any;
    }
}
