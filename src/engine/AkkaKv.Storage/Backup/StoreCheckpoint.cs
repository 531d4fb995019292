using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Backup;

/// <summary>The files of a running store as they were at one moment. Any thread may read them until the checkpoint is disposed.</summary>
/// <remarks>
/// Nothing is copied. The log never changes before its floor, and a file that the compaction deletes stays readable while it is open.
/// </remarks>
public sealed class StoreCheckpoint : IDisposable
{
    /// <summary>The file that marks a directory as a copy, in which no node may start: it lacks the dots and votes made since.</summary>
    internal const string MarkerName = "backup";

    private const long BlockBytes = 4096;

    private readonly IStoreDisk _disk;
    private readonly LogPosition _floor;
    private readonly (string Name, byte[] Content)[] _small;
    private readonly Func<Func<bool>> _pause;
    private readonly ulong _manifestHash;
    private IReadOnlyList<LogFile> _log;
    private volatile Func<bool>? _resume;
    private int _isDisposed;

    /// <summary>Call it on the writer's thread after a sync: then the floor is in the last file and covers all writes.</summary>
    internal StoreCheckpoint(IStoreDisk disk, Manifest manifest, LogEngine engine, Func<Func<bool>> pause)
    {
        (_disk, _log, _floor, _pause) = (disk, engine.Segments.Hold(), engine.Floor, pause);
        // An earlier release would skip the entries of replicated logs, so it must refuse a copy that has them.
        uint version = manifest.FormatVersion >= Manifest.EntriesVersion ? manifest.FormatVersion : Manifest.CompactedVersion;
        byte[] manifestBytes = (manifest with { FormatVersion = version }).ToBytes();
        _manifestHash = StableHash.Of(manifestBytes);
        _small =
        [
            (MarkerName, "This directory is part of a backup. Restore it with 'akkakv restore'.\n"u8.ToArray()),
            (Manifest.FileName, manifestBytes),
            (SyncedMark.FileName, SyncedMark.BytesOf(manifest.StoreId, _floor)),
        ];
    }

    /// <summary>The position after the last record.</summary>
    public (uint Segment, uint Offset) End => (_floor.Segment, _floor.Offset);

    /// <summary>Changes with the store's id, its writer id and its encryption keys. A copy cannot be continued after that.</summary>
    public string Lineage => $"{_manifestHash:x16}";

    /// <summary>Changes with each purge of the directory. A copy from before that has bytes that the node has erased.</summary>
    public long PurgeStamp { get; init; }

    /// <summary>Releases the files that a follower has already. Call it before other threads read the checkpoint.</summary>
    public void ReleaseBefore(uint segment)
    {
        ILookup<bool, LogFile> isNeeded = _log.ToLookup(file => file.Name.First >= segment && !file.Name.IsCompacted);
        _log = [.. isNeeded[true]];
        foreach (LogFile file in isNeeded[false])
            file.Release();
    }

    /// <summary>Begins a <see cref="Core.Backups.WritePause"/>. Only the callback that receives the checkpoint may call it.</summary>
    public void PauseWrites() => _resume = _pause();

    /// <summary>Ends the pause.</summary>
    /// <returns>True when the checkpoint has had every completed write until now.</returns>
    public bool ResumeWrites() => _resume?.Invoke() is true;

    /// <summary>The names and lengths of the files. Files with the same name and a tag that is not null have the same content.</summary>
    public IEnumerable<(string Name, long Bytes, string? Tag)> Files() => _small
        .Select(static file => (file.Name, (long)file.Content.Length, (string?)null))
        .Concat(_log.Select(file => (file.Name.ToString(), LengthOf(file), TagOf(file))));

    /// <summary>Reads a part of a file.</summary>
    /// <returns>The number of bytes: 0 when only zeros follow; null when there is no such file.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="ObjectDisposedException">The checkpoint was disposed before the read ended.</exception>
    public int? Read(string name, long offset, Span<byte> buffer)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        if (Array.Find(_small, small => small.Name == name).Content is { } content)
            return CopyFrom(content, offset, buffer);
        if (!LogFileName.TryParse(name, out LogFileName wanted) || _log.FirstOrDefault(held => held.Name == wanted) is not { } file)
            return null;
        long end = file.Name.Id == _floor.Segment ? _floor.Offset : file.Bytes;
        Span<byte> bytes = buffer[..(int)Math.Clamp(end - offset, 0, buffer.Length)];
        bytes[file.Content.ReadAt(offset, bytes)..].Clear();
        if (offset < SegmentHeader.Bytes && LengthOf(file) < file.Bytes)
            CopyFrom((file.Header with { SegmentBytes = LengthOf(file) }).ToBytes(), offset, bytes);

        // After the read, because a released file may shrink, and its missing end would look like zeros.
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _isDisposed) == 1, this);
        return bytes.Length;

        static int CopyFrom(byte[] source, long offset, Span<byte> target)
        {
            int count = (int)Math.Clamp(source.Length - offset, 0, target.Length);
            source.AsSpan((int)Math.Min(offset, source.Length), count).CopyTo(target);
            return count;
        }
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
            return;
        foreach (LogFile file in _log)
            file.Release();
    }

    /// <summary>The length of a shortened segment: its records, and room for a seal.</summary>
    internal static long LengthWith(long recordsEnd) => ((recordsEnd / BlockBytes) + 2) * BlockBytes;

    // The last segment is mostly zeros, so its copy is shorter.
    private long LengthOf(LogFile file) => file.Name.Id == _floor.Segment ? Math.Min(file.Bytes, LengthWith(_floor.Offset)) : file.Bytes;

    // The header of an index has the store's id and a digest of the file's records. The last segment may be sealed by now, but the
    // checkpoint has only a part of it.
    private string? TagOf(LogFile file)
    {
        if (file.IndexBytes == 0 || file.Name.Id == _floor.Segment)
            return null;
        try
        {
            var header = new byte[IndexHeader.Bytes];
            using IStoreFile index = _disk.Open(IndexHeader.FileNameOf(file.Name));
            return index.ReadAt(0, header) == header.Length ? $"{StableHash.Of(header):x16}" : null;
        }
        catch (IOException)
        {
            // The index is not complete yet, or a compaction has deleted it.
            return null;
        }
    }
}
