using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>How a store is opened. Every limit has a name, a default and a reason.</summary>
public sealed record StoreOptions
{
    /// <summary>The smallest <see cref="BytesMax"/> in segments: the reserve for a full disk, and as much for data.</summary>
    public const int SegmentsMin = 8;

    /// <summary>The member's name. A directory belongs to one member permanently.</summary>
    public required string Node { get; init; }

    /// <summary>The cluster's name.</summary>
    public required string Cluster { get; init; }

    /// <summary>Measures the sync interval and sets the directory's creation time.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Generates identities: 64 unpredictable bits in production, seeded in simulation.</summary>
    public required Func<ulong> DrawId { get; init; }

    /// <summary>Q of the ring. The index orders and counts the keys of each partition.</summary>
    public int Partitions { get; init; } = 1;

    /// <summary>The memory for objects that are read often, for all loops together; 0 for none.</summary>
    public long CacheBytesMax { get; init; }

    /// <summary>The same for objects above 64 KiB. One is cached only if it fits in the share of its loop.</summary>
    public long LargeCacheBytesMax { get; init; }

    /// <summary>For a store that is opened inline: runs a read that waits for the disk, later. Null leaves it to threads.</summary>
    public Action<Action>? ScheduleRead { get; init; }

    public Durability Durability { get; init; } = Durability.Always;

    /// <summary>With <see cref="Durability.Interval"/>: the longest time that a write stays unsynced.</summary>
    public TimeSpan SyncInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The idle time after which the store marks the last batch as synced (see <c>docs/internals/storage-format.md</c>).
    /// </summary>
    public TimeSpan MarkDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The length of a segment file in bytes: large enough to make rolls rare, small enough to be read at once at
    /// recovery. 4 KiB to 1 GiB, a multiple of 8.
    /// </summary>
    public long SegmentBytes { get; init; } = 64L << 20;

    /// <summary>The bytes that may wait for the disk before writes are answered <c>Busy</c>.</summary>
    public long PendingBytesMax { get; init; } = 64L << 20;

    /// <summary>The number of counters in one block of dots.</summary>
    public int DotsPerBlock { get; init; } = 1024;

    /// <summary>
    /// The counters that one durable record reserves. A larger number needs fewer syncs; a crash skips at most this
    /// many.
    /// </summary>
    public long DotsPerReservation { get; init; } = 1L << 20;

    /// <summary>False keeps superseded records until the disk is nearly full, which shows what the compaction costs.</summary>
    public bool Compacts { get; init; } = true;

    /// <summary>The bytes that a compaction reads, writes and syncs at once: no commit waits for more of its work.</summary>
    public int CompactionPieceBytes { get; init; } = 256 << 10;

    /// <summary>The usual bytes of a deleted file that are freed at once. Unless it is positive, eight pieces.</summary>
    public long FreedSliceBytes { get => field > 0 ? field : 8L * CompactionPieceBytes; init; }

