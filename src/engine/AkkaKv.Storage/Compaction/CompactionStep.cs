using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage.Compaction;

/// <summary>What a compaction needs before it continues.</summary>
/// <param name="OnLoops">
/// Work for every loop, on the loop's thread, with its number and its index. A loop does it after all completions that it was sent before.
/// </param>
/// <param name="SyncsLog">Everything that was written to the log must be durable.</param>
/// <param name="Bytes">The bytes read and written since the last step. A pause in proportion keeps the disk free for commits.</param>
/// <param name="SealsSegment">The writer must continue in the next segment, if the disk has space for it.</param>
/// <param name="Notices">Messages for the node's actors.</param>
/// <param name="PauseMin">The shortest pause after a step with <paramref name="Bytes"/>, even when the compaction is urgent.</param>
internal readonly record struct CompactionStep(
    Action<int, LoopIndex>? OnLoops = null,
    bool SyncsLog = false,
    long Bytes = 0,
    bool SealsSegment = false,
    IReadOnlyList<StoreRecordDamaged>? Notices = null,
    TimeSpan PauseMin = default);

/// <summary>What a compaction works on.</summary>
/// <remarks>
/// One file is read at a time and one is written, so all files share two buffers. New ones for each file would be large objects, and a few
/// megabytes of those start a full garbage collection, which stops the commits.
/// </remarks>
/// <param name="PieceBytes">The bytes that are read, written and synced at once.</param>
internal sealed record CompactionScope(
    Disk.IStoreDisk Disk,
    ulong StoreId,
    Log.SegmentTable Segments,
    FactTable Facts,
    Func<ulong, int> LoopOfHash,
    long SegmentBytes,
    int PieceBytes)
{
    /// <inheritdoc cref="StoreOptions.WorkBytesMax"/>
    public long WorkBytesMax { get; init; } = long.MaxValue;

    /// <summary>Returns how many records the loops may look up in one step.</summary>
    public Func<int>? LookupsMax { get; init; }

    /// <summary>Returns the position before which the log is durable.</summary>
    public required Func<Log.LogPosition> Floor { get; init; }

    /// <summary>Returns whether free space matters more than the latency of commits.</summary>
    public required Func<bool> IsUrgent { get; init; }

    /// <summary>Returns the bytes that this process has appended to the log.</summary>
    public required Func<long> BytesWritten { get; init; }

    /// <summary>The usual bytes of a deleted file that are freed at once.</summary>
    public required long FreedSliceBytes { get; init; }

    public required TimeProvider Time { get; init; }

    public byte[] ReadBuffer => field ??= new byte[PieceBytes];

    /// <summary>An index is written once it has a piece's bytes, so it may have nearly twice as many.</summary>
    public byte[] WriteBuffer => field ??= new byte[2 * PieceBytes];
}

/// <summary>The damage of a file that is replaced, and the store's own state, which the damaged records may have held.</summary>
/// <param name="Session">The session of this process.</param>
/// <param name="DotsReserved">The largest counter that may be in use.</param>
internal sealed record Salvage(FileCheck Check, Log.SessionRecord Session, ulong DotsReserved);
