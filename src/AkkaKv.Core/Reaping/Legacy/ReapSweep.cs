using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Reaping.Legacy;

/// <summary>One pass over the keys of a partition: the current part of the scan and the dead keys found so far.</summary>
internal sealed class ReapSweep
{
    /// <summary>The keys of the current part that it has not read yet.</summary>
    public Queue<StoreKey> Unread { get; set; } = [];

    /// <summary>The cursor of the next part of the scan; −1 after the last part.</summary>
    public long Cursor { get; set; }

    /// <summary>Null unless the node is short of space.</summary>
    public TimeSpan? ShortGrace { get; init; }

    public ReapWaits Waits { get; } = new();

    public List<DeadKey> Batch { get; } = [];

    /// <summary>The number of dead keys found.</summary>
    public int Dead { get; set; }
}
