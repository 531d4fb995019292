using AkkaKv.Core.Ring;

namespace AkkaKv.Storage.Index;

/// <summary>The entries of each partition in the order of their keys: a B+-tree of two levels, with about 5 bytes for a key.</summary>
/// <remarks>
/// A key begins with its bucket, so a bucket, a prefix and a range are all runs of adjacent entries. Invariants: no leaf is empty, and each
/// entry names its leaf, so that an overwrite updates the leaf's sum without a search.
/// </remarks>
internal sealed class KeyOrder(IndexEntries entries, int partitions)
{
    private const int Half = OrderLeaf.CountMax / 2;

    // Full leaves would all be split by the first new keys.
    private const int LoadedCount = OrderLeaf.CountMax * 3 / 4;

    private readonly List<OrderLeaf>?[] _partitions = new List<OrderLeaf>?[partitions];
    private readonly List<OrderLeaf?> _byId = [];
    private readonly Stack<int> _freeIds = new();

    public long Bytes { get; private set; }

    /// <summary>Orders the entries that exist, one partition at a time.</summary>
    /// <param name="bucketOf">The hash table's bucket for the upper bits of a hash.</param>
    public static KeyOrder Of(IndexEntries entries, int partitions, Func<uint, KeyBucket> bucketOf)
    {
        (KeyOrder order, KeySorter sorter) = (new(entries, partitions), new(entries));
        for (int partition = 0; partition < partitions; partition++)
        {
            ulong first = Token.FirstOf(partition, partitions).Value;
            ReadOnlySpan<int> sorted = sorter.Sort((uint)(first >> 32), (uint)(order.LastHashOf(first) >> 32), bucketOf);
            for (int at = 0; at < sorted.Length; at += LoadedCount)
            {
                OrderLeaf leaf = order.AddLeaf(order.LeavesOf(first), at / LoadedCount);
                order.Insert(leaf, 0, sorted[at..Math.Min(sorted.Length, at + LoadedCount)]);
            }
        }

        return order;
    }

    public ulong LastHashOf(ulong hash) => Token.LastOf(new Token(hash).PartitionIn(partitions), partitions).Value;

    /// <summary>Whether these are the first and the last hash of one partition.</summary>
    public bool IsPartition(ulong first, ulong last) =>
        first == Token.FirstOf(new Token(first).PartitionIn(partitions), partitions).Value && last == LastHashOf(first);

    /// <summary>The leaves of the partition with this hash.</summary>
    public List<OrderLeaf> LeavesOf(ulong hash) => _partitions[new Token(hash).PartitionIn(partitions)] ??= [];

    /// <inheritdoc cref="OrderLeaf.Tally"/>
    public void Tally(int number, int times) => _byId[entries[number].Leaf]!.Tally(entries, number, times);

    public void Add(int number, ulong hash)
    {
        List<OrderLeaf> leaves = LeavesOf(hash);
        (int place, int at) = Seek(leaves, entries.KeyOf(number));
        OrderLeaf leaf = leaves.Count == 0 ? AddLeaf(leaves, 0) : leaves[place];
        Insert(leaf, at, [number]);
        if (leaf.Count == OrderLeaf.CountMax)
            Move(leaf, Half, AddLeaf(leaves, place + 1));
    }

    public void Remove(int number, ulong hash)
    {
        OrderLeaf leaf = _byId[entries[number].Leaf]!;
        Bytes -= leaf.Bytes;
        leaf.Remove(entries, leaf.Numbers.IndexOf(number), 1);
        Bytes += leaf.Bytes;
        if (leaf.Count >= Half / 2)
            return;
        List<OrderLeaf> leaves = LeavesOf(hash);
        int place = leaves.IndexOf(leaf);
        if (place > 0 && leaves[place - 1].Count + leaf.Count <= Half)
            Move(leaf, 0, leaves[place - 1]);
        if (leaf.Count > 0)
            return;
        leaves.RemoveAt(place);
        _byId[leaf.Id] = null;
        _freeIds.Push(leaf.Id);
        Bytes -= leaf.Bytes;
    }

    /// <summary>The position of the first key that is not below these bytes. It may be the end of a leaf.</summary>
    public (int Leaf, int At) Seek(List<OrderLeaf> leaves, ReadOnlySpan<byte> key)
    {
        if (leaves.Count == 0)
            return default;
        (int leaf, int high) = (0, leaves.Count);
        while (high - leaf > 1)
        {
            int middle = (leaf + high) / 2;
            (leaf, high) = IsBelow(leaves[middle].Numbers[0], key) ? (middle, high) : (leaf, middle);
        }

        ReadOnlySpan<int> numbers = leaves[leaf].Numbers;
        (int at, high) = (0, numbers.Length);
        while (at < high)
        {
            int middle = (at + high) / 2;
            (at, high) = IsBelow(numbers[middle], key) ? (middle + 1, high) : (at, middle);
        }

        return (leaf, at);
    }

    private bool IsBelow(int number, ReadOnlySpan<byte> key) => entries.KeyOf(number).SequenceCompareTo(key) < 0;

    private void Insert(OrderLeaf leaf, int at, ReadOnlySpan<int> numbers)
    {
        Bytes -= leaf.Bytes;
        leaf.Insert(entries, at, numbers);
        Bytes += leaf.Bytes;
    }

    // Appends the end of one leaf to another.
    private void Move(OrderLeaf from, int at, OrderLeaf to)
    {
        Bytes -= from.Bytes + to.Bytes;
        to.Insert(entries, to.Count, from.Numbers[at..]);
        from.Remove(entries, at, from.Count - at);
        Bytes += from.Bytes + to.Bytes;
    }

    private OrderLeaf AddLeaf(List<OrderLeaf> leaves, int place)
    {
        if (!_freeIds.TryPop(out int id))
        {
            id = _byId.Count;
            _byId.Add(null);
        }

        OrderLeaf leaf = _byId[id] = new OrderLeaf(id);
        leaves.Insert(place, leaf);
        Bytes += leaf.Bytes;
        return leaf;
    }
}
