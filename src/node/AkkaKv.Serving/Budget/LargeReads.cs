using AkkaKv.Api;
using AkkaKv.Api.Structures;

namespace AkkaKv.Serving.Budget;

/// <summary>Reads large objects within the budget of responses: the size is reserved before any replica sends the object.</summary>
internal sealed class LargeReads(IKeyValueStore store, ResponseBudget budget)
{
    /// <summary>Copies of the object while it is read: this node's, another replica's, and the merge if they differ.</summary>
    private const int CopiesWhileRead = 3;

    /// <summary>An object that has grown since its size was known is read again, at most this many times.</summary>
    private const int RoundsMax = 4;

    /// <summary>The reservation is not reduced after a read, because the caller copies the values and reduces it itself.</summary>
    public bool KeepsReservation { get; init; }

    /// <summary>Reads, and leaves the reservation at the size of what was read.</summary>
    /// <param name="key">The key.</param>
    /// <param name="options">The options of the request.</param>
    /// <param name="objectBytes">The size that a replica has reported.</param>
    /// <param name="lease">Holds the memory until the client has the response.</param>
    /// <param name="cancellation">The client has left.</param>
    public async ValueTask<KvResult<EntrySnapshot>> ReadAsync(
        EntryKey key, RequestOptions options, long objectBytes, ResponseLease lease, CancellationToken cancellation)
    {
        KvResult<EntrySnapshot> result = await ReadWithinBudgetAsync(key, options, objectBytes, lease, cancellation);

        // This is an event loop. Writing large responses or hundreds of refusals there would delay each step of all other requests.
        await Task.Yield();
        return result;
    }

    /// <summary>The options of a read that loads only a small object, and returns no values.</summary>
    public static RequestOptions SmallSummary(RequestOptions options) =>
        options with { WithoutValues = true, ObjectBytesMax = ResponseBudget.SmallBytes };

    /// <summary>Reads a key of any size without its values.</summary>
    public async ValueTask<KvResult<EntrySnapshot>> SummaryAsync(EntryKey key, RequestOptions options, CancellationToken cancellation)
    {
        options = SmallSummary(options);
        KvResult<EntrySnapshot> result = await store.GetAsync(key, options, cancellation);
        if (result.Error is not { Code: KvErrorCode.ObjectTooLarge } refused)
            return result;
        using ResponseLease lease = budget.Open();
        return await ReadAsync(key, options, refused.ObjectBytes, lease, cancellation);
    }

    /// <summary>Opens a structured value for streaming. The lease holds its first page, its plain siblings and one further page.</summary>
    public async ValueTask<KvResult<ValueSnapshot>> OpenAsync(
        EntryKey key, string path, RequestOptions options, ResponseLease lease, CancellationToken cancellation)
    {
        KvResult<ValueSnapshot> opened = await PartReads.OpenWithAsync(
            (asked, stop) => asked.Part!.BeginsSnapshot ? PageAsync(key, asked, lease, stop) : store.GetAsync(key, asked, stop),
            path,
            options with { ObjectBytesMax = 0 },
            cancellation);

        if (opened.ValueOrDefault?.Entry is not { Part.IsComplete: false } first)
            return opened;

        // An item may be as large as a page. A large first page has had its turn, and must keep its reservation.
        long bytes = BytesOf(first) + store.Limits.PageBytesMax;
        if (BytesOf(first) > ResponseBudget.SmallBytes)
            return lease.TryHold(bytes) ? opened : budget.Busy();
        return await budget.TryHoldInTurnAsync(lease, bytes, options.Timeout) ? opened : budget.NoTurn(options.Timeout);
    }

    /// <summary>Reads the part that the options name, and leaves the reservation at its size.</summary>
    public async ValueTask<KvResult<EntrySnapshot>> PageAsync(
        EntryKey key, RequestOptions options, ResponseLease lease, CancellationToken cancellation)
    {
        KvResult<EntrySnapshot> read = await store.GetAsync(key, options with { ObjectBytesMax = ResponseBudget.SmallBytes }, cancellation);
        if (read.Error is { Code: KvErrorCode.ObjectTooLarge } refused)
            read = await ReadAsync(key, options, refused.ObjectBytes, lease, cancellation);
        return read.ValueOrDefault switch
        {
            { Part: null } => PartErrors.Unsupported(),
            { } page when BytesOf(page) is > ResponseBudget.SmallBytes and var bytes && !lease.TryHold(bytes) => budget.Busy(),
            _ => read,
        };
    }

    private static long BytesOf(EntrySnapshot page) => page.Siblings.Sum(HeldBytesOf) + page.Part!.Bytes;

    private static long HeldBytesOf(Sibling sibling) => sibling.Entries is null ? sibling.Value.Length : sibling.ValueBytes;

    private async ValueTask<KvResult<EntrySnapshot>> ReadWithinBudgetAsync(
        EntryKey key, RequestOptions options, long objectBytes, ResponseLease lease, CancellationToken cancellation)
    {
        // Without values, each replica loads the object for a moment, and sends a summary.
        int copies = options.WithoutValues ? 1 : CopiesWhileRead;
        for (int round = 0; round < RoundsMax; round++)
        {
            RequestOptions sized = options with { ObjectBytesMax = objectBytes };
            KvResult<EntrySnapshot> result = await budget.LoadAsync(
                lease, objectBytes, copies, options.Timeout, () => store.GetAsync(key, sized, cancellation), cancellation);
            if (result.TryGetValue(out EntrySnapshot? entry, out KvError? error))
                return KeepsReservation || lease.TryHold(entry.Siblings.Sum(HeldBytesOf)) ? result : budget.Busy();
            if (error.Code != KvErrorCode.ObjectTooLarge)
                return result;
            objectBytes = Math.Max(objectBytes, error.ObjectBytes);
        }

        return budget.Busy();
    }
}
