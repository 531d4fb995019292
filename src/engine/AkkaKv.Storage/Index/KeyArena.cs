using System.Numerics;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Index;

/// <summary>
/// The keys of each length, numbered and without gaps, in chunks of at most 4 KiB or of one longer key. The last key fills the slot of a
/// removed one, so keys of any length can use the memory that removals free.
/// </summary>
internal sealed class KeyArena
{
    private const int ChunkBits = 12;

    private Slots[] _byLength = [];

    public long Bytes { get; private set; }

    /// <returns>The key's slot among those of its length.</returns>
    public uint Add(ReadOnlySpan<byte> key)
    {
        Invariant.Require(key.Length is > 0 and <= ushort.MaxValue, "a key is not empty and fits its length field", key.Length);
        if (key.Length >= _byLength.Length)
            Array.Resize(ref _byLength, key.Length + 1 + (key.Length / 8));
        ref Slots slots = ref _byLength[key.Length];
        slots.Chunks ??= [];
        if (slots.Count >> SlotBitsOf(key.Length) == slots.Chunks.Count)
        {
            slots.Chunks.Add(new byte[key.Length << SlotBitsOf(key.Length)]);
            Bytes += slots.Chunks[^1].Length;
        }

        key.CopyTo(Room(slots.Count, key.Length));
        return slots.Count++;
    }

    public ReadOnlySpan<byte> Get(uint slot, int length) => Room(slot, length);

    /// <summary>The key that the next removal of this length moves.</summary>
    public ReadOnlySpan<byte> Last(int length) => Room(_byLength[length].Count - 1, length);

    public void Remove(uint slot, int length)
    {
        Last(length).CopyTo(Room(slot, length));
        ref Slots slots = ref _byLength[length];
        if (--slots.Count > (long)(slots.Chunks.Count - 1) << SlotBitsOf(length))
            return;
        Bytes -= slots.Chunks[^1].Length;
        slots.Chunks.RemoveAt(slots.Chunks.Count - 1);
    }

    private static int SlotBitsOf(int length) => Math.Max(0, ChunkBits - BitOperations.Log2(BitOperations.RoundUpToPowerOf2((uint)length)));

    private Span<byte> Room(uint slot, int length)
    {
        int bits = SlotBitsOf(length);
        return _byLength[length].Chunks[(int)(slot >> bits)].AsSpan(((int)slot & ((1 << bits) - 1)) * length, length);
    }

    private struct Slots
    {
        public List<byte[]> Chunks;
        public uint Count;
    }
}
