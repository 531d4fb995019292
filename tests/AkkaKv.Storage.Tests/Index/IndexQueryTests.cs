using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage.Tests.Index;

public class IndexQueryTests
{
    private const int Partitions = 2;

    private static readonly string[] Buckets = ["a", "b", "b", "b", "b", "bb"];

    private readonly KeyIndex _index = new(new FileUse(), partitions: Partitions);
    private readonly Dictionary<StoreKey, (IndexState State, int Bytes)> _twin = [];

    [Theory]
    [InlineData(1, 20)]
    [InlineData(2, 600)]
    [InlineData(3, 8000)]
    public void Listings_and_sums_agree_with_a_dictionary_while_it_grows_and_shrinks(ulong seed, int names)
    {
        var random = new RandomSource(seed);
        for (int round = 0; round < 24; round++)
        {
            for (int step = 0; step < names / 4; step++)
                Put(StoreKey.Of(Buckets[random.Next(6)], Name()), random, isExamined: round % 4 != 1 || step % 8 != 0);
            foreach (StoreKey key in _twin.Keys.Where(_ => round % 8 == 7 && random.Next(10) > 0).ToArray())
                _index.Remove(key.Bytes.Span, key.Hash).ShouldBe(_twin.Remove(key));
            if (round % 5 == 2)
                _index.Order(Partitions);
            var query = new IndexQuery(default, 1 + random.Next(300)) { NowMillis = random.Next(2) * random.Next(100) };
            Compare(Buckets[random.Next(6)], random.Next(Partitions), query);
            Compare(Buckets[random.Next(6)], random.Next(Partitions), query with { From = Name(), Before = Name() });
            Compare("", random.Next(Partitions), query);
        }

        byte[] Name() => Encoding.ASCII.GetBytes($"{random.Next(names)}");
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1024)]
    public void One_sort_orders_keys_that_continue_each_other_with_zeros(ulong seed, int partitions)
    {
        (RandomSource random, KeyIndex index) = (new(seed), new(new FileUse()));
        HashSet<StoreKey> keys = [.. Enumerable.Range(0, 3000).Select(_ => StoreKey.Of("b", Name()))];
        foreach (StoreKey key in keys)
            index.Put(key.Bytes.Span, key.Hash, default, 1, new IndexState(Presence.Plain, 1));

        index.Order(partitions);

        foreach (var partition in keys.GroupBy(key => new Token(key.Hash).PartitionIn(partitions)))
        {
            IndexPart part = index.Query("b", Token.FirstOf(partition.Key, partitions).Value, new IndexQuery(IndexView.ByName, keys.Count));
            part.Keys.Select(one => one.Key).ShouldBe(partition.OrderBy(key => Convert.ToHexString(key.Bytes.Span), StringComparer.Ordinal));
        }

        byte[] Name() => [.. Enumerable.Range(0, 1 + random.Next(30)).Select(_ => (byte)(random.Next(8) == 0 ? 255 : 0))];
    }

    [Fact]
    public void A_description_does_not_replace_the_state_of_a_later_write()
    {
        StoreKey key = StoreKey.Of("b", "k"u8);
        int number = _index.Put(key.Bytes.Span, key.Hash, default, 10, new IndexState(Presence.Deleted, 8));

        _index.Describe(number, new IndexState(Presence.Plain, 7));

        _index.StateOf(number).ShouldBe(new IndexState(Presence.Deleted, 8));
    }

    private void Put(StoreKey key, RandomSource random, bool isExamined)
    {
        Presence presence = random.Next(200) == 0 ? Presence.Unsure : (Presence)(1 + random.Next(4));
        long expiry = presence is Presence.Plain or Presence.Structured && random.Next(50) == 0 ? random.Next(100) : 0;
        var state = new IndexState(presence, random.NextUInt64(), expiry) { PageBytes = random.Next(20) == 0 ? 5000u : 0 };
        state = presence == Presence.Hidden && random.Next(2) == 0 ? state with { Presence = Presence.Unsure, IsGrouped = true } : state;
        _twin[key] = (state, 1 + random.Next(100));
        _index.Put(key.Bytes.Span, key.Hash, default, _twin[key].Bytes, isExamined ? state : default);
    }

    private void Compare(string bucket, int partition, IndexQuery query)
    {
        ulong first = Token.FirstOf(partition, Partitions).Value;
        StoreKey[] expected = [.. _twin.Keys
            .Where(key => new Token(key.Hash).PartitionIn(Partitions) == partition && (bucket is "" || key.IsIn(bucket)))
            .Where(key => query.Includes(key.Name.Span) && StateOf(key).Presence != Presence.Deleted)
            .OrderBy(key => Convert.ToHexString(key.Bytes.Span), StringComparer.Ordinal)];

        IndexPart byName = Ask(bucket, first, query with { View = IndexView.ByName });
        byName.Keys.Select(one => (one.Key, one.Version)).ShouldBe(expected.Take(query.Limit).Select(key => (key, StateOf(key).Version)));
        (byName.HasMore || expected.Length <= query.Limit).ShouldBeTrue();

        IndexPart last = Ask(bucket, first, query with { View = IndexView.ByName, Descending = true, WithoutGrouped = true });
        last.Keys.Select(one => one.Key).ShouldBe(Enumerable.Reverse(expected).Where(key => !StateOf(key).IsGrouped).Take(query.Limit));

        IndexPart sums = Ask(bucket, first, query with { View = IndexView.Sums });
        sums.Buckets.ShouldBe(expected.GroupBy(key => key.Bucket, (name, keys) => new BucketSum(name, keys.Aggregate(default(KeySum), Add)), StringComparer.Ordinal));
        sums.Keys.Select(one => one.Key).ShouldBe(expected.Where(key => StateOf(key).Presence == Presence.Unsure).Take(query.Limit));

        List<IndexPart> pages = [Ask(bucket, first, query)];
        while (pages[^1].HasMore)
            pages.Add(Ask(bucket, pages[^1].LastHash + 1, query));
        pages.SelectMany(page => page.Keys).Select(one => one.Key).OrderBy(key => key.Hash).ShouldBe(expected.OrderBy(key => key.Hash));

        KnownKeys known = KnownKeys.Of(pages[0], Token.LastOf(partition, Partitions).Value);
        Ask(bucket, first, query with { Known = known }).IsKnown.ShouldBeTrue();
        foreach (IndexPart other in pages[0].Keys is [var one, ..] ? [new([.. pages[0].Keys.Skip(1)], false), new([one with { Version = ~one.Version }, .. pages[0].Keys.Skip(1)], false)] : Array.Empty<IndexPart>())
            Ask(bucket, first, query with { Known = KnownKeys.Of(other, known.LastHash) }).Keys.ShouldBe(pages[0].Keys);

        IndexState StateOf(StoreKey key) => _twin[key].State.At(query.NowMillis);

        KeySum Add(KeySum sum, StoreKey key) => sum.Plus(KeySum.Of((uint)(key.Hash >> 32), StateOf(key), _twin[key].Bytes));
    }

    private IndexPart Ask(string bucket, ulong first, IndexQuery query)
    {
        IndexPart part;
        while ((part = _index.Query(bucket, first, query)).IsUnexamined)
        {
            foreach (StoreKey key in part.Keys.Select(one => one.Key))
                _index.Describe(_index.NumberOf(key.Bytes.Span, key.Hash), _twin[key].State);
        }

        return part;
    }
}
