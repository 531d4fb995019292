using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Backup;

/// <summary>Represents a key in an index of fixed size, which also keeps the names of keys out of temporary files.</summary>
/// <param name="Hash">Equal in every process, so that the order of the keys is too.</param>
/// <param name="Check">A hash with a secret seed of this process, because a client can make keys whose first hashes collide.</param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct KeyPrint(ulong Hash, int Check)
{
    public static KeyPrint Of(ReadOnlySpan<byte> key) => new(
        StableHash.Of(key, seed: 1),
        string.GetHashCode(MemoryMarshal.Cast<byte, char>(key), StringComparison.Ordinal) ^ key[^1] ^ (key.Length << 8));

    public static int Compare(KeyPrint left, KeyPrint right) =>
        left.Hash != right.Hash ? left.Hash.CompareTo(right.Hash) : left.Check.CompareTo(right.Check);
}

/// <summary>A patch is listed under the key of its object.</summary>
internal enum CopyKind : byte
{
    Object,
    Hint,
    Patch,
    Page,
    Entry,
}

/// <summary>A record of a node's log.</summary>
/// <param name="File">The place of its file in the log.</param>
/// <param name="Bytes">0 for a removal.</param>
/// <param name="Digest">The hash of its stored content.</param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct CopyEntry(KeyPrint Key, int File, uint Offset, int Bytes, ulong Digest, CopyKind Kind, bool IsStrong)
{
    /// <summary>It is encrypted, and fails its authentication.</summary>
    public bool IsAltered { get; init; }

    /// <summary>By key and kind. The newest record is first.</summary>
    public static int Compare(CopyEntry left, CopyEntry right) => KeyPrint.Compare(left.Key, right.Key) is not 0 and var order
        ? order
        : ((int)left.Kind, right.File, right.Offset).CompareTo(((int)right.Kind, left.File, left.Offset));
}

/// <summary>The newest record of each key in a log, by an external merge sort. A large one is in a temporary file.</summary>
internal sealed class CopyIndex : IDisposable
{
    /// <summary>The entries that are sorted in memory: 4.5 MiB.</summary>
    public const int RunEntries = 128 << 10;

    private const int BlockEntries = 256;

    private readonly Stream _sorted;

    // The last hash of each block, and the block that was used last. Keys are mostly read in their order.
    private readonly List<ulong> _lastHashes = [];
    private readonly CopyEntry[] _block = new CopyEntry[BlockEntries];
    private int _blockNumber = -1;
    private int _blockCount;

    /// <exception cref="IOException">The temporary files cannot be written.</exception>
    public CopyIndex(IEnumerable<CopyEntry> log, int runEntries = RunEntries)
    {
        (List<CopyEntry> run, List<IEnumerable<CopyEntry>> runs, Stream? spilled) = ([], [], null);
        try
        {
            foreach (CopyEntry entry in log)
            {
                run.Add(entry);
                if (run.Count == runEntries)
                    runs.Add(Spill(run, spilled ??= TemporaryFile()));
            }

            run.Sort(CopyEntry.Compare);
            _sorted = spilled is null ? new MemoryStream() : TemporaryFile();
            foreach (CopyEntry[] block in Newest(Merge([.. runs, run], CopyEntry.Compare)).Chunk(BlockEntries))
            {
                _sorted.Write(MemoryMarshal.AsBytes(block.AsSpan()));
                _lastHashes.Add(block[^1].Key.Hash);
            }
        }
        finally
        {
            spilled?.Dispose();
        }
    }

    /// <summary>In their order.</summary>
    public IEnumerable<CopyEntry> Entries => Read(_sorted, 0, _sorted.Length);

    /// <summary>Merges sorted sequences.</summary>
    public static IEnumerable<T> Merge<T>(IEnumerable<IEnumerable<T>> sequences, Comparison<T> order)
    {
        var heads = new PriorityQueue<IEnumerator<T>, T>(Comparer<T>.Create(order));
        foreach (IEnumerator<T> one in sequences.Select(static one => one.GetEnumerator()).Where(static one => one.MoveNext()))
            heads.Enqueue(one, one.Current);
        while (heads.TryPeek(out IEnumerator<T>? next, out T? lowest))
        {
            yield return lowest;
            if (next.MoveNext())
                heads.DequeueEnqueue(next, next.Current);
            else
                heads.Dequeue().Dispose();
        }
    }

    public CopyEntry? Find(KeyPrint key, CopyKind kind)
    {
        var search = new FirstWith(key.Hash);
        for (int block = ~CollectionsMarshal.AsSpan(_lastHashes).BinarySearch(search); block < _lastHashes.Count; block++)
        {
            ReadOnlySpan<CopyEntry> entries = Block(block);
            foreach (ref readonly CopyEntry entry in entries[(~entries.BinarySearch(search))..])
            {
                if (entry.Key.Hash != key.Hash)
                    return null;
                if (entry.Key == key && entry.Kind == kind)
                    return entry;
            }
        }

        return null;
    }

    public void Dispose() => _sorted.Dispose();

    // It loses its name at once, so a killed process leaves nothing behind.
    private static FileStream TemporaryFile()
    {
        var file = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0);
        File.Delete(file.Name);
        return file;
    }

    private static IEnumerable<CopyEntry> Spill(List<CopyEntry> run, Stream file)
    {
        long start = file.Position;
        run.Sort(CopyEntry.Compare);
        file.Write(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(run)));
        run.Clear();
        return Read(file, start, file.Position);
    }

    private static IEnumerable<CopyEntry> Newest(IEnumerable<CopyEntry> sorted)
    {
        (KeyPrint, CopyKind)? last = null;
        foreach (CopyEntry entry in sorted)
        {
            if (entry.Bytes > 0 && last != (entry.Key, entry.Kind))
                yield return entry;
            last = (entry.Key, entry.Kind);
        }
    }

    private static IEnumerable<CopyEntry> Read(Stream file, long start, long end)
    {
        for (var block = new CopyEntry[BlockEntries]; start < end; start += BytesOf(block).Length)
        {
            for (int at = 0, count = Fill(block, file, start, end); at < count; at++)
                yield return block[at];
        }
    }

    private static int Fill(CopyEntry[] block, Stream file, long start, long end)
    {
        Span<byte> bytes = BytesOf(block)[..(int)Math.Min(BytesOf(block).Length, end - start)];
        file.Position = start;
        file.ReadExactly(bytes);
        return MemoryMarshal.Cast<byte, CopyEntry>(bytes).Length;
    }

    private static Span<byte> BytesOf(CopyEntry[] block) => MemoryMarshal.AsBytes(block.AsSpan());

    private ReadOnlySpan<CopyEntry> Block(int number)
    {
        if (number != _blockNumber)
            (_blockCount, _blockNumber) = (Fill(_block, _sorted, (long)number * BytesOf(_block).Length, _sorted.Length), number);
        return _block.AsSpan(0, _blockCount);
    }

    /// <summary>Equals nothing, so a binary search ends before the first item with the hash.</summary>
    private readonly struct FirstWith(ulong hash) : IComparable<ulong>, IComparable<CopyEntry>
    {
        public int CompareTo(ulong other) => hash <= other ? -1 : 1;

        public int CompareTo(CopyEntry other) => CompareTo(other.Key.Hash);
    }
}
