using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace AkkaKv.Storage.Index;

/// <summary>Sorts entries by their keys, seven bytes at a time. So it compares numbers, and seldom loads a key.</summary>
/// <remarks>Source: caching multikey quicksort, in Bingmann, Eberle and Sanders, "Engineering Parallel String Sorting", 2017.</remarks>
internal sealed class KeySorter(IndexEntries entries)
{
    private const int WordBytes = sizeof(ulong) - 1;

    private readonly List<int> _numbers = [];
    private readonly List<ulong> _words = [];

    // Runs of keys that agree in their first bytes.
    private readonly Stack<(int Start, int Count, int Depth)> _unsorted = new();

    /// <summary>The entries whose hashes have upper bits in this range. The result is valid until the next call.</summary>
    public ReadOnlySpan<int> Sort(uint first, uint last, Func<uint, KeyBucket> bucketOf)
    {
        _numbers.Clear();
        for (long next = first; next <= last; next = KeyIndex.EndOf(bucketOf((uint)next), next))
            Collect(bucketOf((uint)next), first, last);
        CollectionsMarshal.SetCount(_words, _numbers.Count);
        for (_unsorted.Push((0, _numbers.Count, 0)); _unsorted.TryPop(out (int Start, int Count, int Depth) run);)
            Sort(run.Start, run.Count, run.Depth);
        return CollectionsMarshal.AsSpan(_numbers);
    }

    // The last byte is the length, so that a key comes before those that continue it with zeros.
    private static ulong WordOf(ReadOnlySpan<byte> rest)
    {
        if (rest.Length > WordBytes)
            return BinaryPrimitives.ReadUInt64BigEndian(rest) | byte.MaxValue;
        ulong word = (ulong)rest.Length;
        for (int at = 0; at < rest.Length; at++)
            word |= (ulong)rest[at] << (8 * (WordBytes - at));
        return word;
    }

    private void Collect(KeyBucket bucket, uint first, uint last)
    {
        for (int slot = 0; slot < bucket.SlotCount; slot++)
        {
            if (bucket.NumberAt(slot) is >= 0 and var number && entries[number].HashTop >= first && entries[number].HashTop <= last)
                _numbers.Add(number);
        }
    }

    // Keys are distinct, so those with equal words have further bytes.
    private void Sort(int start, int count, int depth)
    {
        Span<int> numbers = CollectionsMarshal.AsSpan(_numbers).Slice(start, count);
        Span<ulong> words = CollectionsMarshal.AsSpan(_words).Slice(start, count);
        for (int at = 0; at < count; at++)
            words[at] = WordOf(entries.KeyOf(numbers[at])[depth..]);
        if (count > 1 && words.ContainsAnyExcept(words[0]))
            words.Sort(numbers);
        for (int from = 0, end = 1; end <= count; end++)
        {
            if (end < count && words[end] == words[from])
                continue;
            if (end - from > 1)
                _unsorted.Push((start + from, end - from, depth + WordBytes));
            from = end;
        }
    }
}
