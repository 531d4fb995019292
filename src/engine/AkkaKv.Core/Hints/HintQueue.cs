using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Hints;

/// <summary>The hints of one target, and the state of their delivery.</summary>
internal sealed class HintQueue(NodeId target)
{
    public NodeId Target { get; } = target;

    /// <summary>The nodes that must acknowledge a hint; a new array when they change. Empty before the first delivery.</summary>
    public NodeId[] Destinations { get; set; } = [];

    /// <summary>Hints that are neither under way nor expiring; some of them may be gone.</summary>
    public Queue<HintMark> Waiting { get; } = new();

    /// <summary>Listed keys that wait or are under way.</summary>
    public int Keys { get; set; }

    /// <summary>Bytes of the objects of those keys.</summary>
    public long Bytes { get; set; }

    public UnlistedHints Unlisted { get; } = new();

    /// <summary>A next batch would find hints, now or after the scan.</summary>
    public bool HasWaiting => (Keys > 0 && Waiting.Count > 0) || Unlisted.Exist;

    /// <summary>The batch that is under way; null between batches.</summary>
    public HintBatch? Batch { get; set; }

    /// <summary>The timer of the next batch; null while a batch is under way, no hint waits, or the target is unreachable.</summary>
    public TimerId? Wake { get; set; }

    /// <summary>Batches since the last delivery that succeeded.</summary>
    public int Failures { get; set; }

    public HintWindow Window { get; set; }

    public bool IsIdle => Batch is null && Wake is null;

    /// <summary>The age of the oldest hint that waits or is under way.</summary>
    public TimeSpan OldestAgeAt(TimeSpan now)
    {
        TimeSpan oldest = now - Unlisted.Oldest ?? TimeSpan.Zero;
        foreach (HintMark mark in Waiting)
            oldest = Older(oldest, mark, now);
        foreach (HintDelivery delivery in Batch?.Deliveries ?? [])
            oldest = Older(oldest, delivery.Mark, now);
        return oldest;
    }

    private static TimeSpan Older(TimeSpan oldest, HintMark mark, TimeSpan now) =>
        !mark.IsGone && mark.AgeAt(now) > oldest ? mark.AgeAt(now) : oldest;

    /// <summary>Takes the next hint that is not gone.</summary>
    public bool TryTake(out HintMark mark)
    {
        while (Waiting.TryDequeue(out mark!))
        {
            if (!mark.IsGone)
                return true;
        }

        return false;
    }

    /// <summary>Takes back a hint that was not delivered, unless it is gone.</summary>
    public void Return(HintMark mark)
    {
        if (!mark.IsGone)
            Waiting.Enqueue(mark);
    }
}

/// <summary>One key for one target.</summary>
internal sealed class HintMark(HintEntry entry, HintQueue queue)
{
    public HintEntry Entry { get; } = entry;

    public HintQueue Queue { get; } = queue;

    /// <summary>The target's time in the record.</summary>
    public long KeptAtMillis { get; set; }

    /// <summary>In the time of this process; negative for the hint of an earlier one.</summary>
    public TimeSpan StoredAt { get; set; }

    /// <summary>The record no longer names the target, or the hint is no longer listed.</summary>
    public bool IsGone { get; set; }

    public TimeSpan AgeAt(TimeSpan now) => now - StoredAt;
}

/// <summary>One key in the ledger.</summary>
internal sealed class HintEntry(StoreKey key)
{
    public StoreKey Key { get; } = key;

    public List<HintMark> Marks { get; } = [];

    public long Bytes { get; set; }

    public int ObjectBytes { get; set; }

    public HintMark? MarkOf(NodeId target) => Marks.Find(mark => mark.Queue.Target == target);
}
