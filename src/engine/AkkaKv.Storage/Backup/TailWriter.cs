using System.Runtime.InteropServices;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Backup;

/// <summary>Appends the later records of a node to its copy in a backup, as <see cref="ContinuedLog"/> reads them.</summary>
/// <remarks>Bytes after <see cref="End"/> are left from an interrupted call, and the next one writes them again.</remarks>
/// <param name="folder">The folder of the node in a backup.</param>
/// <param name="start">The end of the log in the backup's own files.</param>
/// <param name="end">How far the copy is so far.</param>
internal sealed class TailWriter(IStoreDisk folder, LogPosition start, LogPosition end)
{
    private const int ComparedBytes = 4096;

    /// <summary>All records before this position are verified and durable.</summary>
    public LogPosition End { get; private set; } = end;

    /// <summary>The bytes of the records that this writer has added.</summary>
    public long BytesWritten { get; private set; }

    /// <summary>Copies the records up to the end of a checkpoint, and verifies their checksums.</summary>
    /// <param name="read">Reads a file of the checkpoint from an offset. Returns no bytes at its end, and without such a file.</param>
    /// <returns>False when the checkpoint does not continue the copy: a segment was replaced, is damaged, or has other records.</returns>
    /// <exception cref="IOException">The disk of the backup failed.</exception>
    public async Task<bool> TryAppendAsync(LogPosition floor, Func<string, long, Task<byte[]>> read)
    {
        var copy = new ContinuedLog(folder, start, End);
        if (floor < End || !await EndsAlikeAsync(copy, read))
            return false;
        while (End < floor)
        {
            if (await CopySegmentAsync(floor, RecordFormat.StoreSeed(copy.StoreId), read) is not { } reached)
                return false;
            End = reached;
        }

        return End == floor;
    }

    /// <summary>The bytes of the whole and valid records at the start of a buffer, and whether the last one is a seal.</summary>
    private static (int Bytes, bool IsSealed) Measure(ReadOnlySpan<byte> buffer, uint seed, LogPosition at)
    {
        int bytes = 0;
        while (RecordFormat.TryRead(buffer[bytes..], seed, at with { Offset = at.Offset + (uint)bytes }, out RecordView record))
        {
            bytes += record.Bytes;
            if (record.Type == RecordType.Sealed)
                return (bytes, true);
        }

        return (bytes, false);
    }

    // A directory that was reset to a snapshot has valid records at the same positions, but other ones.
    private async Task<bool> EndsAlikeAsync(ContinuedLog copy, Func<string, long, Task<byte[]>> read)
    {
        string name = ContinuedLog.NameOf(End.Segment);
        var known = new byte[Math.Min(ComparedBytes, End.Offset - SegmentHeader.Bytes)];
        using (IStoreFile file = copy.Open(name))
            file.ReadAt(End.Offset - known.Length, known);
        return (await read(name, End.Offset - known.Length)).AsSpan().StartsWith(known);
    }

    /// <returns>The floor, or the start of the next segment; null when the valid records end before either.</returns>
    private async Task<LogPosition?> CopySegmentAsync(LogPosition floor, uint seed, Func<string, long, Task<byte[]>> read)
    {
        (LogPosition at, string name, var pending) = (End, ContinuedLog.NameOf(End.Segment), new List<byte>());
        string tailName = name + ContinuedLog.TailExtension;
        using IStoreFile tail = folder.Exists(tailName) ? folder.Open(tailName) : folder.Create(tailName);
        while (at < floor && at.Segment == End.Segment)
        {
            if (await read(name, at.Offset + pending.Count) is not { Length: > 0 } part)
                return null;
            pending.AddRange(part);
            (int bytes, bool isSealed) = Measure(CollectionsMarshal.AsSpan(pending), seed, at);
            tail.WriteAt(at.Offset - ContinuedLog.TailOffsetOf(at.Segment, start), CollectionsMarshal.AsSpan(pending)[..bytes]);
            pending.RemoveRange(0, bytes);
            BytesWritten += bytes;
            at = isSealed ? new LogPosition(at.Segment + 1, SegmentHeader.Bytes) : at with { Offset = at.Offset + (uint)bytes };
        }

        tail.Sync();

        // Also for a file that exists: the process that created it may have ended before this step.
        folder.SyncDirectory();
        return at;
    }
}
