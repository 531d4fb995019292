using System.Numerics;

namespace AkkaKv.Storage.Index;

/// <summary>The objects that one loop reads repeatedly, by the numbers of their index entries.</summary>
/// <remarks>
/// Each number has one slot. An object enters on the second read in a row that misses its slot, so scans and evenly spread reads neither
/// displace hot objects nor promote their own to the garbage collector's oldest generation. A clock hand keeps the bytes within the limit.
/// </remarks>
/// <param name="isForLarge">Large records have a cache of their own, because each would displace thousands of small ones.</param>
internal sealed class ObjectCache(long bytesMax, bool isForLarge = false)
{
    public const int SmallBytesMax = 64 << 10;

    private const int SlotBytes = 32;
    private const int ArrayOverheadBytes = 24;

    private readonly int _slotCount = 1 << BitOperations.Log2((ulong)Math.Clamp(bytesMax / (isForLarge ? 16 << 10 : 256), 1, 1 << 17));
    private readonly long _recordBytesMax = isForLarge ? bytesMax / 8 * 7 : Math.Min(SmallBytesMax, bytesMax / 4);
    private int _hand;

    /// <summary>The memory of the objects.</summary>
    public long Bytes { get; private set; }

    private Slot[] Slots => field ??= new Slot[_slotCount];

    /// <summary>As <see cref="KeyIndex.Prefetch"/>.</summary>
    public int Prefetch(ReadOnlySpan<int> numbers)
    {
        int sum = 0;
        foreach (int number in Bytes == 0 ? [] : numbers)
            sum += SlotOf(number).Object.Span is [var first, .., var last] ? first + last : 0;
        return sum;
    }

    public bool Has(int number) => Bytes > 0 && SlotOf(number).Holder == number + 1;

    public bool Takes(int recordBytes) => recordBytes <= _recordBytesMax;

    public bool TryGet(int number, out ReadOnlyMemory<byte> stored)
    {
        ref Slot slot = ref SlotOf(number);
        bool isHit = slot.Holder == number + 1;
        stored = isHit ? slot.Object : default;
        if (isHit)
            (slot.IsUsed, slot.Candidate) = (true, 0);
        return isHit;
    }

    /// <summary>Considers an object that was read from the log.</summary>
    public void Offer(int number, ReadOnlyMemory<byte> stored, int recordBytes)
    {
        if (!Takes(recordBytes))
            return;
        if (SlotOf(number).Candidate == number + 1)
            Keep(number, stored, recordBytes);
        else
            SlotOf(number).Candidate = number + 1;
    }

    /// <summary>Follows a write. The key stays only if it was read since its last one.</summary>
    /// <param name="written">Empty drops the key.</param>
    public void Replace(int number, ReadOnlyMemory<byte> written)
    {
        if (!Has(number))
            return;
        ref Slot slot = ref SlotOf(number);
        if (slot.IsUsed && !written.IsEmpty && written.Length <= _recordBytesMax)
        {
            // It may be a view of a larger buffer.
            Keep(number, written.ToArray(), written.Length);
            slot.IsUsed = false;
        }
        else
        {
            Drop(ref slot);
        }
    }

    private void Keep(int number, ReadOnlyMemory<byte> stored, int arrayBytes)
    {
        int bytes = arrayBytes + ArrayOverheadBytes;
        Drop(ref SlotOf(number));
        for (; Bytes > 0 && Bytes + bytes > bytesMax - ((long)_slotCount * SlotBytes); _hand = (_hand + 1) & (_slotCount - 1))
        {
            if (Slots[_hand].IsUsed)
                Slots[_hand].IsUsed = false;
            else if (Slots[_hand].Holder != 0)
                Drop(ref Slots[_hand]);
        }

        SlotOf(number) = new Slot { Holder = number + 1, Object = stored, Bytes = bytes, IsUsed = true };
        Bytes += bytes;
    }

    private void Drop(ref Slot slot) => (Bytes, slot) = (Bytes - slot.Bytes, default);

    private ref Slot SlotOf(int number) => ref Slots[number & (_slotCount - 1)];

    // Holder and Candidate are numbers + 1, and 0 for none.
    private struct Slot
    {
        public ReadOnlyMemory<byte> Object;
        public int Holder;
        public int Candidate;
        public int Bytes;
        public bool IsUsed;
    }
}
