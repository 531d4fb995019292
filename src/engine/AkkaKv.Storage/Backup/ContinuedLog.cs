using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Backup;

/// <summary>Shows the copy of a node and the records that followed it as one backup at a later position. Only for reading.</summary>
/// <remarks>
/// The later records of a segment are in a file with its name and the ending ".tail", without a header and without zeros. Such a
/// file may have more than the position covers. Missing bytes read as zeros, which a reader reports as damage, because they lie before
/// the position in the file "synced". See ADR 164.
/// </remarks>
/// <param name="folder">The folder of the node in a backup.</param>
/// <param name="start">The end of the log in the backup's own files.</param>
/// <param name="end">The end of the log that is shown.</param>
internal sealed class ContinuedLog(IStoreDisk folder, LogPosition start, LogPosition end) : IStoreDisk
{
    public const string TailExtension = ".tail";

    private const int StoreIdOffset = 16;

    private readonly IReadOnlyList<string> _stored = folder.List();
    private ulong? _storeId;

    public string Directory => folder.Directory;

    public long FreeBytes => 0;

    public ulong StoreId => _storeId ??= ReadStoreId();

    public static string NameOf(uint segment) => LogFileName.Segment(segment).ToString();

    /// <summary>The offset in a segment of the first byte of its tail.</summary>
    public static uint TailOffsetOf(uint segment, LogPosition start) => segment == start.Segment ? start.Offset : SegmentHeader.Bytes;

    public IDisposable Lock() => folder.Lock();

    public IReadOnlyList<string> List() =>
    [
        .. _stored.Where(static name => !name.EndsWith(TailExtension, StringComparison.Ordinal))
            .Union(Enumerable.Range(0, (int)(end.Segment - start.Segment) + 1).Select(later => NameOf(start.Segment + (uint)later)))
            .Order(StringComparer.Ordinal),
    ];

    public IStoreFile Open(string name)
    {
        if (name == SyncedMark.FileName)
        {
            byte[] mark = SyncedMark.BytesOf(StoreId, end);
            return new JoinedFile(mark.Length, mark, []);
        }

        return LogFileName.TryParse(name, out LogFileName file) && file.First >= start.Segment ? OpenSegment(file) : folder.Open(name);
    }

    public IStoreFile Create(string name) => throw Refused();

    public void Delete(string name) => throw Refused();

    public void Rename(string from, string to) => throw Refused();

    public void SyncDirectory() => throw Refused();

    private static InvariantException Refused() => new("the reader of a backup changes nothing");

    private JoinedFile OpenSegment(LogFileName name)
    {
        (ulong storeId, string tailName, uint tailOffset) = (StoreId, name + TailExtension, TailOffsetOf(name.Id, start));
        List<Piece> pieces = name.Id == start.Segment ? [new(folder.Open(name.ToString()), FileStart: 0, tailOffset)] : [];
        long recordsEnd = name.Id == end.Segment ? end.Offset : tailOffset;
        if (_stored.Contains(tailName))
        {
            IStoreFile tail = folder.Open(tailName);
            recordsEnd = name.Id == end.Segment ? end.Offset : tailOffset + tail.Length;
            pieces.Add(new Piece(tail, tailOffset, recordsEnd));
        }

        long length = StoreCheckpoint.LengthWith(recordsEnd);
        return new JoinedFile(length, new SegmentHeader(name, storeId, length).ToBytes(), pieces);
    }

    // Not from the manifest: a reader must be able to report damage in that file.
    private ulong ReadStoreId()
    {
        Span<byte> id = stackalloc byte[sizeof(ulong)];
        using IStoreFile last = folder.Open(NameOf(start.Segment));
        last.ReadAt(StoreIdOffset, id);
        return BinaryPrimitives.ReadUInt64LittleEndian(id);
    }

    /// <summary>A stored file that provides the bytes from <paramref name="FileStart"/> up to <paramref name="End"/>.</summary>
    private sealed record Piece(IStoreFile File, long FileStart, long End);

    /// <summary>Pieces of stored files below a header. All other bytes are zeros.</summary>
    private sealed class JoinedFile(long length, byte[] header, List<Piece> pieces) : IStoreFile
    {
        public long Length => length;

        public int ReadAt(long offset, Span<byte> buffer)
        {
            buffer = buffer[..(int)Math.Clamp(length - offset, 0, buffer.Length)];
            buffer.Clear();
            foreach (Piece piece in pieces)
            {
                (long first, long last) = (Math.Max(offset, piece.FileStart), Math.Min(offset + buffer.Length, piece.End));
                if (first < last)
                    piece.File.ReadAt(first - piece.FileStart, buffer[(int)(first - offset)..(int)(last - offset)]);
            }

            if (offset < header.Length)
                header.AsSpan((int)offset, Math.Min(header.Length - (int)offset, buffer.Length)).CopyTo(buffer);
            return buffer.Length;
        }

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes) => throw Refused();

        public void Sync() => throw Refused();

        public void Dispose() => pieces.ForEach(static piece => piece.File.Dispose());
    }
}
