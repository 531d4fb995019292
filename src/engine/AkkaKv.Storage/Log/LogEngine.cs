using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Log;

/// <summary>
/// Writes the log: appends records to a buffer, writes the buffer, syncs, and rolls to the next segment. One thread, no
/// clock, no randomness. After an <see cref="IOException"/> the engine must not be used again.
/// </summary>
/// <remarks>
/// Invariants: <c>Floor ≤ position of the first byte not yet written ≤ Tail</c>. Everything before Floor is durable.
/// Floor is in the active segment: a segment is sealed and synced before the first byte is written to the next, so only
/// the last segment of a log can be torn. The active segment always has space for a seal.
/// </remarks>
internal sealed class LogEngine : IDisposable
{
    private const int BufferBytes = 4 << 20;

    // Zeros save each sync an update of the file's metadata. For writes of this size, writing the zeros costs more than that.
    private const int BulkWriteBytes = 128 << 10;

    private readonly long _segmentBytes;
    private readonly uint _seed;
    private readonly NextSegment _next;
    private readonly SyncedMark _synced;
    private IStoreFile _active;
    private SegmentHeader _header;
    private byte[] _buffer = new byte[1 << 16];
    private int _buffered;
    private uint _written;
    private long _prepareCredit;
    private int _averageWriteBytes;
    private uint _digest;
    private ulong _floor;

    public LogEngine(IStoreDisk disk, long segmentBytes, SegmentTable segments, LogTail tail)
    {
        _segmentBytes = segmentBytes;
        _seed = RecordFormat.StoreSeed(tail.Header.StoreId);
        _next = new NextSegment(disk, tail.Header.StoreId);
        _synced = new SyncedMark(disk, tail.Header.StoreId);
        if (tail.Prepared is { } prepared)
            _next.Adopt(prepared.File, prepared.Header);
        _active = tail.File;
        _header = tail.Header;
        _written = tail.Position.Offset;
        _digest = tail.Digest;
        Floor = tail.Position;
        Segments = segments;
    }

    public SegmentTable Segments { get; }

    /// <summary>See <see cref="NextSegment.Space"/>.</summary>
    public Func<long> SpaceForNextSegment { set => _next.Space = value; }

    /// <summary>The number of the segment to which records are appended. Read by the writer's thread.</summary>
    public uint ActiveSegment => _header.Number;

    /// <summary>Everything before this position is durable. Safe to read from any thread.</summary>
    public LogPosition Floor
    {
        get => LogPosition.Unpack(Volatile.Read(ref _floor));
        private set => Volatile.Write(ref _floor, value.Packed);
    }

    /// <summary>The position of the next record, unless that record needs the next segment.</summary>
    public LogPosition Tail => new(_header.Number, _written + (uint)_buffered);

    public bool HasUnsynced => Tail > Floor;

    /// <summary>
    /// Why preparing the next segment failed; null when it did not. It is retried when the segment is needed; if only space is missing,
    /// after <see cref="RetryPreparing"/>.
    /// </summary>
    public string? PrepareFault { get; private set; }

    /// <summary>The disk had no space for the next segment, and it is not complete yet.</summary>
    public bool LacksSpace { get; private set; }

    /// <summary>The bytes reserved for further records: the rest of the active segment, and the next one.</summary>
    public long ReservedBytes => _header.SegmentBytes - Tail.Offset + _next.Bytes;

    /// <summary>The disk space that the next segment still needs.</summary>
    public long MissingBytes => _next.MissingBytes;

    /// <summary>The bytes of all files, the indexes and the next segment included.</summary>
    public long FileBytes => Segments.Files.Sum(file => file.BytesWithIndex) + _next.Bytes;

    public long Syncs { get; private set; }

    /// <summary>Bytes written by this process.</summary>
    public long BytesWritten { get; private set; }

    /// <summary>Bytes of the whole log up to the tail.</summary>
    public long LogBytes => Segments.Files.SkipLast(1).Sum(file => file.Bytes) + Tail.Offset;

    /// <summary>True when part of the next segment remains to be prepared.</summary>
    public bool CanPrepare => !_next.Idle && PrepareFault is null;

