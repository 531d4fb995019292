using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>
/// Writes a compacted file. It has another name until it is complete and durable, so a file with the name of a compacted file is always
/// whole.
/// </summary>
internal sealed class CompactedFile : IDisposable
{
    public const string UnfinishedName = "compacted" + WholeFile.UnfinishedExtension;

    private readonly IStoreDisk _disk;
    private readonly ulong _storeId;
    private readonly uint _seed;
    private readonly uint _number;
    private readonly int _pieceBytes;
    private readonly LogPosition _start;
    private readonly IStoreFile _file;
    private byte[] _buffer;
    private int _buffered;
    private uint _digest = RecordFormat.EmptyDigest;
    private bool _isPublished;

    /// <param name="number">Larger than that of every other compacted file.</param>
    public CompactedFile(CompactionScope scope, uint number)
    {
        (_disk, _storeId, _number, _pieceBytes, _buffer) = (scope.Disk, scope.StoreId, number, scope.PieceBytes, scope.WriteBuffer);
        _seed = RecordFormat.StoreSeed(_storeId);
        _start = new LogPosition(LogFileName.Compacted(1, 1, number).Id, SegmentHeader.Bytes);
        DeleteUnfinished(_disk);
        _file = _disk.Create(UnfinishedName);
    }

    /// <summary>The length of the file so far.</summary>
    public long Bytes => WrittenBytes + _buffered;

    /// <summary>The part of <see cref="Bytes"/> that takes disk space already.</summary>
    public long WrittenBytes { get; private set; } = SegmentHeader.Bytes;

    /// <summary>Deletes the temporary files of a compaction that failed. It does so at once, because the disk may be full.</summary>
    public static void DeleteUnfinished(IStoreDisk disk)
    {
        foreach (string name in disk.List().Where(static name => name is UnfinishedName or SlicedDeletion.TrashName))
            disk.Delete(name);
    }

    /// <summary>Also deletes the files that a failed compaction has replaced and unused indexes, and makes all deletions durable.</summary>
    public static void DeleteLeftovers(CompactionScope scope)
    {
        DeleteUnfinished(scope.Disk);
        IReadOnlyList<LogFile> files = scope.Segments.Files;
        HashSet<LogFileName> current = [.. files.Select(static file => file.Name)];
        HashSet<string> indexes = [.. current.Select(IndexHeader.FileNameOf)];
        foreach (string name in scope.Disk.List())
        {
            bool isUnused = LogFileName.TryParse(name, out LogFileName found)
                ? !current.Contains(found) && files.Any(file => file.Name.Covers(found))
                : name == IndexFileWriter.UnfinishedName
                    || (name.EndsWith(IndexHeader.Extension, StringComparison.Ordinal) && !indexes.Contains(name));
            if (isUnused)
                scope.Disk.Delete(name);
        }

        scope.Disk.SyncDirectory();
    }

    public void Append(RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        int size = RecordFormat.SizeOf(key.Length, value.Length);
        if (_buffered + size > _pieceBytes)
            Write();
        if (size > _buffer.Length)
            _buffer = new byte[Math.Max(size, 2 * _buffer.Length)];
        // Recovery does not use the floor of a compacted record, but every record has one.
        RecordFormat.Write(_buffer.AsSpan(_buffered), _seed, _start with { Offset = (uint)Bytes }, _start, type, key, value);
        _digest = RecordFormat.Digest(_digest, _buffer.AsSpan(_buffered));
        _buffered += size;
    }

    /// <summary>Completes the file, still under its other name.</summary>
    /// <param name="removalBytes">See <see cref="SegmentHeader.RemovalBytes"/>.</param>
    /// <param name="keyId">See <see cref="SegmentHeader.KeyId"/>.</param>
    public LogFile Complete(uint first, uint last, long removalBytes, ulong keyId)
    {
        Write();
        var header = new SegmentHeader(LogFileName.Compacted(first, last, _number), _storeId, WrittenBytes)
        {
            RemovalBytes = removalBytes,
            Digest = _digest,
            KeyId = keyId,
        };
        _file.WriteAt(0, header.ToBytes());
        _file.Sync();
        return new LogFile(header, _file);
    }

    /// <summary>Gives the complete file its name. From here on it counts instead of the files that it covers.</summary>
    public void Publish(LogFile complete)
    {
        _disk.Rename(UnfinishedName, complete.Name.ToString());
        _disk.SyncDirectory();
        _isPublished = true;
    }

    /// <summary>Closes the file, unless it became part of the log.</summary>
    public void Dispose()
    {
        if (!_isPublished)
            _file.Dispose();
    }

    // One sync for each full piece. Larger pieces delay commits; with smaller ones, the compaction falls behind fast clients.
    private void Write()
    {
        if (_buffered == 0)
            return;
        _file.WriteAt(WrittenBytes, _buffer.AsSpan(0, _buffered));
        _file.Sync();
        WrittenBytes += _buffered;
        _buffered = 0;
    }
}
