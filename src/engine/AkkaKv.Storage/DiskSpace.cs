using System.Globalization;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>
/// Decides which writes the disk has space for. Ordinary writes end at a mark, so that removals, facts, reservations of dots and the
/// compaction can continue and free space. Measured on the writer's thread, read by the loops.
/// </summary>
/// <remarks>
/// The log grows by whole segments. The <em>space for records</em> is what is reserved for them (the rest of the active segment, and the
/// next one) and the further segments that fit on the disk beside the file that a compaction writes. So the compaction always has its
/// space, and the space for records shrinks only when records are written or when others fill the disk. <see cref="StoreOptions.BytesMax"/>
/// counts like the size of the disk.
/// </remarks>
internal sealed class DiskSpace(IStoreDisk disk, LogEngine engine, StoreOptions options, CommitQueue queue)
{
    /// <summary>With less space for records, only writes that free space are accepted.</summary>
    private const double SegmentsForWrites = 1.5;

    /// <summary>With less space for records, only facts and reservations are accepted.</summary>
    private const double SegmentsForRemovals = 0.5;

    /// <summary>
    /// With this much, all writes are accepted again. Space comes back in whole segments, so at least half a segment can be written before
    /// the next refusal.
    /// </summary>
    private const double SegmentsToResume = 2;

    /// <summary>The segments that no cache may count on: the marks above, a compaction's copy, and a small log's garbage.</summary>
    private const int SegmentsBesideCaches = 5;

    /// <summary>The log has up to twice the bytes of a cache, and more while the compaction is behind.</summary>
    private const double BytesPerCacheByte = 3;

    /// <summary>An elastic file system may report 8 EiB, with which the sums of this class would overflow.</summary>
    private const long FreeBytesMax = long.MaxValue / 2;

    private volatile DiskSpaceStatus _status = new(0, null);
    private volatile bool _acceptsRemovals = true;
    private long _triedAt;
    private long _freeWhenTried;
    private long _diskFreeBytes = FreeBytesMax;
    private long _logBytesMax = FreeBytesMax;
    private long _bytesLeft = FreeBytesMax;

    public DiskSpaceStatus Status => _status;

    /// <summary>See <see cref="Core.Kernel.IStoreReader.DiskBytesLeft"/>. Safe to read from any thread.</summary>
    public long BytesLeft => Volatile.Read(ref _bytesLeft);

    public bool IsReserveLow => BytesLeft < (SegmentsForWrites - SegmentsForRemovals) / 2 * options.SegmentBytes;

    /// <summary>The disk space that a running compaction takes until it ends.</summary>
    public Func<long> TemporaryBytes { get; set; } = static () => 0;

    /// <summary>The length of the backlog's files.</summary>
    public Func<long> BacklogBytes { get; init; } = static () => 0;

