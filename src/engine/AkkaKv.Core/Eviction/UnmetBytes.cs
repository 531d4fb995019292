namespace AkkaKv.Core.Eviction;

/// <summary>Follows the bytes that should be evicted, and wait for room in a window.</summary>
/// <remarks>After a size was lowered they are many, but fall. So only a rise shows that the writes are faster than the evictions.</remarks>
internal sealed class UnmetBytes
{
    // Usual writes and their evictions come in bursts of this size.
    private const long RiseMin = 256 << 10;

    private long? _lowest;

    /// <param name="bytes">0 while the evictions keep up.</param>
    public bool HaveRisenTo(long bytes)
    {
        _lowest = bytes == 0 ? null : Math.Min(_lowest ?? bytes, bytes);
        return bytes - _lowest > RiseMin;
    }

    /// <summary>The next figure differs for another reason than writes.</summary>
    public void Forget() => _lowest = null;
}
