using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ordering;

/// <summary>The operations of one key at its primary. Those that wait together share a write, so a hot key gets cheaper.</summary>
internal sealed class KeyQueue(StoreKey key)
{
    private const int BatchOperationsMax = 256;

    public StoreKey Key => key;

    public List<OrderRequest> Waiting { get; } = new(capacity: 1);

    /// <summary>Null between two writes.</summary>
    public OrderedWrite? Write { get; set; }

    /// <summary>It has taken a write of a pipeline.</summary>
    public bool IsPipelined { get; set; }

    /// <summary>The operations of the next write.</summary>
    public List<OrderRequest> TakeBatch()
    {
        int count = 1;
        while (count < BatchOperationsMax && count < Waiting.Count && Waiting[count].W == Waiting[0].W)
            count++;
        List<OrderRequest> batch = Waiting.GetRange(0, count);
        Waiting.RemoveRange(0, count);
        return batch;
    }

    /// <summary>Leaves the rest of a batch to the next write.</summary>
    public void TakeBack(List<OrderRequest> batch, int kept)
    {
        Waiting.InsertRange(0, batch[kept..]);
        batch.RemoveRange(kept, batch.Count - kept);
    }
}
