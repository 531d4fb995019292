using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Index;

/// <summary>The numbers of some entries that are adjacent in a <see cref="KeyOrder"/>, and their sum.</summary>
internal sealed class OrderLeaf(int id)
{
    public const int CountMax = 256;

    // The array grows in small steps, so that a half-full leaf wastes no memory.
    private const int Step = 16;

    // The object, the header of its array, and its places in two lists.
    private const int OverheadBytes = 72 + 24 + 24;

    private int[] _numbers = [];

    public int Id => id;

    public int Count { get; private set; }

    /// <summary>As if no entry had expired.</summary>
    public KeySum Sum { get; private set; }

    /// <summary>The entries that are <see cref="IndexState.IsGrouped"/>.</summary>
    public int Grouped { get; private set; }

    /// <summary>No entry expires before these Unix milliseconds.</summary>
    public long ExpiryMin { get; private set; } = long.MaxValue;

    public int Bytes => OverheadBytes + (_numbers.Length * sizeof(int));

    public ReadOnlySpan<int> Numbers => _numbers.AsSpan(0, Count);

    public void Insert(IndexEntries entries, int at, ReadOnlySpan<int> numbers)
    {
        if (Count + numbers.Length > _numbers.Length)
            Resize(Count + numbers.Length);
        Numbers[at..].CopyTo(_numbers.AsSpan(at + numbers.Length));
        numbers.CopyTo(_numbers.AsSpan(at));
        Count += numbers.Length;
        foreach (int number in numbers)
        {
            entries[number].Leaf = id;
            Tally(entries, number, 1);
        }
    }

    public void Remove(IndexEntries entries, int at, int count)
    {
        foreach (int number in Numbers.Slice(at, count))
            Tally(entries, number, -1);
        Numbers[(at + count)..].CopyTo(_numbers.AsSpan(at));
        Count -= count;
        if (_numbers.Length - Count >= 2 * Step)
            Resize(Count);
    }

    /// <param name="times">−1 before an entry changes, and 1 afterwards.</param>
    public void Tally(IndexEntries entries, int number, int times)
    {
        IndexState state = entries.StateOf(number);
        Sum = Sum.Plus(entries.SumOf(number, state), times);
        Grouped += state.IsGrouped ? times : 0;
        if (state.ExpiresAtMillis != 0)
            ExpiryMin = Math.Min(ExpiryMin, state.ExpiresAtMillis);
    }

    /// <summary>Whether <see cref="Sum"/> still holds at a time.</summary>
    public bool IsCurrentAt(IndexEntries entries, long nowMillis)
    {
        if (nowMillis < ExpiryMin)
            return true;

        // The entry with that expiry may have been overwritten since.
        (Sum, Grouped, ExpiryMin) = (default, 0, long.MaxValue);
        foreach (int number in Numbers)
            Tally(entries, number, 1);
        return nowMillis < ExpiryMin;
    }

    private void Resize(int count) => Array.Resize(ref _numbers, (count + Step - 1) / Step * Step);
}
