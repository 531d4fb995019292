using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Log;

/// <summary>An open file of the log.</summary>
internal sealed class LogFile(SegmentHeader header, IStoreFile content)
{
    // The log, and each checkpoint with this file.
    private int _holders = 1;

    // 0 unless the file was deleted while a checkpoint held it.
    private long _freedSliceBytes;

    public SegmentHeader Header { get; } = header;

    public IStoreFile Content { get; } = content;

    public LogFileName Name => Header.File;

    /// <summary>The length of the file.</summary>
    public long Bytes => Header.SegmentBytes;

    /// <summary>The length of the file's valid index, or of the part that was written; 0 without one.</summary>
    public long IndexBytes { get; set; }

    public long BytesWithIndex => Bytes + IndexBytes;

    /// <summary>
    /// No record of this file is superseded by one in a segment up to this number. Only the process that compacted the file knows that; for
    /// all other files it is 0.
    /// </summary>
    public uint CleanThrough { get; set; }

    /// <summary>Whether a checkpoint holds the file.</summary>
    public bool IsHeld => Volatile.Read(ref _holders) > 1;

    /// <exception cref="StoreOpenException">The file's header is not that of this name and store.</exception>
    public static LogFile Open(IStoreDisk disk, LogFileName name, ulong storeId)
    {
        IStoreFile file = disk.Open(name.ToString());
        try
        {
            Span<byte> header = stackalloc byte[SegmentHeader.Bytes];
            return new LogFile(SegmentHeader.Read(header[..file.ReadAt(0, header)], file.Length, disk, name, storeId), file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Keeps the file open until one more <see cref="Release"/>.</summary>
    public void Hold() => Interlocked.Increment(ref _holders);

    /// <summary>Deletes the name of a file that a checkpoint still reads. The last holder frees its space in slices.</summary>
    /// <remarks>If a full disk prevents the sync of the directory, the space is freed in one piece.</remarks>
    public void DeleteHeld(IStoreDisk disk, long sliceBytes)
    {
        disk.Delete(Name.ToString());
        // A power failure must not bring the name back with a part of the file.
        if (SlicedDeletion.TrySyncDirectory(disk))
            _freedSliceBytes = sliceBytes;
    }

    /// <summary>The last holder closes the file, which may wait for the disk.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) > 0)
            return;
        long length = _freedSliceBytes > 0 ? Bytes - _freedSliceBytes : 0;
        while (length > 0 && Content.TryShrinkDeleted(length))
            length -= _freedSliceBytes;
        Content.Dispose();
    }
}
