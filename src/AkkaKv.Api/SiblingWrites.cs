namespace AkkaKv.Api;

/// <summary>Writes several values of one key, as a restore or an import does.</summary>
internal static class SiblingWrites
{
    /// <summary>Replaces the values that a context covers by concurrent ones. All writes have that context, so each one stays.</summary>
    /// <returns>
    /// The first error, or null. After an error, read the context again and repeat the call. A value whose write was indeterminate may then
    /// appear twice.
    /// </returns>
    public static async Task<KvError?> PutSiblingsAsync(
        this IKeyValueStore store,
        EntryKey key,
        IEnumerable<PutRequest> values,
        CausalContext? context,
        CancellationToken cancellationToken = default)
    {
        foreach (PutRequest value in values)
        {
            PutRequest put = value with { Context = context, LastWriteWins = false };
            if ((await store.PutAsync(key, put, null, cancellationToken).ConfigureAwait(false)).Error is { } error)
                return error;
        }

        return null;
    }
}
