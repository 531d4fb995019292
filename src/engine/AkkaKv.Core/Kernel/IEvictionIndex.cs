using System.Runtime.InteropServices;

namespace AkkaKv.Core.Kernel;

/// <summary>The keys of one event loop that may be evicted, in the order of their use. It is not durable, and removes nothing.</summary>
/// <remarks>A bucket is named as its keys have it. Null means all tracked buckets together, and their expired values.</remarks>
public interface IEvictionIndex
{
    /// <summary>The share of the node's tracked keys that must go for its memory or disk; negative while it has space.</summary>
    double ExcessShare { get; }

    /// <summary>The size of the tracked keys of all event loops.</summary>
    long BytesOfNode { get; }

    /// <summary>Set by the actor that evicts, for those that begin writes.</summary>
    EvictionLag Lag { get; set; }

    /// <summary>The pages of deleted values that sweeps are removing. <see cref="ExcessShare"/> still includes them.</summary>
    long FreeingBytes { get; set; }

    /// <summary>Whether a write that stores a value in this key should wait a moment.</summary>
    bool Slows(StoreKey key) => Lag == EvictionLag.Space || (Lag == EvictionLag.Size && Tracks(key.Span));

    /// <summary>Replaces the tracked buckets. Their present keys are found by <see cref="Search"/>.</summary>
    /// <param name="tracksAll">The keys of all other ordinary buckets are tracked too.</param>
    void Track(IReadOnlyList<string> buckets, bool tracksAll);

    bool Tracks(ReadOnlySpan<byte> key);

    /// <summary>Adds some keys that are older than the tracking of their bucket, as the least recently used ones.</summary>
    /// <returns>False when none is left.</returns>
    bool Search();

    /// <summary>Has the store send one <see cref="StoreEvictionDue"/> when it has written so many further bytes.</summary>
    void NotifyAfter(long bytes, Address evictor);

    /// <summary>A client has used the key, so it becomes the most recently used one.</summary>
    void OnUsed(StoreKey key);

    /// <summary>Takes the values that have expired by this time out of their buckets' sizes. They are the first to give up space.</summary>
    /// <returns>False when so many have expired that another call must follow.</returns>
    bool TrySetExpiredAside(long nowMillis);

    /// <summary>The bytes of one bucket leave out the values that may have expired before the store was opened.</summary>
    TrackedSize SizeOf(string? bucket, IReadOnlyList<int> partitions);

    /// <summary>Takes the least recently used keys until they reach either figure. They then count in no size.</summary>
    /// <returns>Their bytes.</returns>
    long TakeColdest(string? bucket, IReadOnlyList<int> partitions, TrackedSize wanted, ICollection<StoreKey> taken);

    /// <summary>Tracks a taken key again if it still has a value, as the most recently used one.</summary>
    void PutBack(StoreKey key);
}

/// <summary>What the writes exceed faster than the evictions restore it, as when large values displace small ones.</summary>
public enum EvictionLag
{
    None,

    /// <summary>The size of a cache.</summary>
    Size,

    /// <summary>The node's memory or disk.</summary>
    Space,
}

/// <param name="Bytes">Of their records and pages.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct TrackedSize(long Keys, long Bytes);

/// <summary>See <see cref="IEvictionIndex.NotifyAfter"/>.</summary>
public sealed record StoreEvictionDue : Message;
