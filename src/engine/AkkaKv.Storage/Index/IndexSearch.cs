using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Index;

/// <summary>Answers one <see cref="IndexQuery"/>.</summary>
internal sealed class IndexSearch(KeyIndex index, IndexEntries entries, KeyOrder order, ulong firstHash, IndexQuery query)
{
    // A range with more keys is not sorted by hash for each page. It is dense enough to be filtered from the hash table.
    private const int SortedKeysMax = 1024;
    private const int FilteredKeysMax = 16 << 10;

    // The replica reads so many at once, in each partition that is being listed.
    private const int UnexaminedKeysMax = 64;
    private const int UnexaminedBytesMax = 128 << 10;

    private static readonly IndexPart Confirmation = new([], HasMore: false) { IsKnown = true };

    private readonly List<OrderLeaf> _leaves = order.LeavesOf(firstHash);
    private readonly List<int> _found = [];
    private readonly List<int> _unexamined = [];
    private long _unexaminedBytes;

    private bool MustExamine => _unexamined.Count >= UnexaminedKeysMax || _unexaminedBytes >= UnexaminedBytesMax;

    public IndexPart Run(string bucket)
    {
        byte[] head = bucket.Length == 0 ? [] : [(byte)bucket.Length, .. Encoding.ASCII.GetBytes(bucket)];
        byte[] from = [.. head, .. query.From.Span];
        byte[] before = query.Before.IsEmpty ? After(head) : [.. head, .. query.Before.Span];
        IndexPart part = query.View switch
        {
            IndexView.ByHash => ByHash(from, before),
            IndexView.ByName => ByName(from, before),
            _ => Sums(from, before),
        };
        return part.IsKnown ? part
            : _unexamined.Count == 0 ? part with { Keys = Describe(_found) }
            : new IndexPart(Describe(_unexamined), HasMore: true) { IsUnexamined = true };
    }

    // The first bytes after all that begin with these. A key begins with a length, which is less than 255.
    private static byte[] After(ReadOnlySpan<byte> head) =>
        head.TrimEnd(byte.MaxValue) is [.. var start, var last] ? [.. start, (byte)(last + 1)] : [byte.MaxValue];

    private IndexPart ByName(byte[] from, byte[] before)
    {
        int weight = 0;
        foreach (int number in Listed(from, before))
        {
            if (weight >= query.Limit)
                return new IndexPart([], HasMore: true);
            Take(number);
            weight += WeightOf(number);
        }

        return new IndexPart([], HasMore: false);
    }

    private IndexPart ByHash(byte[] from, byte[] before)
    {
        uint end = (uint)(order.LastHashOf(firstHash) >> 32);
        if (query.Known is { } known && (uint)(known.LastHash >> 32) <= end && Confirms(known, from, before))
            return Confirmation;
        List<HashedNumber> all = [];
        uint last = Collect(end, query.Limit, from, before, all);
        Span<HashedNumber> sorted = CollectionsMarshal.AsSpan(all);
        MemoryMarshal.Cast<HashedNumber, ulong>(sorted).Sort();
        int fitting = 0;
        for (int weight = 0; fitting < sorted.Length && weight < query.Limit; fitting++)
            weight += WeightOf(sorted[fitting].Number);
        if (fitting < sorted.Length)
            last = sorted[fitting - 1].HashTop;
        _found.Capacity = fitting;
        for (int at = 0; at < sorted.Length && sorted[at].HashTop <= last; at++)
            Take(sorted[at].Number);
        return new IndexPart([], HasMore: last < end) { LastHash = ((ulong)last << 32) | uint.MaxValue };
    }

