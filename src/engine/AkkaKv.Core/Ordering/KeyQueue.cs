using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;

namespace AkkaKv.Core.Ordering;

/// <summary>The operations of one key at its primary. Those that wait together share a write, so a hot key gets cheaper.</summary>
internal sealed class KeyQueue
{
    private const int BatchOperationsMax = 256;

    private int _pageMisses;

    // So many of the next operations get a write each.
    private int _separated;

    public StoreKey Key { get; set; } = null!;

    /// <summary>Its place among the queues of its partition.</summary>
    public LinkedListNode<KeyQueue> Place => field ??= new(this);

    public List<OrderRequest> Waiting { get; } = new(capacity: 1);

    /// <summary>Null between two writes.</summary>
    public OrderedWrite? Write { get; set; }

    /// <summary>The last write of a pipeline that it has taken; null for none.</summary>
    public OrderRequest? LastPipelined { get; set; }

    public bool IsPipelined => LastPipelined is not null;

    /// <summary>A write of a pipeline has not begun, although later ones may have.</summary>
    public bool HoldsUpPipeline => IsPipelined && Waiting.Contains(LastPipelined, ReferenceEqualityComparer.Instance);

    /// <summary>No write begins before <see cref="PageArrived"/>.</summary>
    public bool AwaitsPage { get; set; }

    /// <summary>A handler is beginning its writes, and also begins the next one if this one ends at once.</summary>
    public bool IsStarting { get; set; }

    /// <inheritdoc cref="ColdPages.TryRun"/>
    public bool TryRunWarm(IActorContext context, Action work)
    {
        AwaitsPage = !PageStore.Of(context).Cold.TryRun(context, ref _pageMisses, new PageArrived(Key), work);
        return !AwaitsPage;
    }

    /// <summary>Prepares an empty queue for another key.</summary>
    public void Clear() => (Key, LastPipelined, AwaitsPage, _pageMisses, _separated) = (null!, null, false, 0, 0);

    /// <summary>Moves the operations of the next write into its list.</summary>
    public void TakeBatch(List<OrderRequest> batch)
    {
        (int count, int countMax, _separated) = (1, _separated > 0 ? 1 : BatchOperationsMax, Math.Max(0, _separated - 1));
        while (count < countMax && count < Waiting.Count && Waiting[count].Votes == Waiting[0].Votes)
            count++;
        for (int at = 0; at < count; at++)
            batch.Add(Waiting[at]);
        Waiting.RemoveRange(0, count);
    }

    /// <summary>Takes back a whole batch that was refused, so that each of its operations is tried alone.</summary>
    public void Separate(List<OrderRequest> batch)
    {
        _separated = batch.Count;
        TakeBack(batch, kept: 0);
    }

    /// <summary>Leaves the rest of a batch to the next write.</summary>
    public void TakeBack(List<OrderRequest> batch, int kept)
    {
        Waiting.InsertRange(0, batch[kept..]);
        batch.RemoveRange(kept, batch.Count - kept);
    }
}
