namespace AkkaKv.Core.Hints;

/// <summary>The bounds of a node's hints, and the pace of their delivery.</summary>
public sealed record HintOptions
{
    /// <summary>Bytes of all hints on the node, split evenly among the partitions: objects, keys and their index.</summary>
    public long BytesMax { get; init; } = 1L << 30;

    /// <summary>The largest object of a hint: it must fit a frame between nodes, like a replica's object.</summary>
    public int ObjectBytesMax { get; init; } = 48 << 20;

    /// <summary>Requests that one partition works on at a time.</summary>
    public int UnderWayMax { get; init; } = 4096;

    /// <summary>
    /// How long a hint waits for its target. Null, the default, keeps it until it is delivered: an acknowledged write may depend
    /// on it, and <see cref="BytesMax"/> bounds the hints. If set, it must be below the grace of tombstones.
    /// </summary>
    public TimeSpan? Lifetime { get; init; }

    /// <summary>
    /// Delivery begins at a random time up to this after a target returns or a hint is stored. So a node that returns does not
    /// get the hints of all partitions at once, and a key that changes often is sent once.
    /// </summary>
    public TimeSpan SpreadMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The most keys that one partition delivers at a time, to all targets together.</summary>
    public int BatchKeysMax { get; init; } = 64;

    /// <summary>The hints of one target that a partition lists in memory; at least a batch. A scan finds the others.</summary>
    public int ListedKeysMax { get; init; } = 64;

    /// <summary>Bytes of their objects; a larger one travels alone.</summary>
    public long BatchBytesMax { get; init; } = 256 << 10;

    /// <summary>The time for which a batch waits for its acknowledgements; longer than the slowest sync.</summary>
    public TimeSpan BatchTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Between a batch and the next: with 256 partitions, 64 keys a second each are 16,000 a second for a node.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The wait after a batch that the target refused or did not answer; doubled each time.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromSeconds(1);

    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long the record of a hint must be unreadable before the owners' objects replace it. Default 1 min: an error of a disk or of its
    /// connection may pass, and the hint may be the second copy of a write.
    /// </summary>
    public TimeSpan DamagePatience { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The pause between two sweeps for hints that are too old.</summary>
    public TimeSpan SweepPause { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The bytes of hints that this node delivers to other datacenters; 0 for no limit. Each partition has its share.</summary>
    public long FarBytesPerSecondMax { get; init; } = 8 << 20;

    /// <summary>One partition's part of <see cref="BytesMax"/>.</summary>
    public long ShareOf(int partitions) => BytesMax / partitions;
}

/// <summary>The hashes of a partition, both inclusive, and the bound of its hints.</summary>
/// <param name="BytesMax">A single object may exceed it.</param>
public sealed record HintPartition(ulong FirstHash, ulong LastHash, long BytesMax);