    // An unexamined key changes the digest, so the answer in full then has it examined.
    private bool Confirms(KnownKeys known, byte[] from, byte[] before)
    {
        (uint end, List<HashedNumber> all, KeySum sum) = ((uint)(known.LastHash >> 32), [], default);
        if (order.IsPartition(firstHash, known.LastHash) && query is { WithDeleted: false, WithoutGrouped: false })
        {
            foreach (LeafRun run in Runs(from, before))
                sum = sum.Plus(SumOf(run));
        }
        else if (Collect(end, int.MaxValue, from, before, all) != end)
        {
            return false;
        }

        foreach (HashedNumber one in all)
            sum = sum.Plus(entries.SumOf(one.Number, StateOf(one.Number)));
        return sum.Digest == known.Digest;
    }

    /// <summary>Adds the listed keys of the range from the first hash on, in no order. It may stop when it has so many.</summary>
    /// <returns>The upper bits of the last hash that it has covered.</returns>
    private uint Collect(uint end, int wanted, byte[] from, byte[] before, List<HashedNumber> all)
    {
        (LeafRun[] runs, int listed) = ([.. Runs(from, before)], 0);
        foreach (LeafRun run in runs)
            listed += Math.Min(run.End - run.Start, ListedIn(run.Leaf));
        if (listed > SortedKeysMax)
            return Filter(end, wanted, from, before, all);
        all.Capacity = listed;
        foreach ((OrderLeaf leaf, int start, int stop) in runs)
        {
            foreach (int number in ListedIn(leaf) > 0 ? leaf.Numbers[start..stop] : [])
            {
                if (IsListedUpTo(end, number))
                    all.Add(new HashedNumber(entries[number].HashTop, number));
            }
        }

        return end;
    }

    private uint Filter(uint end, int wanted, byte[] from, byte[] before, List<HashedNumber> all)
    {
        long next = (uint)(firstHash >> 32);
        for (int examined = 0; next <= end && all.Count < wanted && examined < FilteredKeysMax;)
        {
            KeyBucket bucket = index.BucketOf((uint)next);
            for (int slot = 0; slot < bucket.SlotCount; slot++)
            {
                int number = bucket.NumberAt(slot);
                if (number >= 0 && IsListedUpTo(end, number)
                    && entries.KeyOf(number) is var key && key.SequenceCompareTo(from) >= 0 && key.SequenceCompareTo(before) < 0)
                    all.Add(new HashedNumber(entries[number].HashTop, number));
            }

            (next, examined) = (KeyIndex.EndOf(bucket, next), examined + 1 + bucket.Count);
        }

        return (uint)Math.Min(next - 1, end);
    }

    private bool IsListedUpTo(uint end, int number) =>
        entries[number].HashTop >= (uint)(firstHash >> 32) && entries[number].HashTop <= end && IsListed(number);

    private IndexPart Sums(byte[] from, byte[] before)
    {
        List<BucketSum> buckets = [];
        while (!MustExamine && Runs(from, before).FirstOrDefault() is ({ } leaf, var start, _))
        {
            if (buckets.Count == IndexQuery.BucketsMax)
                return new IndexPart([], HasMore: true) { Buckets = buckets };
            ReadOnlySpan<byte> key = entries.KeyOf(leaf.Numbers[start]), head = key[..(1 + key[0])];
            byte[] end = After(head) is var next && next.AsSpan().SequenceCompareTo(before) < 0 ? next : before;
            KeySum sum = Runs(from, end).TakeWhile(_ => !MustExamine).Aggregate(default(KeySum), (all, run) => all.Plus(Count(run)));
            if (sum.Listed > 0 || query.WithDeleted)
                buckets.Add(new BucketSum(Encoding.ASCII.GetString(head[1..]), sum));
            from = end;
        }

        return new IndexPart([], HasMore: false) { Buckets = buckets };
    }

    private KeySum SumOf(LeafRun run)
    {
        (OrderLeaf leaf, int start, int end) = run;
        return 2 * (end - start) > leaf.Count && (query.WithDeleted || leaf.IsCurrentAt(entries, query.NowMillis))
            ? leaf.Sum.Plus(SumOf(leaf.Numbers[..start]), -1).Plus(SumOf(leaf.Numbers[end..]), -1)
            : SumOf(leaf.Numbers[start..end]);
    }

