using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Ordering;

/// <summary>The operations of one key at its primary. Those that wait together share a write, so a hot key gets cheaper.</summary>
internal sealed class KeyQueue(StoreKey key)
{
    private const int BatchOperationsMax = 256;

    public StoreKey Key => key;

    public List<OrderRequest> Waiting { get; } = new(capacity: 1);

    /// <summary>Null between two writes.</summary>
    public OrderedWrite? Write { get; set; }

    /// <summary>The hold for which the key is reserved; null for none.</summary>
    public OrderRequest? Holder { get; private set; }

    public TimeSpan HeldUntil { get; private set; }

    /// <summary>It has taken a write of a pipeline.</summary>
    public bool IsPipelined { get; set; }

    /// <summary>It has taken an operation of a hold, which overtakes others.</summary>
    public bool HasHolds { get; set; }

    public bool IsInUse => Write is not null || Holder is not null;

    public void Reserve(OrderRequest hold, TimeSpan until) => (Holder, HeldUntil) = (hold, until);

    public void Release() => Holder = null;

    /// <summary>The operations of the next write; null when none may run.</summary>
    /// <param name="isHandingOver">Only transactions that have begun may continue.</param>
    public List<OrderRequest>? TakeBatch(bool isHandingOver)
    {
        int first = 0, count = 1;
        while (first < Waiting.Count && !MayRun(Waiting[first].Operation, isHandingOver))
            first++;
        if (first == Waiting.Count)
            return null;
        while (Waiting[first].Operation.Hold == 0 && count < BatchOperationsMax && first + count < Waiting.Count
            && Waiting[first + count] is { Operation.Hold: 0 } next && next.W == Waiting[first].W)
            count++;
        List<OrderRequest> batch = Waiting.GetRange(first, count);
        Waiting.RemoveRange(first, count);
        return batch;
    }

    /// <summary>Leaves the rest of a batch to the next write.</summary>
    public void TakeBack(List<OrderRequest> batch, int kept)
    {
        Waiting.InsertRange(0, batch[kept..]);
        batch.RemoveRange(kept, batch.Count - kept);
    }

    private bool MayRun(OrderedOperation operation, bool isHandingOver) => Holder is not null
        ? operation.Hold == Holder.Operation.Hold
        : !isHandingOver || operation is { Hold: > 0 } and not HoldOperation { HoldsOthers: false };
}
