using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Hints;

/// <summary>Keys that are being delivered to one target.</summary>
internal sealed class HintBatch(HintQueue queue, ulong number)
{
    public HintQueue Queue { get; } = queue;

    public ulong Number { get; } = number;

    /// <summary>All deliveries, those that have ended included.</summary>
    public List<HintDelivery> Deliveries { get; } = [];

    public required TimeSpan BegunAt { get; init; }

    public TimerId Timer { get; set; }

    /// <summary>Deliveries that have not ended.</summary>
    public int Left { get; set; }

    /// <summary>The batch sends nothing more and waits for no reply.</summary>
    public bool IsClosed { get; set; }

    /// <summary>At least one hint was delivered and removed from the store.</summary>
    public bool HasProgress { get; set; }

    /// <summary>The target or this node's store refused, so the next batch waits longer.</summary>
    public bool IsPushedBack { get; set; }
}

/// <summary>One key of a batch.</summary>
internal sealed class HintDelivery(HintBatch batch, HintMark mark)
{
    public HintBatch Batch { get; } = batch;

    public HintMark Mark { get; } = mark;

    /// <summary>Bytes counted against the bound while the delivery is under way; the record may change meanwhile.</summary>
    public int Bytes { get; } = mark.Entry.ObjectBytes;

    /// <summary>The record whose object was sent to the destinations; null before.</summary>
    public HintRecord? Sent { get; set; }

    /// <summary>The nodes that it was sent to.</summary>
    public NodeId[] Destinations { get; set; } = [];

    /// <summary>The first destination stores the hint for the target; the others are the reachable owners.</summary>
    public bool IsHandedOver { get; set; }

    /// <summary>The ticket of the first destination; the tickets of the others follow.</summary>
    public ulong Ticket { get; set; }

    /// <summary>Destinations that have not acknowledged.</summary>
    public int Missing { get; set; }
}

/// <summary>Timer: a queue's next batch is due.</summary>
internal sealed record HintWake(NodeId Target) : Message;

/// <summary>Timer: a batch has waited long enough for acknowledgements.</summary>
internal sealed record HintBatchTimeout(NodeId Target, ulong Number) : Message;

/// <summary>Timer: time to look for hints that are too old.</summary>
internal sealed record HintSweep : Message;