    /// <summary>The time until <see cref="Measure"/> is due without any commit; null while all writes are accepted.</summary>
    public TimeSpan? IdleDelay
    {
        get
        {
            if (_status.Shortage is null)
                return null;
            TimeSpan left = options.SpaceInterval - options.Time.GetElapsedTime(_triedAt);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    /// <summary>The bytes that the next segment may take.</summary>
    public long ForNextSegment
    {
        get
        {
            long temporary = TemporaryBytes();
            return BesideCompaction(FreeBytes(temporary), temporary);
        }
    }

    /// <summary>The bytes that the file of a new compaction may take. Safe to call from any thread.</summary>
    public long ForCompaction => FreeBytes(temporary: 0);

    /// <summary>
    /// Whether an index may be written, which only makes the next opening faster. Safe to call from any thread.
    /// </summary>
    public bool HasSpaceForIndex => _status.Shortage is null && FreeBytes(TemporaryBytes()) >= BytesToResume;

    public KeptSegments Kept { get; } = new(engine, options.Time);

    /// <summary>The files that wait for a follower. There are none once they take more space than is left, so writes come first.</summary>
    public IReadOnlyList<LogFile> KeptFiles =>
        Kept.Files() is { Count: > 0 } kept && kept.Sum(static file => file.Bytes) + BytesToResume <= ForCompaction
            && _status.Shortage is null ? kept : [];

    private long BytesToResume => BytesToResumeWith(fileBytes: 0);

    // A compaction of one file needs a segment at most, unless the first encryption has enlarged the file.
    private long CopyBytes => Math.Max(options.SegmentBytes, options.Encryption is null ? 0 : engine.Segments.LargestFileBytes);

    /// <summary>The free bytes with which all writes are accepted, once the log has a file of this length.</summary>
    public long BytesToResumeWith(long fileBytes) => (long)(SegmentsToResume * options.SegmentBytes) + Math.Max(CopyBytes, fileBytes);

    /// <summary>Whether a write is accepted. Safe to call from any thread.</summary>
    public bool Accepts(bool freesSpace) => _status.Shortage is null || (freesSpace && _acceptsRemovals);

    /// <summary>See <see cref="Core.Kernel.IEvictionIndex.ExcessShare"/>. Safe to call from any thread.</summary>
    /// <remarks>It compares live bytes, because an eviction frees no space before a compaction.</remarks>
    public double ExcessShareOf(long liveBytes, long evictableBytes)
    {
        long room = Volatile.Read(ref _logBytesMax) - (SegmentsBesideCaches * options.SegmentBytes) - (liveBytes - evictableBytes);
        return 1 - (room / BytesPerCacheByte / Math.Max(1, evictableBytes));
    }

    /// <summary>Looks at the disk, and enters or leaves the state in which writes are refused.</summary>
    public void Measure()
    {
        long temporary = TemporaryBytes();
        if (IdleDelay == TimeSpan.Zero)
            RetryPreparing(FreeBytes(temporary), isCompacting: temporary > 0);
        long free = FreeBytes(temporary);
        Volatile.Write(ref _logBytesMax, free + temporary + engine.FileBytes);
        long segment = options.SegmentBytes;
        long forRecords = engine.ReservedBytes + (Math.Max(0, BesideCompaction(free, temporary)) / segment * segment);
        bool isShort = _status.Shortage is not null;
        _acceptsRemovals = forRecords >= SegmentsForRemovals * segment;
        Volatile.Write(ref _bytesLeft, forRecords - (long)(SegmentsForRemovals * segment));
        queue.BytesLeft = forRecords - (long)((isShort ? SegmentsForRemovals : SegmentsForWrites) * segment);
        if (engine.LacksSpace || forRecords < (isShort ? SegmentsToResume : SegmentsForWrites) * segment)
            Refuse(free);
        else
            Accept(free);
    }

    // A disk may hide its limit, as one with a quota for the user does. Then an attempt could take the last space from a running
    // compaction, so it waits for the end of that or for more free space.
    private void RetryPreparing(long free, bool isCompacting)
    {
        _triedAt = options.Time.GetTimestamp();
        if (isCompacting && free <= _freeWhenTried)
            return;
        _freeWhenTried = free;
        engine.RetryPreparing();
    }

    // A running compaction has written a part of its copy.
    private long BesideCompaction(long free, long temporary) => Math.Min(free, free + temporary - CopyBytes);

    private long FreeBytes(long temporary)
    {
        long free = DiskFreeBytes() - engine.MissingBytes;
        return Math.Max(0, options.BytesMax == 0 ? free : Math.Min(free, options.BytesMax - engine.FileBytes - BacklogBytes() - temporary));
    }

    // A disk that does not tell its free space may still work. If it is full, a write tells.
    private long DiskFreeBytes()
    {
        try
        {
            _diskFreeBytes = Math.Min(disk.FreeBytes, FreeBytesMax);
        }
        catch (IOException)
        {
            // The last figure counts.
        }

        return _diskFreeBytes;
    }

    private void Refuse(long free)
    {
        bool isNew = _status.Shortage is null;
        _status = new DiskSpaceStatus(free, _status.Shortage ?? ShortageOf(free));
        if (!isNew)
            return;
        (_triedAt, _freeWhenTried) = (options.Time.GetTimestamp(), free);
        options.BecameFull?.Invoke(_status.Shortage!);
    }

    private void Accept(long free)
    {
        bool isNew = _status.Shortage is not null;
        if (isNew || free != _status.FreeBytes)
            _status = new DiskSpaceStatus(free, null);
        if (isNew)
            options.HasSpaceAgain?.Invoke($"The disk has {Megabytes(free)} free. The node accepts all writes again.");
    }

    private string ShortageOf(long free)
    {
        string limit = options.BytesMax == 0 ? "" : $" of the {Megabytes(options.BytesMax)} that the node may use";
        string cause = engine.LacksSpace
            ? $"The disk is full ({engine.PrepareFault})."
            : $"The disk has only {Megabytes(free)} free{limit}.";
        return $"{cause} The node refuses writes that need space, and other nodes take them. It still serves reads and deletes. Free disk "
            + "space, enlarge the disk or add nodes. The node accepts writes again by itself when about "
            + $"{Megabytes(BytesToResume)} are free.";
    }

    private static string Megabytes(long bytes) => $"{(bytes / 1e6).ToString("N0", CultureInfo.InvariantCulture)} MB";
}
