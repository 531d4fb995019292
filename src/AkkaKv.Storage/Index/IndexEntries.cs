using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Index;

/// <summary>The index entry of one key: 24 bytes.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct IndexEntry
{
    public ulong Place;
    public int RecordBytes;
    public uint KeyUnit;
    public uint HashTop;
    public ushort KeyBytes;
}

/// <summary>
/// Numbered entries and their keys, in chunks that never move. Released numbers are reused last in, first out.
/// </summary>
internal sealed class IndexEntries
{
    private const int EntriesPerChunk = 2048;

    private readonly List<IndexEntry[]> _chunks = [];
    private readonly KeyArena _arena = new();
    private int _used;

    // Head of the list of free entries, as number + 1. Each free entry stores the next one.
    private int _free;

    public long Bytes => (_chunks.Count * (long)EntriesPerChunk * Marshal.SizeOf<IndexEntry>()) + _arena.Bytes;

    /// <summary>The number of entries, free ones included. A free entry has no key.</summary>
    public int Count => _used;

    public ref IndexEntry this[int number] => ref _chunks[number / EntriesPerChunk][number % EntriesPerChunk];

    public ReadOnlySpan<byte> KeyOf(in IndexEntry entry) => _arena.Get(entry.KeyUnit, entry.KeyBytes);

    public int Add(ReadOnlySpan<byte> key, uint hashTop)
    {
        int number = TakeNumber();
        this[number] = new IndexEntry { HashTop = hashTop, KeyUnit = _arena.Add(key), KeyBytes = checked((ushort)key.Length) };
        return number;
    }

    public void Remove(int number)
    {
        ref IndexEntry entry = ref this[number];
        _arena.Remove(entry.KeyUnit, entry.KeyBytes);
        entry = new IndexEntry { Place = (ulong)_free };
        _free = number + 1;
    }

    private int TakeNumber()
    {
        if (_free != 0)
        {
            int number = _free - 1;
            _free = (int)this[number].Place;
            return number;
        }

        Invariant.Require(_used < int.MaxValue - 1, "an index holds fewer than 2^31 keys", _used);
        if (_used == _chunks.Count * (long)EntriesPerChunk)
            _chunks.Add(new IndexEntry[EntriesPerChunk]);
        return _used++;
    }
}