    /// <summary>Sums a run up, and takes its unsure keys.</summary>
    private KeySum Count(LeafRun run)
    {
        KeySum sum = SumOf(run);
        foreach (int number in sum.Unsure > 0 && !query.WithDeleted ? run.Leaf.Numbers[run.Start..run.End] : [])
        {
            Presence presence = StateOf(number).Presence;
            if (presence == Presence.Unexamined || (presence == Presence.Unsure && _found.Count < query.Limit))
                Take(number);
        }

        return sum;
    }

    private KeySum SumOf(ReadOnlySpan<int> numbers)
    {
        KeySum sum = default;
        foreach (int number in numbers)
            sum = sum.Plus(entries.SumOf(number, StateOf(number)));
        return sum;
    }

    private IEnumerable<LeafRun> Runs(byte[] from, byte[] before)
    {
        ((int first, int start), (int last, int end)) = (order.Seek(_leaves, from), order.Seek(_leaves, before));
        int final = Math.Min(last, _leaves.Count - 1);
        for (int step = 0; step <= final - first; step++)
        {
            int leaf = query.Descending ? final - step : first + step;
            var run = new LeafRun(_leaves[leaf], leaf == first ? start : 0, leaf == last ? end : _leaves[leaf].Count);
            if (run.Start < run.End)
                yield return run;
        }
    }

    private IEnumerable<int> Listed(byte[] from, byte[] before)
    {
        foreach ((OrderLeaf leaf, int start, int end) in Runs(from, before))
        {
            for (int step = 0; step < end - start && ListedIn(leaf) > 0; step++)
            {
                int number = leaf.Numbers[query.Descending ? end - 1 - step : start + step];
                if (IsListed(number))
                    yield return number;
            }
        }
    }

    private void Take(int number)
    {
        _found.Add(number);
        if (entries[number].Presence != Presence.Unexamined || query.WithDeleted || MustExamine)
            return;
        _unexamined.Add(number);
        _unexaminedBytes += entries[number].RecordBytes;
    }

    private int WeightOf(int number) => EntryKey.WeightOf(entries[number].KeyBytes - 1 - entries.KeyOf(number)[0]);

    private int ListedIn(OrderLeaf leaf) => query.WithDeleted ? leaf.Count : leaf.Sum.Listed - (query.WithoutGrouped ? leaf.Grouped : 0);

    private bool IsListed(int number) => query.WithDeleted
        || (StateOf(number) is { Presence: not Presence.Deleted } state && !(query.WithoutGrouped && state.IsGrouped));

    private IndexState StateOf(int number) => entries.StateOf(number).At(query.NowMillis);

    // The keys of an answer share one array.
    private IndexedKey[] Describe(List<int> numbers)
    {
        int length = 0;
        foreach (int number in numbers)
            length += entries[number].KeyBytes;
        Memory<byte> free = new byte[length];
        var keys = new IndexedKey[numbers.Count];
        for (int at = 0; at < keys.Length; at++)
        {
            ref IndexEntry entry = ref entries[numbers[at]];
            (IndexState state, Memory<byte> key) = (StateOf(numbers[at]), free[..entry.KeyBytes]);
            entries.KeyOf(entry).CopyTo(key.Span);
            free = free[key.Length..];
            long bytes = entry.RecordBytes + state.PageBytes;
            keys[at] = new IndexedKey(StoreKey.OfStored(key), state.Presence, state.Version, bytes, state.ExpiresAtMillis != 0);
        }

        return keys;
    }

    private readonly record struct LeafRun(OrderLeaf Leaf, int Start, int End);

    /// <summary>An entry with its hash in the upper half of one integer, so that a sort needs no comparer.</summary>
    private readonly struct HashedNumber(uint hashTop, int number)
    {
        private readonly ulong _both = ((ulong)hashTop << 32) | (uint)number;

        public uint HashTop => (uint)(_both >> 32);

        public int Number => (int)(uint)_both;
    }
}
