using System.Buffers.Binary;
using System.Numerics;

namespace AkkaKv.Storage.Index;

/// <summary>
/// The entries whose hashes share their leading bits: an open-addressed table with linear probing, at most 70 % full. A
/// slot holds an entry's number + 1. The table shrinks when entries are removed, so iterating costs no more than its
/// content.
/// </summary>
/// <remarks>The bits of a slot that no number needs hold bits of the hash, so a search seldom loads the entry of another key.</remarks>
/// <param name="depth">The number of leading hash bits that the entries share.</param>
internal sealed class KeyBucket(int depth)
{
    private const int SlotsMin = 4;

    // A larger bucket is split instead, so one insertion never moves more than 716 entries.
    private const int SlotsMax = 1024;

    // The object and the header of its array, as the runtime lays them out on 64 bits.
    private const int OverheadBytes = 48 + 24;

    private int[] _slots = [];
    private int _numberMask;

    public int Depth => depth;

    public int Count { get; private set; }

    /// <summary>No entry is due before these Unix seconds.</summary>
    public uint DueMin { get; set; }

    /// <summary>All entries are <see cref="EntryTraits.Examined"/>.</summary>
    public bool IsExamined { get; set; }

    public int Bytes => OverheadBytes + (_slots.Length * sizeof(int));

    /// <summary>True when the next entry requires a split.</summary>
    public bool IsFull => _slots.Length >= SlotsMax && !HasRoom(_slots.Length);

    public int SlotCount => _slots.Length;

    /// <returns>The number of the slot's entry; −1 for an empty slot.</returns>
    public int NumberAt(int slot) => (_slots[slot] & _numberMask) - 1;

    /// <returns>The entry's number; −1 when the key is not in the bucket.</returns>
    public int Find(IndexEntries entries, ReadOnlySpan<byte> key, uint hashTop)
    {
        for (int slot = FirstSlotOf(hashTop), number; (number = NextCandidate(ref slot, hashTop)) >= 0;)
        {
            ref IndexEntry entry = ref entries[number];
            if (entry.HashTop == hashTop && entries.KeyOf(entry).SequenceEqual(key))
                return number;
        }

        return -1;
    }

    /// <summary>True when an entry with these bits of a hash has its record at this position.</summary>
    public bool RefersTo(IndexEntries entries, uint hashTop, ulong place)
    {
        for (int slot = FirstSlotOf(hashTop), number; (number = NextCandidate(ref slot, hashTop)) >= 0;)
        {
            if (entries[number].Place == place)
                return true;
        }

        return false;
    }

    /// <summary>The entry that a search loads first, which nearly always is that of its key; −1 for none.</summary>
    public int FirstOf(uint hashTop)
    {
        int slot = FirstSlotOf(hashTop);
        return NextCandidate(ref slot, hashTop);
    }

    /// <summary>Adds an entry that is not in the bucket.</summary>
    public void Add(IndexEntries entries, int number)
    {
        if (!HasRoom(_slots.Length))
            Resize(entries, Math.Max(SlotsMin, 2 * _slots.Length));
        if (number + 1 > _numberMask)
            WidenNumbers((int)(uint.MaxValue >> BitOperations.LeadingZeroCount((uint)number + 1)));
        Place(entries, number);
        Count++;
    }

    /// <summary>
    /// Removes an entry that is in the bucket. The entries probed after it move up, so no tombstone remains.
    /// </summary>
    public void Remove(IndexEntries entries, int number)
    {
        int mask = _slots.Length - 1;
        int hole = FirstSlotOf(entries[number].HashTop);
        while (NumberAt(hole) != number)
            hole = (hole + 1) & mask;
        for (int next = (hole + 1) & mask; _slots[next] != 0; next = (next + 1) & mask)
        {
            int first = FirstSlotOf(entries[NumberAt(next)].HashTop);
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
                Place(entries, (value & _numberMask) - 1);
        }
    }

    private void WidenNumbers(int mask)
    {
        foreach (ref int value in _slots.AsSpan())
            value &= _numberMask | ~mask;
        _numberMask = mask;
    }

    // The next entry with the tag of this hash; −1 at the first empty slot.
    private int NextCandidate(ref int slot, uint hashTop)
    {
        for (int tag = TagOf(hashTop); Count > 0 && _slots[slot] is not 0 and var value;)
        {
            slot = (slot + 1) & (_slots.Length - 1);
            if ((value & ~_numberMask) == tag)
                return (value & _numberMask) - 1;
        }

        return -1;
    }

    // The last bits come first, because the entries of a bucket share the leading ones.
    private int TagOf(uint hashTop) => (int)BinaryPrimitives.ReverseEndianness(hashTop) & ~_numberMask;

    private void Place(IndexEntries entries, int number)
    {
        uint hashTop = entries[number].HashTop;
        int slot = FirstSlotOf(hashTop);
        while (_slots[slot] != 0)
            slot = (slot + 1) & (_slots.Length - 1);
        _slots[slot] = TagOf(hashTop) | (number + 1);
    }

    // All entries of a bucket share their leading bits; the multiplication moves the other bits to the top. Source:
    // Knuth, "The Art of Computer Programming", 6.4 (Fibonacci hashing).
    private int FirstSlotOf(uint hashTop) => (int)((hashTop * 0x9E3779B1u) >> (32 - BitOperations.Log2((uint)_slots.Length)));
}
