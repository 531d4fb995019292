using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>The store of a node: one index and one port per event loop, one log for all loops.</summary>
/// <remarks>Stop the loops before disposing the store: a port must not be used afterwards.</remarks>
public interface INodeStore : IDisposable
{
    StoreIdentity Identity { get; }

    /// <summary>A snapshot of the store's counters. Safe to read from any thread.</summary>
    StoreStatus Status { get; }

    /// <summary>Null when the store has no files.</summary>
    KeptSegments? Kept => null;

    /// <summary>Opens a loop's port. Each loop has one.</summary>
    /// <param name="loop">0 to the number of loops − 1.</param>
    /// <param name="completed">
    /// Called in order, on a thread that the store chooses. The host posts the completion to the loop, which calls
    /// <see cref="IStorePort.Complete"/>. It must neither block nor throw.
    /// </param>
    IStorePort OpenPort(int loop, Action<StoreCompletion> completed);

    /// <summary>
    /// Reads a durable fact, for a host that needs it before it creates the actors. Safe to call from any thread;
    /// returns the value that <see cref="FactReadRequest"/> would return.
    /// </summary>
    /// <returns>False when the fact does not exist; the value is then empty.</returns>
    bool TryReadFact(string name, out ReadOnlyMemory<byte> value);

    /// <summary>Verifies every record in the background, after a scrub that is running. Safe to call from any thread.</summary>
    void StartScrub();

    /// <summary>Removes the records that are superseded by now from all files. One at a time; safe to call from any thread.</summary>
    /// <param name="hasRemains">Becomes <see cref="StoreStatus.PurgeHasRemains"/>.</param>
    StorePurge BeginPurge(bool hasRemains = false);

    /// <summary>Requests a checkpoint with every write that was acknowledged so far. Safe to call from any thread.</summary>
    /// <param name="made">Called on the writer's thread after its next sync, unless the store is closed. Must be quick.</param>
    /// <returns>False when the store has no files.</returns>
    bool TryBeginCheckpoint(Action<StoreCheckpoint> made);
}

/// <summary>A loop's access to the store. Called only on the loop's thread. It writes that loop's keys, and reads any.</summary>
public interface IStorePort
{
    /// <summary>Reads objects and pages without a message.</summary>
    IStoreReader Reader { get; }

    /// <summary>The turn has operations for <see cref="EndTurn"/>. <see cref="Complete"/> may add some.</summary>
    bool HasStaged => true;

    /// <summary>
    /// Handles a store message. Reads from memory, scans of this loop's keys, and refusals are answered immediately through
    /// <paramref name="send"/>. Writes, removals and reservations are staged until <see cref="EndTurn"/>.
    /// </summary>
    void Submit(Message storeMessage, Action<Address, Message> send);

    /// <summary>
    /// Hands the operations staged in this turn to the writer as one batch. Does nothing when none are staged.
    /// </summary>
    void EndTurn();

    /// <summary>Makes a batch's writes visible to reads and sends their responses in the order of submission.</summary>
    void Complete(StoreCompletion completion, Action<Address, Message> send);
}

/// <summary>The identity of a store.</summary>
/// <param name="WriterId">The writer id of every dot that this store reserves; never 0.</param>
/// <param name="StoreId">The id of the directory; never changes.</param>
/// <param name="Directory">The path; "memory" for a memory store.</param>
/// <param name="RenewedBecause">
/// Why this open took a new writer id; null when it kept the previous id, or the store is new.
/// </param>
public sealed record StoreIdentity(
    ulong WriterId, ulong StoreId, string Directory, string Node, string Cluster, DateTimeOffset CreatedAt, string? RenewedBecause)
{
    /// <summary>
    /// The id under which the node votes. It changes whenever the store may have lost a promise that it made. Equal to
    /// the store id until <see cref="StoreOptions.RenewWriter"/> declares the directory a copy or a backup; never 0.
    /// </summary>
    public required ulong VoterId { get; init; }
}

