using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage.Tests.Index;

public sealed class EvictionIndexTests
{
    private const int Partitions = 4;

    private static readonly int[] All = [0, 1, 2, 3];

    private readonly LoopIndex _index = new(Partitions, isOrdered: true);

    private EvictionIndex Eviction => _index.Eviction;

    private KeyIndex Objects => _index.Of(StoreSpace.Objects);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Sizes_and_the_order_of_use_are_those_of_a_plain_list(int seed)
    {
        (var random, List<(StoreKey Key, int Bytes)> twin) = (new Random(seed), []);
        Eviction.Track(["a", "b"], tracksAll: false);
        for (int step = 0; step < 20_000; step++)
        {
            StoreKey key = KeyOf("abc"[random.Next(3)].ToString(), random.Next(300));
            (StoreKey Key, int Bytes) before = twin.Find(one => one.Key.Equals(key));
            twin.Remove(before);
            switch (random.Next(6))
            {
                case 0: Objects.Remove(key.Span, key.Hash); break;
                case 1: Put(key, bytes: 30, isDead: true); break;
                case 2: Eviction.OnUsed(key); twin.AddRange(before.Key is null ? [] : [before]); break;
                default: twin.Add((key, Put(key, random.Next(1, 1000)))); break;
            }

            twin.RemoveAll(static one => one.Key.Bucket == "c");
            if (step % 50 == 0)
                TakeAndPutBack(twin, random.Next(2) == 0 ? "a" : null, [.. All.Where(_ => random.Next(3) > 0)]);
        }
    }

    [Fact]
    public void Earlier_keys_are_found_as_the_coldest_and_other_caches_keep_their_order()
    {
        Eviction.Track(["a"], tracksAll: false);
        for (int number = 0; number < 10_000; number++)
            Array.ForEach(["a", "b", "strong:s"], bucket => Put(KeyOf(bucket, number), bytes: 10));
        Eviction.OnUsed(KeyOf("a", 0));

        Eviction.Track(["a"], tracksAll: true);
        Put(KeyOf("b", 0), bytes: 10);
        SearchAll();
        Eviction.SizeOf(bucket: null, All).ShouldBe(new TrackedSize(20_000, 200_000));
        Take(bucket: null, All, keys: 2).ShouldBe([KeyOf("b", 1), KeyOf("b", 2)]);
        Take("a", All, keys: 1).ShouldBe([KeyOf("a", 1)]);

        Eviction.Track([], tracksAll: false);
        SearchAll();
        (Eviction.Lists.Keys, Eviction.Lists.Bytes).ShouldBe((0, 0));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Expired_values_count_in_no_bucket_and_give_up_their_space_first(int seed)
    {
        (var random, Dictionary<StoreKey, long> ends) = (new Random(seed), []);
        Eviction.Track(["a"], tracksAll: false);
        for (long now = 1; now < 3000; now++)
        {
            (StoreKey key, long end) = (KeyOf("a", random.Next(300)), random.Next(3) == 0 ? long.MaxValue : now + random.Next(1, 400));
            var state = new IndexState(random.Next(2) == 0 ? Presence.Plain : Presence.Structured, Version: 7, end == long.MaxValue ? 0 : end);
            switch (random.Next(5))
            {
                case 0: Objects.Remove(key.Span, key.Hash); ends.Remove(key); break;
                case 1: Eviction.OnUsed(key); break;
                default:
                    var life = new RecordLife(state.ExpiresAtMillis, IsDead: false) { ExpiresWhole = state.Presence == Presence.Structured };
                    Objects.SetLife(Objects.Put(key.Span, key.Hash, default, 10, state), life);
                    ends[key] = end;
                    break;
            }

            Eviction.TrySetExpiredAside(now).ShouldBeTrue();
            (Eviction.SizeOf("a", All).Keys, Eviction.SizeOf(bucket: null, All).Keys).ShouldBe((ends.Count(one => one.Value > now), ends.Count));
        }

        StoreKey[] expired = [.. ends.Where(static one => one.Value < 3000).Select(static one => one.Key)];
        expired.ShouldNotBeEmpty();
        Take(bucket: null, All, expired.Length).ShouldBe(expired, ignoreOrder: true);
    }

    [Fact]
    public void Values_found_at_the_opening_count_in_their_bucket_once_they_are_known_to_be_alive()
    {
        var (plain, hash) = (new IndexState(Presence.Plain, Version: 7), new IndexState(Presence.Structured, Version: 7, ExpiresAtMillis: 50));
        (IndexState Found, IndexState Examined)[] values =
            [(default, plain), (default, plain with { ExpiresAtMillis = 50 }), (hash, hash), (plain, plain), (default, hash with { ExpiresAtMillis = 500 })];
        StoreKey[] keys = [.. values.Select(static (_, number) => KeyOf("a", number))];
        int[] numbers = [.. keys.Select((key, at) => Objects.Put(key.Span, key.Hash, default, 1 << at, values[at].Found))];
        Eviction.Track(["a"], tracksAll: false);
        Eviction.Search().ShouldBeFalse();
        Eviction.TrySetExpiredAside(100).ShouldBeTrue();
        (Eviction.SizeOf("a", All).Bytes, Eviction.SizeOf(bucket: null, All).Bytes).ShouldBe((0b01000, 0b11111));

        foreach ((int number, (_, IndexState state)) in numbers.Zip(values))
        {
            Objects.Describe(number, state);
            Objects.SetLife(number, new RecordLife(state.ExpiresAtMillis, IsDead: false) { ExpiresWhole = state.Presence == Presence.Structured });
        }

        Eviction.TrySetExpiredAside(100).ShouldBeTrue();
        Eviction.SizeOf("a", All).ShouldBe(new TrackedSize(3, 0b11001));
        Take("a", All, keys: 3).ShouldBe([keys[0], keys[3], keys[4]]);
    }

    private static StoreKey KeyOf(string bucket, int number) => StoreKey.Of(bucket, BitConverter.GetBytes(number));

    private int Put(StoreKey key, int bytes, bool isDead = false)
    {
        Objects.SetLife(Objects.Put(key.Span, key.Hash, default, bytes), new RecordLife(0, isDead));
        return bytes;
    }

    private void SearchAll() => Enumerable.Range(0, 100).TakeWhile(_ => Eviction.Search()).Count().ShouldBeInRange(1, 99);

    private List<StoreKey> Take(string? bucket, int[] partitions, int keys)
    {
        List<StoreKey> taken = [];
        Eviction.TakeColdest(bucket, partitions, new TrackedSize(keys, long.MaxValue), taken);
        return taken;
    }

    private void TakeAndPutBack(List<(StoreKey Key, int Bytes)> twin, string? bucket, int[] partitions)
    {
        var chosen = twin.FindAll(one =>
            (bucket is null || one.Key.Bucket == bucket) && partitions.Contains(new Token(one.Key.Hash).PartitionIn(Partitions)));
        Eviction.SizeOf(bucket, partitions).ShouldBe(new TrackedSize(chosen.Count, chosen.Sum(static one => one.Bytes)));
        List<StoreKey> taken = Take(bucket, partitions, keys: 5);
        taken.ShouldBe(chosen.Take(5).Select(static one => one.Key));

        taken.ForEach(Eviction.OnUsed);
        Eviction.SizeOf(bucket, partitions).Keys.ShouldBe(chosen.Count - taken.Count);
        taken.ForEach(Eviction.PutBack);
        twin.RemoveAll(one => taken.Contains(one.Key));
        twin.AddRange(chosen.Take(5));
    }
}
