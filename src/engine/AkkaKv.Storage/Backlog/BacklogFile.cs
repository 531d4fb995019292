using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Backlog;

/// <summary>The slots for the chunks of one table. The file exists only while it has a chunk, and is never synced.</summary>
/// <remarks>
/// A block has its checksum and its length (4 bytes each), and whole entries. The first block of the file has only
/// <see cref="ExpiredMillis"/>, which is all that the next opening takes from it.
/// </remarks>
/// <param name="filterBytesMax">The memory for the filters of all chunks.</param>
internal sealed class BacklogFile(IStoreDisk disk, string name, BacklogOptions options, long filterBytesMax) : IDisposable
{
    public const string NamePrefix = "backlog-";
    public const int BlockHeaderBytes = 8;
    public const int FirstBlockBytes = BlockHeaderBytes + sizeof(long);

    // Freeing more at once would delay the syncs of the log.
    private const int TrimmedSlots = 32;

    private readonly List<bool> _isUsed = [];
    private readonly List<ulong> _hashes = [];
    private readonly Stack<byte[]> _buffers = new();
    private IStoreFile? _file;
    private int _firstFree;
    private int _chunks;
    private long _filterBytes;
    private long _storedMillis;
    private long _length;

    /// <summary>A time that a majority's clocks have passed, in Unix milliseconds.</summary>
    public long ExpiredMillis { get; private set; }

    /// <summary>Safe to read from any thread.</summary>
    public long Length => Volatile.Read(ref _length);

    public long MemoryBytes => _filterBytes + _isUsed.Count + ((long)_chunks * BacklogChunk.Bytes) + (_buffers.Count * options.ChunkBytes);

    /// <summary>The number of slots that the file may have bytes of.</summary>
    public int Slots => (int)((Math.Max(0, Length - options.BlockBytes) + options.ChunkBytes - 1) / options.ChunkBytes);

    /// <summary>A used slot that keeps a mostly empty file from shrinking; null for none.</summary>
    public int? BlockingSlot => IsSparse && _isUsed.IndexOf(true, _isUsed.Count - TrimmedSlots) is >= 0 and var slot ? slot : null;

    private bool IsSparse => _isUsed.Count - TrimmedSlots > 2 * _chunks;

    /// <summary>The <see cref="ExpiredMillis"/> in the file of an earlier process; 0 when it has none.</summary>
    public static long ExpiredMillisOf(IStoreFile file)
    {
        Span<byte> block = stackalloc byte[FirstBlockBytes];
        return IsWhole(block[..file.ReadAt(0, block)], offset: 0) ? BinaryPrimitives.ReadInt64LittleEndian(block[BlockHeaderBytes..]) : 0;
    }

    /// <summary>The end of the entries in a block that was read.</summary>
    public static int LengthOf(ReadOnlySpan<byte> block) => BinaryPrimitives.ReadInt32LittleEndian(block[sizeof(uint)..]);

    /// <param name="millis">0 while the node does not know the clocks of a majority.</param>
    public void NotePassed(long millis) => ExpiredMillis = millis > 0 ? millis : ExpiredMillis;

    /// <summary>Writes sorted entries to free slots, and adds each chunk to the list.</summary>
    /// <param name="isLowest">The lowest level leaves half of the filters' memory to the others, where a byte saves more reads.</param>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public void Write(IEnumerable<BacklogEntry> entries, bool isLowest, List<BacklogChunk> chunks)
    {
        (byte[] buffer, int block, int length, bool isWide) = (Rent(), 0, BlockHeaderBytes, false);
        _hashes.Clear();
        foreach (BacklogEntry entry in entries)
        {
            bool isLong = BlockHeaderBytes + entry.Bytes > options.BlockBytes;
            if (_hashes.Count > 0 && length + entry.Bytes > options.BlockBytesOf(isWide))
            {
                (block, length) = (block + 1, BlockHeaderBytes);
                if (isWide || isLong || block == options.ChunkBlocks)
                    chunks.Add(WriteChunk(buffer, block, isLowest, isWide));
            }

            if (_hashes.Count == 0)
                (block, isWide) = (0, isLong);
            Span<byte> target = buffer.AsSpan(block * options.BlockBytes);
            entry.CopyTo(target[length..]);
            BinaryPrimitives.WriteInt32LittleEndian(target[sizeof(uint)..], length += entry.Bytes);
            _hashes.Add(entry.Hash);
        }

        if (_hashes.Count > 0)
            chunks.Add(WriteChunk(buffer, block + 1, isLowest, isWide));
        _buffers.Push(buffer);
    }

