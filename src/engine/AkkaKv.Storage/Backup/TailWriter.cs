using System.Buffers;
using AkkaKv.Api;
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

    // Each slice is synced and leaves the page cache, so the next one gets the same memory. A node on this machine keeps its cache, and
    // its own syncs wait for no more than a slice.
    private const int SliceBytes = 4 << 20;

    /// <summary>Reads a file of a checkpoint from an offset.</summary>
    /// <returns>The number of bytes; 0 at its end, and without such a file.</returns>
    public delegate Task<int> PartReader(string file, long offset, Memory<byte> buffer);

    /// <summary>All records before this position are verified and durable.</summary>
    public LogPosition End { get; private set; } = end;

    /// <summary>The bytes of the records that this writer has added.</summary>
    public long BytesWritten { get; private set; }

    /// <summary>Copies the records up to the end of a checkpoint, and verifies their checksums.</summary>
    /// <returns>False when the checkpoint does not continue the copy: a segment was replaced, is damaged, or has other records.</returns>
    /// <exception cref="IOException">The disk of the backup failed.</exception>
    public async Task<bool> TryAppendAsync(LogPosition floor, PartReader read)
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

    private static void Flush(IStoreFile tail)
    {
        tail.Sync();
        tail.DropCache();
    }

    private static byte[] Doubled(ReadOnlyMemory<byte> buffer)
    {
        var larger = new byte[Math.Min(2L * buffer.Length, Array.MaxLength)];
        buffer.CopyTo(larger);
        return larger;
    }

    // A directory that was reset to a snapshot has valid records at the same positions, but other ones.
    private async Task<bool> EndsAlikeAsync(ContinuedLog copy, PartReader read)
    {
        string name = ContinuedLog.NameOf(End.Segment);
        var known = new byte[Math.Min(ComparedBytes, End.Offset - SegmentHeader.Bytes)];
        using (IStoreFile file = copy.Open(name))
            file.ReadAt(End.Offset - known.Length, known);
        using IMemoryOwner<byte> part = MemoryPool<byte>.Shared.Rent(ICheckpoints.PartBytesMax);
        int count = await read(name, End.Offset - known.Length, part.Memory);
        return part.Memory.Span[..count].StartsWith(known);
    }

    /// <returns>The floor, or the start of the next segment; null when the valid records end before either.</returns>
    private async Task<LogPosition?> CopySegmentAsync(LogPosition floor, uint seed, PartReader read)
    {
        (LogPosition at, string name, int pending) = (End, ContinuedLog.NameOf(End.Segment), 0);
        using IMemoryOwner<byte> rented = MemoryPool<byte>.Shared.Rent(2 * ICheckpoints.PartBytesMax);
        Memory<byte> buffer = rented.Memory;
        string tailName = name + ContinuedLog.TailExtension;
        using IStoreFile tail = folder.Exists(tailName) ? folder.Open(tailName) : folder.Create(tailName);
        while (at < floor && at.Segment == End.Segment)
        {
            if (buffer.Length - pending < ICheckpoints.PartBytesMax)
                buffer = Doubled(buffer);
            if (await read(name, at.Offset + pending, buffer[pending..]) is not (> 0 and var count))
                return null;
            (int bytes, bool isSealed) = Measure(buffer.Span[..(pending + count)], seed, at);
            tail.WriteAt(at.Offset - ContinuedLog.TailOffsetOf(at.Segment, start), buffer.Span[..bytes]);

            // The start of a record waits for its rest.
            pending += count - bytes;
            buffer.Slice(bytes, pending).CopyTo(buffer);
            if ((BytesWritten + bytes) / SliceBytes > BytesWritten / SliceBytes)
                Flush(tail);
            BytesWritten += bytes;
            at = isSealed ? new LogPosition(at.Segment + 1, SegmentHeader.Bytes) : at with { Offset = at.Offset + (uint)bytes };
        }

        Flush(tail);

        // Also for a file that exists: the process that created it may have ended before this step.
        folder.SyncDirectory();
        return at;
    }
}
