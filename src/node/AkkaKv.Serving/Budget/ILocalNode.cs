namespace AkkaKv.Serving.Budget;

/// <summary>What the protocols know of a node in their process, beyond its API.</summary>
internal interface ILocalNode
{
    /// <summary>The cluster's time minus this machine's. A lifetime starts at the cluster's time.</summary>
    TimeSpan ClockCorrection { get; }

    /// <summary>The store has a write on its disk before it acknowledges it.</summary>
    bool SyncsWrites { get; }

    long KeysEvicted { get; }

    long KeysExpired { get; }

    /// <summary>The bytes that count against Store:MemoryBytesMax, and that limit. Null without one.</summary>
    (long Used, long Max)? StoreMemory { get; }

    /// <summary>The bytes above which a bucket evicts; null for one that never does.</summary>
    long? EvictionSizeOf(string bucket);
}
