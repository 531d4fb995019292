namespace AkkaKv.Core.Kernel;

public static class Prefetching
{
    // More would leave the processor's cache before their use.
    private const int KeysMax = 512;

    /// <inheritdoc cref="IStoreReader.Prefetch"/>
    public static void Prefetch<T>(this IStoreReader store, ReadOnlySpan<T> batch, Func<T, StoreKey?> keyOf, bool withObjects = false)
    {
        if (batch.Length < 2)
            return;
        Span<ulong> hashes = stackalloc ulong[Math.Min(batch.Length, KeysMax)];
        for (int at = 0; at < hashes.Length; at++)
            hashes[at] = keyOf(batch[at])?.Hash ?? 0;
        store.Prefetch(hashes, withObjects);
    }
}
