namespace AkkaKv.Serving.Budget;

/// <summary>Admits a value that is large for this process by the state of its heap.</summary>
/// <remarks>
/// The budgets count a value once, and leave room for its copies while it is within the automatic limit. A setting may allow a much larger
/// one. Its copies for the store, the peers and the hints then outlive its request.
/// </remarks>
internal static class HeapRoom
{
    private static readonly long HeapBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
    private static readonly TimeSpan CollectionPause = TimeSpan.FromMilliseconds(250);
    private static long s_collectedAt;

    /// <summary>False while more than half of the heap is in use, and the value is above twice the automatic limit.</summary>
    public static bool Admits(long bytes)
    {
        if (bytes <= HeapBytes / 32 || IsHalfFree())
            return true;

        // Most of it may be garbage, and an idle node would never find that out.
        (long last, long now) = (Volatile.Read(ref s_collectedAt), TimeProvider.System.GetTimestamp());
        if (TimeProvider.System.GetElapsedTime(last, now) > CollectionPause && Interlocked.Exchange(ref s_collectedAt, now) == last)
            GC.Collect();
        return IsHalfFree();
    }

    private static bool IsHalfFree() => GC.GetTotalMemory(forceFullCollection: false) <= HeapBytes / 2;
}