    /// <summary>Appends a record to the buffer and returns its position.</summary>
    /// <exception cref="DiskFullException">As when <see cref="TryAppend"/> returns false.</exception>
    public LogPosition Append(RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        TryAppend(type, key, value, out LogPosition at) ? at : throw new DiskFullException(PrepareFault!);

    /// <summary>Appends a record to the buffer.</summary>
    /// <returns>False when the record needs the next segment and the disk has no space for that. The log is not changed then.</returns>
    public bool TryAppend(RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, out LogPosition at)
    {
        Invariant.Require(key.Length <= ushort.MaxValue, "a key fits its length field", key.Length);
        Invariant.Require(value.Length <= RecordFormat.ObjectBytesMax, "an object fits its length field", value.Length);
        int size = RecordFormat.SizeOf(key.Length, value.Length);
        bool fits = Tail.Offset + (long)size + RecordFormat.EmptyRecordBytes <= _header.SegmentBytes || TryRoll(size);
        at = fits ? Encode(type, key, value, size) : default;
        return fits;
    }

    /// <summary>Continues in the next segment before the active one is full, unless the disk has no space for it.</summary>
    public void Seal() => TryRoll(recordBytes: 0);

    /// <summary>Writes the buffer to the file without syncing it.</summary>
    public void Write()
    {
        if (_buffered == 0)
            return;
        _active.WriteAt(_written, _buffer.AsSpan(0, _buffered));
        BytesWritten += _buffered;
        _averageWriteBytes += (_buffered - _averageWriteBytes) / 16;
        _next.OnlyAllocates = _averageWriteBytes >= BulkWriteBytes;
        _prepareCredit += 3L * _buffered;
        _written += (uint)_buffered;
        _buffered = 0;
        if (_buffer.Length > 2 * BufferBytes)
            _buffer = new byte[BufferBytes];
    }

    /// <summary>Writes the buffer and makes everything written durable.</summary>
    public void Sync()
    {
        Write();
        if (!HasUnsynced)
            return;
        _active.Sync();
        Syncs++;
        Floor = Tail;
    }

    /// <summary>Writes <see cref="Floor"/> to a file of its own, for recovery.</summary>
    public void SaveFloor() => _synced.Write(Floor);

    /// <summary>
    /// Prepares the next segment once half of the active one is used. During commits it writes three bytes for each
    /// byte appended, so the segment is ready well before it is needed; when <paramref name="idle"/>, it writes one
    /// slice.
    /// </summary>
    public void Prepare(bool idle)
    {
        if (PrepareFault is not null || (!LacksSpace && Tail.Offset < _header.SegmentBytes / 2))
            return;
        try
        {
            if (!_next.Started)
            {
                _next.Start(_header.Number + 1, _segmentBytes);
                _prepareCredit = 0;
            }

            for (; !_next.Idle && (idle || _prepareCredit > 0); idle = false, _prepareCredit -= 1 << 20)
                _next.Step();
            LacksSpace &= !_next.Idle;
        }
        catch (DiskFullException full)
        {
            NoteLack(full);
        }
        catch (IOException fault)
        {
            // The log is not affected: the active segment still has space.
            PrepareFault = fault.Message;
            _next.Abandon();
        }
    }

    /// <summary>Tries again to prepare the next segment after the disk had no space for it.</summary>
    public void RetryPreparing()
    {
        if (!LacksSpace || PrepareFault is null)
            return;
        PrepareFault = null;
        Prepare(idle: true);
    }

    public void Dispose()
    {
        _next.Abandon();
        _synced.Dispose();
        Segments.Dispose();
    }

    private LogPosition Encode(RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, int size)
    {
        if (_buffered > 0 && _buffered + size > BufferBytes)
            Write();
        if (_buffered + size > _buffer.Length)
            Array.Resize(ref _buffer, Math.Max(_buffered + size, Math.Min(2 * _buffer.Length, BufferBytes)));
        LogPosition at = Tail;
        RecordFormat.Write(_buffer.AsSpan(_buffered), _seed, at, Floor, type, key, value);
        _digest = RecordFormat.Digest(_digest, _buffer.AsSpan(_buffered));
        _buffered += size;
        return at;
    }

    // Order: the next segment is complete and durable before the seal that points to it, and the seal is durable before
    // anything is written to the next segment. So a sealed segment always has a successor, and the successor of an
    // unsealed segment is empty.
    private bool TryRoll(int recordBytes)
    {
        long needed = SegmentHeader.Bytes + (long)recordBytes + RecordFormat.EmptyRecordBytes;
        if (TakeNext(needed) is not var (file, header))
            return false;
        Span<byte> digest = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(digest, _digest);
        Encode(RecordType.Sealed, default, digest, RecordFormat.EmptyRecordBytes);
        Sync();
        Segments.Add(new LogFile(header, file));
        _active = file;
        _header = header;
        _written = SegmentHeader.Bytes;
        _prepareCredit = 0;
        _digest = RecordFormat.EmptyDigest;
        PrepareFault = null;
        LacksSpace = false;
        Floor = Tail;
        return true;
    }

    private (IStoreFile File, SegmentHeader Header)? TakeNext(long neededBytes)
    {
        // Only this record lacks space: others fit a segment of the usual size.
        bool isOversize = neededBytes > (_next.Started ? _next.Bytes : _segmentBytes);
        if (isOversize && !_next.CanHave(Math.Max(neededBytes, _segmentBytes)))
            return null;
        if (LacksSpace && PrepareFault is not null)
            return null;
        try
        {
            return _next.Take(_header.Number + 1, _segmentBytes, neededBytes);
        }
        catch (DiskFullException full)
        {
            NoteLack(full);
            return null;
        }
    }

    private void NoteLack(DiskFullException full)
    {
        PrepareFault = full.Message;
        LacksSpace = true;
        _next.Discard(_header.Number + 1);
    }
}
