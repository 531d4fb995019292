using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Log;

/// <summary>
/// Prepares the segment after the active one: fills it with zeros, one slice at a time, between commits, so that the
/// roll costs no more than a sync. Appends to a zero-filled file change no file metadata, which halves the cost of a
/// sync. An unfinished segment has another file name, so a file with a segment's name is always complete.
/// </summary>
internal sealed class NextSegment(IStoreDisk disk, ulong storeId)
{
    private const int SliceBytes = 1 << 20;
    private static readonly byte[] Zeros = new byte[SliceBytes];

    private IStoreFile? _file;
    private SegmentHeader _header;
    private long _filled;
    private bool _ready;

    /// <summary>True when nothing remains to be prepared.</summary>
    public bool Idle => _file is null || _ready;

    public bool Started => _file is not null;

    /// <summary>The disk space that a segment may take. No limit while the store opens: it must open on a full disk, too.</summary>
    public Func<long> Space { get; set; } = static () => long.MaxValue;

    /// <summary>Leaves the zeros of the next slices to the file system, if it can do that.</summary>
    public bool OnlyAllocates { get; set; }

    /// <summary>The length of the segment when it is complete; 0 when none was started.</summary>
    public long Bytes => _file is null ? 0 : _header.SegmentBytes;

    /// <summary>The disk space that it still needs.</summary>
    public long MissingBytes => Idle ? 0 : _header.SegmentBytes - _filled;

    /// <summary>Whether the segment can have this length, perhaps after it was replaced by a larger one.</summary>
    public bool CanHave(long bytes) => bytes <= Bytes || bytes - Bytes <= Space();

    /// <exception cref="DiskFullException">The disk has no space for the whole segment; no file was created.</exception>
    public void Start(uint number, long segmentBytes)
    {
        Invariant.Require(_file is null, "one segment is prepared at a time", number);
        // A failed attempt may have left the file.
        DeleteUnfinished(number);
        long space = Space();
        if (space < segmentBytes)
            throw new DiskFullException($"the next file of the log needs {segmentBytes} bytes, and it may take {Math.Max(0, space)}");
        _header = new SegmentHeader(LogFileName.Segment(number), storeId, segmentBytes);
        _file = disk.Create(SegmentHeader.UnfinishedFileName(number));
        _filled = 0;
        _ready = false;
    }

    /// <summary>Writes one more slice; after the last one, makes the segment's name durable.</summary>
    public void Step()
    {
        IStoreFile file = _file ?? throw new InvariantException("a segment is started before it is filled");
        if (_filled == 0)
        {
            file.WriteAt(0, _header.ToBytes());
            _filled = SegmentHeader.Bytes;
        }

        int slice = (int)Math.Min(SliceBytes, _header.SegmentBytes - _filled);
        bool isAllocated = OnlyAllocates && file.TryAllocate(_filled, slice);
        if (!isAllocated)
            file.WriteAt(_filled, Zeros.AsSpan(0, slice));
        // Each written slice is synced: a single sync of 64 slices would block the disk too long.
        if (!isAllocated || _filled + slice == _header.SegmentBytes)
            file.Sync();
        _filled += slice;
        if (_filled < _header.SegmentBytes)
            return;
        disk.Rename(SegmentHeader.UnfinishedFileName(_header.Number), _header.File.ToString());
        disk.SyncDirectory();
        _ready = true;
    }

    /// <summary>Uses an existing empty segment found at recovery.</summary>
    public void Adopt(IStoreFile file, SegmentHeader header)
    {
        Invariant.Require(_file is null, "one segment is prepared at a time", header.Number);
        _file = file;
        _header = header;
        _ready = true;
    }

    /// <summary>
    /// Returns a complete segment of at least <paramref name="neededBytes"/> bytes; finishes or recreates the prepared
    /// one where needed.
    /// </summary>
    public (IStoreFile File, SegmentHeader Header) Take(uint number, long segmentBytes, long neededBytes)
    {
        if (_file is not null && _header.SegmentBytes < neededBytes)
        {
            disk.Delete(_ready ? _header.File.ToString() : SegmentHeader.UnfinishedFileName(number));
            Abandon();
        }

        if (_file is null)
            Start(number, Math.Max(segmentBytes, neededBytes));
        while (!_ready)
            Step();
        IStoreFile file = _file!;
        _file = null;
        return (file, _header);
    }

    /// <summary>Drops the unfinished file and frees its space.</summary>
    public void Discard(uint number)
    {
        Abandon();
        try
        {
            DeleteUnfinished(number);
        }
        catch (IOException)
        {
            // The next start deletes it.
        }
    }

    /// <summary>Drops the unfinished file; the next start deletes it from the disk.</summary>
    public void Abandon()
    {
        _file?.Dispose();
        _file = null;
        _ready = false;
    }

    private void DeleteUnfinished(uint number) => disk.DeleteIfExists(SegmentHeader.UnfinishedFileName(number));
}
