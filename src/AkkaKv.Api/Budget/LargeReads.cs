namespace AkkaKv.Api.Budget;

/// <summary>Reads large objects within the budget of responses: the size is reserved before any replica sends the object.</summary>
internal sealed class LargeReads(IKeyValueStore store, ResponseBudget budget)
{
    /// <summary>Copies of the object while it is read: this node's, another replica's, and the merge if they differ.</summary>
    private const int CopiesWhileRead = 3;

    /// <summary>An object that has grown since its size was known is read again, at most this many times.</summary>
    private const int RoundsMax = 4;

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

    private async ValueTask<KvResult<EntrySnapshot>> ReadWithinBudgetAsync(
        EntryKey key, RequestOptions options, long objectBytes, ResponseLease lease, CancellationToken cancellation)
    {
        // Without values, each replica loads the object for a moment, and sends a summary.
        int copies = options.WithoutValues ? 1 : CopiesWhileRead;
        for (int round = 0; round < RoundsMax && lease.TryHold(objectBytes * copies); round++)
        {
            KvResult<EntrySnapshot> result = await store.GetAsync(key, options with { ObjectBytesMax = objectBytes }, cancellation);
            if (result.TryGetValue(out EntrySnapshot? entry, out KvError? error))
                return lease.TryHold(entry.Siblings.Sum(sibling => (long)sibling.Value.Length)) ? result : budget.Busy();
            if (error.Code != KvErrorCode.ObjectTooLarge)
                return result;
            objectBytes = Math.Max(objectBytes, error.ObjectBytes);
        }

        return budget.Busy();
    }
}
