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

    // Event loops load, check and copy the bytes of large objects, and every small request waits behind them. So they load only this part
    // of the budget at one time: 2 MiB on a node with 512 MiB, and 11 MiB on a large one.
    private const int LoadingShare = 22;

    private readonly TurnQueue largeReads = new(node, () => node.Limits.ResponseBytesInFlightMax / LoadingShare);
    private long bytes;
    private int largeHeld;
    private int placesLent;

    /// <summary>The options of a read that loads only small objects.</summary>
    public static RequestOptions SmallRead { get; } = new() { ObjectBytesMax = SmallBytes };

    /// <summary>Bytes held.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>The large reads that wait for their turn.</summary>
    public int Waiting => largeReads.Count;

    /// <summary>The places of the <see cref="RequestGate"/> that waiting reads leave to other requests.</summary>
    public int PlacesLent => Volatile.Read(ref placesLent);

    private long BytesMax => node.Limits.ResponseBytesInFlightMax;

    /// <summary>A reservation of 0 bytes.</summary>
    /// <param name="hasPlace">The request has a place of the <see cref="RequestGate"/>.</param>
    public ResponseLease Open(bool hasPlace = false) => new(this) { HasPlace = hasPlace };

    /// <summary>Runs a large read in its turn. It waits for that at most as long as it may take itself.</summary>
    /// <param name="lease">Holds the memory of the read from then on, instead of what it has held before.</param>
    /// <param name="objectBytes">The bytes that the read loads.</param>
    /// <param name="copies">How many times it has them in memory.</param>
    /// <param name="timeout">Null for that of the node.</param>
    public async ValueTask<KvResult<T>> LoadAsync<T>(
        ResponseLease lease, long objectBytes, int copies, TimeSpan? timeout, Func<ValueTask<KvResult<T>>> read, CancellationToken stop)
        where T : class
    {
        if (!await TryEnterAsync(lease, objectBytes * copies, objectBytes, timeout, stop))
            return NoTurn(timeout);
        Task<KvResult<T>> reading;
        try
        {
            // A read that takes longer waits for a silent owner, and must not keep the reads of other keys waiting.
            reading = read().AsTask();
            await ((Task)reading).WaitAsync(node.Limits.RequestTimeout / 4, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            largeReads.Leave(objectBytes);
        }

        return await reading;
    }

    /// <summary>As <see cref="LoadAsync"/>, for a caller that reads afterwards and does not know how much.</summary>
    public ValueTask<bool> TryHoldInTurnAsync(ResponseLease lease, long count, TimeSpan? timeout) =>
        TryEnterAsync(lease, count, loadedBytes: 0, timeout, CancellationToken.None);

    /// <summary>The error for a read that the budget has no space for.</summary>
    public KvError Busy()
    {
        node.CountShedRequest();
        return NodeErrors.AtLimit($"{BytesMax} bytes of responses in flight (Limits:ResponseBytesInFlightMax)");
    }

    /// <summary>The error for a read that has not got its turn.</summary>
    public KvError NoTurn(TimeSpan? timeout)
    {
        node.CountShedRequest();
        return NodeErrors.AtLimit(
            $"{largeReads.CountMax} large reads that wait, each for up to {(timeout ?? node.Limits.RequestTimeout).TotalSeconds} s, "
            + $"for a part of {BytesMax} bytes of responses in flight (Limits:ResponseBytesInFlightMax)");
    }

    internal bool TryAdd(long count, bool leavesHalf = false)
    {
        if (Interlocked.Add(ref bytes, count) <= (leavesHalf ? BytesMax / 2 : BytesMax))
            return true;
        Interlocked.Add(ref bytes, -count);
        return false;
    }

    internal void Remove(long count)
    {
        if (count == 0)
            return;
        Interlocked.Add(ref bytes, -count);
        largeReads.Review();
    }

    /// <summary>Takes the single place for an object that does not fit in the budget.</summary>
    internal bool TryHoldLarge(long count) => count > BytesMax / 2 && Interlocked.CompareExchange(ref largeHeld, 1, 0) == 0;

    internal void RemoveLarge()
    {
        Interlocked.Exchange(ref largeHeld, 0);
        largeReads.Review();
    }

    private async ValueTask<bool> TryEnterAsync(
        ResponseLease lease, long count, long loadedBytes, TimeSpan? timeout, CancellationToken cancellation)
    {
        // Two reads that waited with a reservation could each wait for that of the other.
        lease.Dispose();
        (int places, bool isHeld) = (lease.HasPlace ? 1 : 0, false);
        Interlocked.Add(ref placesLent, places);
        try
        {
            if (await largeReads.TryEnterAsync(loadedBytes, timeout ?? node.Limits.RequestTimeout, Reserve, cancellation) && !isHeld)
                largeReads.Leave(loadedBytes);
            return isHeld;
        }
        finally
        {
            Interlocked.Add(ref placesLent, -places);
        }

        // Unread replies stop at half of the budget, so they keep no large read out. The rest above this mark is for small responses.
        // A read that leaves half gives up instead of waiting: the memory that it needs may be held by later reads of its own client.
        bool Reserve() => (isHeld = Bytes <= BytesMax / 8 * 5 && lease.TryHold(count)) || lease.LeavesHalf;
    }
}

/// <summary>What one request holds of the budget. Disposing it gives everything back.</summary>
internal sealed class ResponseLease(ResponseBudget budget) : IDisposable
{
    private const int KeyOverheadBytes = 256;

    private long held;
    private bool isLarge;

    /// <summary>The lease may not use the last half of the budget, which stays for other clients.</summary>
    public bool LeavesHalf { get; set; }

    public bool HasPlace { get; init; }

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

    /// <summary>Changes the reservation to the memory of a page and of its response.</summary>
    public bool TryHold(KeyList page) => TryHold(page.Keys.Sum(static key => (2L * key.Name.Length) + KeyOverheadBytes));

    public void Dispose()
    {
        budget.Remove(held);
        held = 0;
        if (isLarge)
            budget.RemoveLarge();
        isLarge = false;
    }
}
