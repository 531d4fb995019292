using AkkaKv.Api;

namespace AkkaKv.Serving.Budget;

/// <summary>
/// Bounds the bytes of loaded objects until clients have received them. One object that is
/// too large for the budget may be held beside it, so that every key can be read.
/// </summary>
/// <param name="node">Its limits are the bounds.</param>
internal sealed class ResponseBudget(IAkkaKvNode node)
{
    /// <summary>An object of up to this size is read without a reservation; the number of requests bounds them.</summary>
    public const long SmallBytes = 64 << 10;

    // 2 MiB on a node with 512 MiB, and 11 MiB on a large one.
    private const int LoadingShare = 22;

    private long bytes;
    private int largeHeld;

    /// <summary>The options of a read that loads only small objects.</summary>
    public static RequestOptions SmallRead { get; } = new() { ObjectBytesMax = SmallBytes };

    /// <summary>Bytes held.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>Orders the reads that hold a reservation.</summary>
    public LoadingQueue Loading { get; } = new(() => node.Limits.ResponseBytesInFlightMax / LoadingShare);

    private long BytesMax => node.Limits.ResponseBytesInFlightMax;

    /// <summary>A reservation of 0 bytes.</summary>
    public ResponseLease Open() => new(this);

    /// <summary>The error for a read that the budget has no space for.</summary>
    public KvError Busy()
    {
        node.CountShedRequest();
        return NodeErrors.AtLimit($"{BytesMax} bytes of responses in flight (Limits:ResponseBytesInFlightMax)");
    }

    internal bool TryAdd(long count, bool leavesHalf = false)
    {
        if (Interlocked.Add(ref bytes, count) <= (leavesHalf ? BytesMax / 2 : BytesMax))
            return true;
        Interlocked.Add(ref bytes, -count);
        return false;
    }

    internal void Remove(long count) => Interlocked.Add(ref bytes, -count);

    /// <summary>Takes the single place for an object that does not fit in the budget.</summary>
    internal bool TryHoldLarge(long count) => count > BytesMax / 2 && Interlocked.CompareExchange(ref largeHeld, 1, 0) == 0;

    internal void RemoveLarge() => Volatile.Write(ref largeHeld, 0);
}

/// <summary>What one request holds of the budget. Disposing it gives everything back.</summary>
internal sealed class ResponseLease(ResponseBudget budget) : IDisposable
{
    private long held;
    private bool isLarge;

    /// <summary>The lease may not use the last half of the budget, which stays for other clients.</summary>
    public bool LeavesHalf { get; set; }

    /// <summary>Changes the reservation to this many bytes; false leaves it as it was.</summary>
    public bool TryHold(long count)
    {
        if (isLarge)
            return true;
        long more = count - held;
        if (more <= 0)
        {
            budget.Remove(-more);
        }
        else if (!budget.TryAdd(more, LeavesHalf))
        {
            isLarge = budget.TryHoldLarge(count);
            if (!isLarge)
                return false;
            budget.Remove(held);
            count = 0;
        }

        held = count;
        return true;
    }

    public void Dispose()
    {
        budget.Remove(held);
        held = 0;
        if (isLarge)
            budget.RemoveLarge();
        isLarge = false;
    }
}