/// <summary>Counters and state of a store.</summary>
/// <param name="Kind">"log" or "memory".</param>
/// <param name="ReadOnlyBecause">Why the store refuses writes; null when it accepts them.</param>
/// <param name="Keys">Number of objects.</param>
/// <param name="LiveBytes">Bytes of the newest record of every object.</param>
/// <param name="HintKeys">Number of keys held for other nodes.</param>
/// <param name="HintLiveBytes">Bytes of the newest record of each of these keys.</param>
/// <param name="IndexBytes">Memory used by the index, keys included.</param>
/// <param name="LogBytes">
/// Bytes of the whole log; most of the excess over the live bytes is superseded records, until they are compacted.
/// </param>
/// <param name="BytesWritten">Bytes appended by this process.</param>
/// <param name="Batches">Batches committed by this process; one per turn of a loop.</param>
/// <param name="Commits">Groups of batches that shared one sync.</param>
/// <param name="CutBytes">Length of the torn tail that the last recovery removed.</param>
/// <param name="PrepareFault">
/// Why the next segment cannot be prepared in advance (for example a full disk); null when it can.
/// </param>
public sealed record StoreStatus(
    string Kind,
    string? ReadOnlyBecause,
    Durability? Durability,
    long Keys,
    long LiveBytes,
    long HintKeys,
    long HintLiveBytes,
    long IndexBytes,
    long PendingBytes,
    int Segments,
    long LogBytes,
    long BytesWritten,
    long Records,
    long Batches,
    long Commits,
    long Syncs,
    long CutBytes,
    string? PrepareFault)
{
    /// <summary>The part of <see cref="Keys"/> that is deleted or expired, and waits for reaping.</summary>
    public long DeadKeys { get; init; }

    /// <summary>The part of <see cref="Keys"/> that is the cluster's own live records: terms, floors, users, leases, decisions.</summary>
    public long SystemKeys { get; init; }

    /// <summary>The rest of <see cref="Keys"/>. The three counts are read one after the other, so under load it is approximate.</summary>
    public long UserKeys => Math.Max(0, Keys - DeadKeys - SystemKeys);

    /// <summary>The part of <see cref="LiveBytes"/> that is in buckets that evict.</summary>
    public long EvictableBytes { get; init; }

    /// <summary>Null for a memory store that needs none.</summary>
    public BacklogStatus? Backlog { get; init; }

    /// <summary>The number of pages of large values.</summary>
    public long PageKeys { get; init; }

    /// <summary>When the last purge of the log ended, in Unix milliseconds; 0 for none.</summary>
    public long PurgedAtMillis { get; init; }

    /// <summary>The node knew of removed values that the last purge could not reach.</summary>
    public bool PurgeHasRemains { get; init; }

    public bool Writable => ReadOnlyBecause is null;

    /// <summary>Commits that took more than 50 ms.</summary>
    public long SlowCommits { get; init; }

    /// <summary>At most <see cref="SlowCommit.RememberedMax"/>; the oldest comes first.</summary>
    public IReadOnlyList<SlowCommit> LastSlowCommits { get; init; } = [];

    /// <summary>Null for a store without a log.</summary>
    public CompactionStatus? Compaction { get; init; }

    /// <summary>Null for a store without a log.</summary>
    public ScrubStatus? Scrub { get; init; }

    /// <summary>Null for a store without a disk.</summary>
    public DiskSpaceStatus? Disk { get; init; }

    /// <summary>Null for a store without a limit of its memory.</summary>
    public MemorySpaceStatus? Memory { get; init; }

    /// <summary>Null for a store without encryption.</summary>
    public EncryptionStatus? Encryption { get; init; }
}

/// <summary>The space of the disk, as the store's last commit found it.</summary>
/// <param name="FreeBytes">The bytes by which the files of the store can grow.</param>
/// <param name="Shortage">
/// Why the store refuses writes that need space, and what to do; null while it accepts them. It accepts them again by itself.
/// </param>
public sealed record DiskSpaceStatus(long FreeBytes, string? Shortage);

/// <summary>The memory of the store.</summary>
/// <param name="UsedBytes">What counts against the limit.</param>
/// <param name="IsFull">The store refuses writes that need more.</param>
/// <param name="Warning">What to do because the store is full or nearly so; otherwise null.</param>
public sealed record MemorySpaceStatus(long UsedBytes, long BytesMax, bool IsFull, string? Warning);

/// <summary>What compaction does, and has done since the store was opened.</summary>
/// <param name="State">What it does now, or why it waits.</param>
/// <param name="Runs">The number of times that it replaced files.</param>
/// <param name="BytesCopied">Bytes of the files that it wrote.</param>
/// <param name="BytesFreed">Bytes of the files that it replaced, without those that it wrote.</param>
/// <param name="Fault">Why the last compaction failed; null when it did not.</param>
public sealed record CompactionStatus(string State, long Runs, long BytesCopied, long BytesFreed, string? Fault)
{
    /// <summary>How far the work on the current files is, 0 to 99; null while the compaction waits.</summary>
    public int? Percent { get; init; }

    /// <summary>Why it waits or is slow.</summary>
    public CompactionWait Wait { get; init; }
}

/// <summary>Why the compaction waits or is slow. The numbers are those of its metric.</summary>
public enum CompactionWait
{
    /// <summary>It works at its full pace.</summary>
    None = 0,

    /// <summary>Too little of the log is superseded.</summary>
    LittleGarbage = 1,

    /// <summary>It pauses more, because commits are slow.</summary>
    SlowCommits = 2,

    /// <summary>A backup reads the files.</summary>
    Backup = 3,

    /// <summary>Damaged records must be healed first.</summary>
    Damage = 4,

    /// <summary>It is turned off.</summary>
    TurnedOff = 5,

    /// <summary>It has failed, or the store takes no more writes.</summary>
    Failure = 6,
}

/// <summary>The state of the search for damage.</summary>
/// <param name="Scrubs">How often all files were verified since the store was opened.</param>
/// <param name="DamagedFiles">Files with damage that are not replaced yet. The next opening may refuse them.</param>
public sealed record ScrubStatus(long Scrubs, int DamagedFiles);
