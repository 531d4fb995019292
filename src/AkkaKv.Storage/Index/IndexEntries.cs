using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Index;

/// <summary>The index entry of one key: 24 bytes.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct IndexEntry
{
    public ulong Place;
    public int RecordBytes;
    public uint KeySlot;
    public uint HashTop;
    public ushort KeyBytes;

    /// <summary>False for a key that an opening has found, until its <see cref="RecordLife"/> is known.</summary>
    public bool IsExamined;
    public bool IsDead;
}

/// <summary>
/// Numbered entries, in chunks that never move, and their keys. Released numbers are reused last in, first out.
/// </summary>
internal sealed class IndexEntries
{
    public const int EntryBytes = 24;

    private const int EntriesPerChunk = 512;

    private readonly List<IndexEntry[]> _chunks = [];
    private readonly KeyArena _arena = new();

    // Unix seconds, or 0 for never. Only chunks with keys that expire have them.
    private readonly List<uint[]?> _due = [];
    private long _chunkBytes;
    private int _used;

    // Head of the list of free entries, as number + 1. Each free entry stores the next one.
    private int _free;

    public long Bytes => _chunkBytes + _arena.Bytes;

    /// <summary>The number of entries, free ones included. A free entry has no key.</summary>
    public int Count => _used;

    public ref IndexEntry this[int number] => ref _chunks[number / EntriesPerChunk][number % EntriesPerChunk];

    public ReadOnlySpan<byte> KeyOf(in IndexEntry entry) => _arena.Get(entry.KeySlot, entry.KeyBytes);

    public int Add(ReadOnlySpan<byte> key, uint hashTop)
    {
        int number = TakeNumber();
        this[number] = new IndexEntry { HashTop = hashTop, KeySlot = _arena.Add(key), KeyBytes = checked((ushort)key.Length) };
        return number;
    }

    /// <summary>Unix seconds; <see cref="uint.MaxValue"/> for never.</summary>
    public uint DueOf(int number) => !this[number].IsExamined ? 0
        : _due[number / EntriesPerChunk]?[number % EntriesPerChunk] is > 0 and uint due ? due : uint.MaxValue;

    /// <param name="dueMillis">As in <see cref="RecordLife"/>.</param>
    public void SetDue(int number, long dueMillis)
    {
        this[number].IsExamined = true;
        if (dueMillis != 0 && _due[number / EntriesPerChunk] is null)
        {
            _due[number / EntriesPerChunk] = new uint[EntriesPerChunk];
            _chunkBytes += EntriesPerChunk * sizeof(uint);
        }

        if (_due[number / EntriesPerChunk] is { } times)
            times[number % EntriesPerChunk] = dueMillis == 0 ? 0 : (uint)Math.Clamp((dueMillis + 999) / 1000, 1, uint.MaxValue);
    }

    /// <inheritdoc cref="KeyArena.Last"/>
    public ReadOnlySpan<byte> LastKey(int length) => _arena.Last(length);

    /// <param name="last">The entry of <see cref="LastKey"/>.</param>
    public void Remove(int number, int last)
    {
        ref IndexEntry entry = ref this[number];
        this[last].KeySlot = entry.KeySlot;
        _arena.Remove(entry.KeySlot, entry.KeyBytes);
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
        {
            _chunks.Add(new IndexEntry[EntriesPerChunk]);
            _due.Add(null);
            _chunkBytes += EntriesPerChunk * EntryBytes;
        }

        return _used++;
    }
}