    /// <summary>The time between two looks for superseded records when nothing else starts one.</summary>
    public TimeSpan CompactionInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The time from the opening to the first scrub. A node that has just started needs its disk for hints and repairs.</summary>
    public TimeSpan ScrubDelay { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The time from the end of one scrub to the start of the next.</summary>
    public TimeSpan ScrubInterval { get; init; } = TimeSpan.FromDays(7);

    /// <summary>The largest size of all files together, in bytes; 0 for all that the disk has.</summary>
    public long BytesMax { get; init; }

    /// <summary>The memory for the index, and for the objects of a memory store; 0 for no limit. A quarter more is the reserve.</summary>
    public long MemoryBytesMax { get; init; }

    public BacklogOptions Backlog { get; init; } = new();

    /// <summary>The memory for the keys that an opening or a compaction holds beside the index.</summary>
    internal long WorkBytesMax => MemoryBytesMax == 0 ? long.MaxValue : MemoryBytesMax / 8;

    /// <summary>The time between two looks for free space while the disk is nearly full.</summary>
    public TimeSpan SpaceInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Takes a new writer id at this open. Required once after the directory was restored from a backup or copied: the
    /// dots issued since then are unknown to it and would be issued again.
    /// </summary>
    public bool RenewWriter { get; init; }

    /// <summary>Makes earlier releases refuse the directory from now on, before this process writes to its log.</summary>
    public bool FencesEarlierReleases { get; init; }

    /// <summary>Null stores plain values, and refuses an encrypted directory.</summary>
    public EncryptionOptions? Encryption { get; init; }

    /// <summary>Called with how far a long opening is, as a sentence, at most once a second, on the thread that opens the store.</summary>
    public Action<string>? Opening { get; init; }

    /// <summary>
    /// Called at most once, on the writer's thread, with the reason, when the store becomes read-only.
    /// </summary>
    public Action<string>? BecameReadOnly { get; init; }

    /// <summary>Called on any thread, with the reason, when the store begins to refuse writes that need space.</summary>
    public Action<string>? BecameFull { get; init; }

    /// <summary>Called on any thread when the store accepts these writes again.</summary>
    public Action<string>? HasSpaceAgain { get; init; }

    /// <summary>Called on any thread, with a warning, when the store nears the limit of its memory.</summary>
    public Action<string>? MemoryBecameLow { get; init; }

    /// <summary>Called once with each damaged place, on a loop's thread or the compaction's. Must be quick.</summary>
    public Action<string>? FoundDamage { get; init; }

    /// <summary>Called on the compaction's thread with the freed space, and with its state; each at most once a minute.</summary>
    public Action<string>? Compacted { get; init; }

    /// <summary>Called with the reason when a compaction fails, on its thread. The store keeps working and needs more space.</summary>
    public Action<string>? CompactionFailed { get; init; }

    /// <exception cref="StoreOpenException">An option is out of range.</exception>
    internal void Validate()
    {
        Require(Node.Length > 0, "the node must have a name", $"'{Node}'");
        Require(Cluster.Length > 0, "the cluster must have a name", $"'{Cluster}'");
        bool segmentFits = SegmentBytes is >= 4096 and <= 1 << 30 && SegmentBytes % 8 == 0;
        Require(segmentFits, "SegmentBytes must be 4 KiB to 1 GiB and a multiple of 8", SegmentBytes);
        Require(PendingBytesMax > 0, "PendingBytesMax must be positive", PendingBytesMax);
        Require(MemoryBytesMax >= 0, "MemoryBytesMax must not be negative", MemoryBytesMax);
        Require(DotsPerBlock > 0, "DotsPerBlock must be positive", DotsPerBlock);
        Require(DotsPerReservation >= DotsPerBlock, "DotsPerReservation must be at least DotsPerBlock", DotsPerReservation);
        Require(SyncInterval > TimeSpan.Zero, "SyncInterval must be positive", SyncInterval);
        Require(CompactionPieceBytes > 0, "CompactionPieceBytes must be positive", CompactionPieceBytes);
        Require(CompactionInterval > TimeSpan.Zero, "CompactionInterval must be positive", CompactionInterval);
        Require(ScrubInterval > TimeSpan.Zero, "ScrubInterval must be positive", ScrubInterval);
        Require(SpaceInterval > TimeSpan.Zero, "SpaceInterval must be positive", SpaceInterval);
        bool hasSpace = BytesMax == 0 || BytesMax >= SegmentsMin * SegmentBytes;
        Require(hasSpace, $"BytesMax must be 0 or at least {SegmentsMin} times SegmentBytes", BytesMax);
        Require(Backlog.ChunkBlocks is > 0 and <= BacklogChunk.BlocksMax, "Backlog.ChunkBlocks must be 1 to 16", Backlog.ChunkBlocks);
        Require(MarkDelay > TimeSpan.Zero, "MarkDelay must be positive", MarkDelay);
    }

    private static void Require<T>(bool condition, string rule, T found)
    {
        if (!condition)
            throw new StoreOpenException($"Store options: {rule}; found {found}. Change the setting.");
    }
}