    /// <summary>The entries of some chunks within a range of hashes. Each is valid until the next one is taken.</summary>
    public IEnumerable<BacklogEntry> Read(IEnumerable<BacklogChunk> chunks, ulong firstHash = 0, ulong lastHash = ulong.MaxValue)
    {
        byte[] buffer = Rent();
        try
        {
            foreach (BacklogChunk chunk in chunks)
            {
                int blockBytes = options.BlockBytesOf(chunk.IsWide), bytes = chunk.Blocks * blockBytes;
                ReadBlocks(chunk, first: 0, buffer.AsSpan(0, bytes));
                for (int block = 0; block < bytes; block += blockBytes)
                {
                    for (int at = block + BlockHeaderBytes, end = block + LengthOf(buffer.AsSpan(block)); at < end;)
                    {
                        var entry = new BacklogEntry(buffer, at);
                        at += entry.Bytes;
                        if (entry.Hash > lastHash)
                            yield break;
                        if (entry.Hash >= firstHash)
                            yield return entry;
                    }
                }
            }
        }
        finally
        {
            _buffers.Push(buffer);
        }
    }

    /// <exception cref="InvalidDataException">They cannot be read. The node must stop, because it would miss deletes.</exception>
    public void ReadBlocks(in BacklogChunk chunk, int first, Span<byte> blocks)
    {
        int blockBytes = options.BlockBytesOf(chunk.IsWide);
        long offset = OffsetOf(chunk.Slot) + ((long)first * blockBytes);
        try
        {
            bool isWhole = _file!.ReadAt(offset, blocks) == blocks.Length;
            for (int at = 0; isWhole && at < blocks.Length; at += blockBytes)
                isWhole = IsWhole(blocks.Slice(at, blockBytes), offset + at);
            if (!isWhole)
                throw Unreadable(offset, cause: null);
        }
        catch (IOException failure)
        {
            throw Unreadable(offset, failure);
        }
    }

    public void Free(BacklogChunk chunk)
    {
        (_isUsed[chunk.Slot], _firstFree) = (false, Math.Min(_firstFree, chunk.Slot));
        (_chunks, _filterBytes) = (_chunks - 1, _filterBytes - chunk.FilterBytes);
    }

    /// <summary>Overwrites what earlier chunks have left in a slot.</summary>
    /// <param name="chunk">The one that it has now; null for none.</param>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public void Wipe(int slot, BacklogChunk? chunk)
    {
        long start = OffsetOf(slot) + (chunk is { } kept ? kept.Blocks * options.BlockBytesOf(kept.IsWide) : 0);
        byte[] zeros = Rent();
        Array.Clear(zeros);
        _file!.WriteAt(start, zeros.AsSpan(0, (int)Math.Max(0, Math.Min(OffsetOf(slot + 1), Length) - start)));
        _buffers.Push(zeros);
    }

    /// <summary>Gives some free slots at the end back to the disk.</summary>
    /// <exception cref="IOException">The empty file cannot be deleted.</exception>
    public void Trim()
    {
        int kept = _isUsed.Count - TrimmedSlots;
        if (IsSparse && BlockingSlot is null)
        {
            _isUsed.RemoveRange(kept, TrimmedSlots);
            if (disk.TryShrink(name, OffsetOf(kept)))
                Volatile.Write(ref _length, OffsetOf(kept));
        }
        else if (_chunks == 0 && _file is not null)
        {
            Dispose();
            _isUsed.Clear();
            _buffers.Clear();
            Volatile.Write(ref _length, 0);
            disk.Delete(name);
        }
    }

