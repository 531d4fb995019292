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
        int count = 0;
        foreach (ref readonly T item in batch[..hashes.Length])
        {
            if (keyOf(item) is { } key)
                hashes[count++] = key.Hash;
        }

        if (count > 1)
            store.Prefetch(hashes[..count], withObjects);
    }
}
