using System.Numerics;

namespace AkkaKv.Storage.Index;

/// <summary>
/// The entries whose hashes share their leading bits: an open-addressed table with linear probing, at most 70 % full. A
/// slot holds an entry's number + 1. The table shrinks when entries are removed, so iterating costs no more than its
/// content.
/// </summary>
/// <param name="depth">The number of leading hash bits that the entries share.</param>
internal sealed class KeyBucket(int depth)
{
    private const int SlotsMin = 4;

    // A larger bucket is split instead, so one insertion never moves more than 716 entries.
    private const int SlotsMax = 1024;

    // The object and the header of its array, as the runtime lays them out on 64 bits.
    private const int OverheadBytes = 40 + 24;

    private int[] _slots = [];

    public int Depth => depth;

    public int Count { get; private set; }

    /// <summary>No entry is due before these Unix seconds.</summary>
    public uint DueMin { get; set; }

    public int Bytes => OverheadBytes + (_slots.Length * sizeof(int));

    /// <summary>True when the next entry requires a split.</summary>
    public bool IsFull => _slots.Length >= SlotsMax && !HasRoom(_slots.Length);

    /// <summary>Entry numbers + 1; empty slots are 0.</summary>
    public ReadOnlySpan<int> Slots => _slots;

    /// <returns>The entry's number; −1 when the key is not in the bucket.</returns>
    public int Find(IndexEntries entries, ReadOnlySpan<byte> key, uint hashTop)
    {
        if (Count == 0)
            return -1;
        int mask = _slots.Length - 1;
        for (int slot = FirstSlotOf(hashTop); _slots[slot] != 0; slot = (slot + 1) & mask)
        {
            int number = _slots[slot] - 1;
            ref IndexEntry entry = ref entries[number];
            if (entry.HashTop == hashTop && entries.KeyOf(entry).SequenceEqual(key))
                return number;
        }

        return -1;
    }

    /// <summary>The first entry with these bits of a hash, which nearly always is that of its key; −1 for none.</summary>
    /// <param name="place">The position that its record must have; null for any.</param>
    public int Find(IndexEntries entries, uint hashTop, ulong? place = null)
    {
        if (Count == 0)
            return -1;
        for (int slot = FirstSlotOf(hashTop); _slots[slot] != 0; slot = (slot + 1) & (_slots.Length - 1))
        {
            ref IndexEntry entry = ref entries[_slots[slot] - 1];
            if (entry.HashTop == hashTop && (place is null || entry.Place == place))
                return _slots[slot] - 1;
        }

        return -1;
    }

    /// <summary>The entry that a search meets first; −1 for none.</summary>
    public int FirstOf(uint hashTop) => Count == 0 ? -1 : _slots[FirstSlotOf(hashTop)] - 1;

    /// <summary>Adds an entry that is not in the bucket.</summary>
    public void Add(IndexEntries entries, int number)
    {
        if (!HasRoom(_slots.Length))
            Resize(entries, Math.Max(SlotsMin, 2 * _slots.Length));
        Place(entries[number].HashTop, number + 1);
        Count++;
    }

    /// <summary>
    /// Removes an entry that is in the bucket. The entries probed after it move up, so no tombstone remains.
    /// </summary>
    public void Remove(IndexEntries entries, int number)
    {
        int mask = _slots.Length - 1;
        int hole = FirstSlotOf(entries[number].HashTop);
        while (_slots[hole] != number + 1)
            hole = (hole + 1) & mask;
        for (int next = (hole + 1) & mask; _slots[next] != 0; next = (next + 1) & mask)
        {
            int first = FirstSlotOf(entries[_slots[next] - 1].HashTop);
            if (((next - first) & mask) < ((next - hole) & mask))
                continue;
            _slots[hole] = _slots[next];
            hole = next;
        }

        _slots[hole] = 0;
        Count--;
        if (Count == 0)
            _slots = [];
        else if (_slots.Length > SlotsMin && Count * 8 <= _slots.Length)
            Resize(entries, _slots.Length / 2);
    }

    private bool HasRoom(int slots) => (Count + 1) * 10L <= slots * 7L;

    private void Resize(IndexEntries entries, int slots)
    {
        int[] old = _slots;
        _slots = new int[slots];
        foreach (int value in old)
        {
            if (value != 0)
                Place(entries[value - 1].HashTop, value);
        }
    }

    private void Place(uint hashTop, int value)
    {
        int slot = FirstSlotOf(hashTop);
        while (_slots[slot] != 0)
            slot = (slot + 1) & (_slots.Length - 1);
        _slots[slot] = value;
    }

    // All entries of a bucket share their leading bits; the multiplication moves the other bits to the top. Source:
    // Knuth, "The Art of Computer Programming", 6.4 (Fibonacci hashing).
    private int FirstSlotOf(uint hashTop) => (int)((hashTop * 0x9E3779B1u) >> (32 - BitOperations.Log2((uint)_slots.Length)));
}
