namespace AkkaKv.Core.Trees;

/// <summary>How a replica keeps its Merkle tree.</summary>
public sealed record TreeOptions
{
    /// <summary>
    /// Leaves of all partitions together, split evenly: 12 bytes of memory each, on a node that owns everything. With more
    /// leaves, fewer keys are listed for each one that differs. Must be the same on all nodes.
    /// </summary>
    public int Leaves { get; init; } = 262_144;

    /// <summary>Keys that a rebuild or a listing reads at once: a request may have to wait for them.</summary>
    public int SliceKeys { get; init; } = 64;

    /// <summary>The pause between two slices of keys, in which requests are served.</summary>
    public TimeSpan SlicePause { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>A page of a listing is sent when it has this many keys.</summary>
    public int PageKeys { get; init; } = 512;

    /// <summary>A page of a listing is sent after this many parts of a scan, however few keys it has.</summary>
    public int PageParts { get; init; } = 16;

    /// <summary>Listings under way at a time for one partition.</summary>
    public int ListingsMax { get; init; } = 2;

    /// <summary>An exchange that lists keys reserves the partition for this long after its last request.</summary>
    public TimeSpan ReservationTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A tree of this age is rebuilt when it is next compared. A rebuild reads every record, so it finds those that the disk has
    /// damaged before the other copies are lost too.
    /// </summary>
    public TimeSpan AgeMax { get; init; } = TimeSpan.FromDays(7);
}