    public void Dispose()
    {
        _file?.Dispose();
        (_file, _storedMillis) = (null, 0);
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> block, long offset) =>
        Crc32C.Continue(Crc32C.Continue(uint.MaxValue, (ulong)offset), block[sizeof(uint)..LengthOf(block)]);

    private static bool IsWhole(ReadOnlySpan<byte> block, long offset) =>
        block.Length >= FirstBlockBytes && LengthOf(block) >= FirstBlockBytes && LengthOf(block) <= block.Length
        && BinaryPrimitives.ReadUInt32LittleEndian(block) == ChecksumOf(block, offset);

    private BacklogChunk WriteChunk(byte[] buffer, int blocks, bool isLowest, bool isWide)
    {
        int slot = _isUsed.IndexOf(false, _firstFree) is >= 0 and var free ? free : _isUsed.Count;
        WriteBlocks(OffsetOf(slot), buffer.AsSpan(0, blocks * options.BlockBytesOf(isWide)), isWide);
        WriteTime();
        if (slot == _isUsed.Count)
            _isUsed.Add(false);
        bool hasFilter = _filterBytes < (isLowest ? filterBytesMax / 2 : filterBytesMax);
        var chunk = new BacklogChunk(_hashes[0], _hashes[^1], slot, blocks, hasFilter ? BacklogChunk.FilterOf(_hashes) : null)
        {
            IsWide = isWide,
        };
        for (int block = 0; block < blocks; block++)
        {
            UInt128 start = chunk.ShareOf(new BacklogEntry(buffer, (block * options.BlockBytes) + BlockHeaderBytes).Hash);
            chunk = chunk with { Starts = chunk.Starts | (start << (8 * block)) };
        }

        (_isUsed[slot], _firstFree) = (true, slot + 1);
        (_chunks, _filterBytes) = (_chunks + 1, _filterBytes + chunk.FilterBytes);
        _hashes.Clear();
        return chunk;
    }

    private void WriteTime()
    {
        if (_storedMillis == ExpiredMillis)
            return;
        Span<byte> block = stackalloc byte[FirstBlockBytes];
        BinaryPrimitives.WriteInt32LittleEndian(block[sizeof(uint)..], FirstBlockBytes);
        BinaryPrimitives.WriteInt64LittleEndian(block[BlockHeaderBytes..], ExpiredMillis);
        WriteBlocks(offset: 0, block, isWide: false);
        _storedMillis = ExpiredMillis;
    }

    private void WriteBlocks(long offset, Span<byte> blocks, bool isWide)
    {
        for (int at = 0; at < blocks.Length; at += options.BlockBytesOf(isWide))
        {
            // The buffer still has the entries of its last use.
            blocks[(at + LengthOf(blocks[at..]))..Math.Min(blocks.Length, at + options.BlockBytesOf(isWide))].Clear();
            BinaryPrimitives.WriteUInt32LittleEndian(blocks[at..], ChecksumOf(blocks[at..], offset + at));
        }

        _file ??= disk.Exists(name) ? disk.Open(name) : disk.Create(name);
        try
        {
            _file.WriteAt(offset, blocks);
        }
        catch (IOException)
        {
            // A purge must also wipe the part that was written.
            Volatile.Write(ref _length, _file.Length);
            throw;
        }

        Volatile.Write(ref _length, Math.Max(_length, offset + blocks.Length));
    }

    private long OffsetOf(int slot) => options.BlockBytes + ((long)slot * options.ChunkBytes);

    private byte[] Rent() => _buffers.TryPop(out byte[]? buffer) ? buffer : new byte[options.ChunkBytes];

    private InvalidDataException Unreadable(long offset, IOException? cause) => new(
        $"{Path.Combine(disk.Directory, name)} cannot be read at offset {offset}. No data is lost. Check the disk and start the node "
        + "again; it then rebuilds this file from its log.",
        cause);
}
