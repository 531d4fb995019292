using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Structures;
using AkkaKv.Extensions.Tests.Buckets;

namespace AkkaKv.Extensions.Tests.Clients;

public abstract partial class ClientContract
{
    public static TheoryData<string, bool> TypedKinds =>
        new() { { "", false }, { "", true }, { StrongNames.Prefix, false }, { StrongNames.Prefix, true } };

    [Theory]
    [MemberData(nameof(TypedKinds))]
    public async Task A_value_that_would_not_read_back_is_refused_by_every_write(string kind, bool isGenerated)
    {
        IBucket<Animal> animals = TypedBucketOf<Animal>(kind, isGenerated);
        (Entry<Animal> absent, var dog) = (await animals.GetEntryAsync("key"), new Dog("Rex", "collie"));
        Func<ValueTask>[] writes =
        [
            () => animals.PutAsync("key", dog),
            () => animals.PutAsync(absent, dog),
            () => animals.PutManyAsync([new("first", new Animal("Tom")), new("key", dog)]),
            async () => await animals.UpdateAsync("key", _ => dog),
            () => TypedBucketOf<IPriced>(kind, isGenerated).PutAsync("key", new Priced(3)),
            () => TypedBucketOf<Vehicle>(kind, isGenerated).PutAsync("key", new Bike(21)),
            () => TypedBucketOf<Playlist>(kind, isGenerated).PutAsync("key", new Playlist().Add("song")),
        ];

        foreach (Func<ValueTask> write in writes)
            await Assert.ThrowsAsync<AkkaKvFormatException>(async () => await write());

        (await animals.KeysAsync().CountAsync()).ShouldBe(0);
    }

    [Theory]
    [MemberData(nameof(TypedKinds))]
    public async Task An_update_and_the_put_of_an_entry_keep_a_newer_programs_members(string kind, bool isGenerated)
    {
        const string Newer = """{"Count":1,"Owner":{"Name":"Rex","Chip":7},"Lines":[{"Sku":"a","Amount":1,"Gift":true}],"Note":"new"}""";
        (IBucket<Purchase> purchases, IBucket<string> texts) = (TypedBucketOf<Purchase>(kind, isGenerated), client.Bucket<string>(kind + _name));
        await texts.PutAsync("key", Newer);

        await purchases.UpdateAsync("key", old => old! with { Count = 2 });
        Entry<Purchase> entry = await purchases.GetEntryAsync("key");
        await purchases.PutAsync(entry, entry.Value! with { Count = 3 });

        (await texts.GetAsync("key")).ShouldBe(Newer.Replace("\"Count\":1", "\"Count\":3", StringComparison.Ordinal));
        await purchases.PutAsync("key", new Purchase(4, null, []));
        (await texts.GetAsync("key")).ShouldBe("""{"Count":4,"Owner":null,"Lines":[]}""");
    }

    [Theory]
    [MemberData(nameof(TypedKinds))]
    public async Task An_update_keeps_the_stored_elements_of_a_private_list(string kind, bool isGenerated)
    {
        await client.Bucket<string>(kind + _name).PutAsync("key", """{"Plays":1,"Songs":["one","two"]}""");

        await TypedBucketOf<Playlist>(kind, isGenerated).UpdateAsync("key", old => new Playlist { Plays = old!.Plays + 1 });

        (await client.Bucket<string>(kind + _name).GetAsync("key")).ShouldBe("""{"Plays":2,"Songs":["one","two"]}""");
    }

    [Theory]
    [InlineData(true, """{"Name":"ab","Chip":1,"Age":2}""")]
    [InlineData(false, """{"Name":"b","Age":2}""")]
    public async Task A_resolver_keeps_the_unknown_members_of_the_siblings_that_it_uses(bool merges, string expected)
    {
        IBucket<string> texts = client.Bucket<string>(_name);
        Entry<string> absent = await texts.GetEntryAsync("key");
        await texts.PutAsync(absent, """{"Name":"a","Chip":1}""");
        DateTimeOffset later = DateTimeOffset.UtcNow.AddMilliseconds(2);
        SpinWait.SpinUntil(() => DateTimeOffset.UtcNow > later);
        await texts.PutAsync(absent, """{"Name":"b","Age":2}""");
        IConflictResolver<Animal> resolver = merges ? ConflictResolver.Merge<Animal>((_, _) => new("ab")) : ConflictResolver.LastWriteWins<Animal>();

        await client.Bucket<Animal>(_name, new() { Resolver = resolver }).UpdateAsync("key", old => old!);

        RewriteTests.ShouldBeJson((await texts.GetAsync("key"))!, expected);
    }

    [Theory]
    [InlineData("")]
    [InlineData(StrongNames.Prefix)]
    public async Task A_structured_update_of_a_typed_value_is_refused(string kind)
    {
        IBucket<Animal> animals = client.Bucket<Animal>(kind + _name, new() { Requests = kind is "" ? All : null });
        await animals.PutAsync("key", new Animal("Rex"));

        KvError? error = (await client.Bucket(animals.Name).Document("key").UpdateAsync(new Update().Set("/Name", "Tom"))).Error;

        error.ShouldNotBeNull().Detail.ShouldContain("plain value");
        (await animals.GetAsync("key")).ShouldBe(new Animal("Rex"));
    }

    [Theory]
    [InlineData("")]
    [InlineData(StrongNames.Prefix)]
    public async Task The_pages_of_a_range_are_full_and_in_order_in_both_directions(string kind)
    {
        string[] tagged = ["k05{t}", "k33{u}x", "{t}", "{t}a", "{t}b", "{v}1", "{v}2", "{v}3", "{v}4", "{v}5", "{w", "~{t}"];
        string[] keys = [.. Enumerable.Range(0, 40).Select(number => $"k{number:D2}").Concat(tagged).Order(StringComparer.Ordinal)];
        IBucket<string> bucket = client.Bucket<string>(kind + _name);
        await bucket.PutManyAsync(keys.Append("k10-deleted").Select(key => KeyValuePair.Create(key, key)));
        await bucket.DeleteAsync("k10-deleted");
        KeyRange[] ranges =
            [new(), new() { From = "k05{", Before = "k34" }, new() { Prefix = "k3" }, new() { From = "{v}2", Before = "{v}5" }, new() { Prefix = "{t}" }, new() { Before = "" }];

        foreach (KeyRange range in ranges.SelectMany(one => new[] { one with { Limit = 4 }, one with { Limit = 7, Descending = true } }))
        {
            string[] expected = [.. keys.Where(key => key.StartsWith(range.Prefix, StringComparison.Ordinal)
                && string.CompareOrdinal(key, range.From) >= 0 && (range.Before is null || string.CompareOrdinal(key, range.Before) < 0))];
            List<RangePage<string>> pages = [await bucket.GetRangeAsync(range)];
            while (pages[^1].Continuation is { } next)
                pages.Add(await bucket.GetRangeAsync(range with { Continuation = next }));

            pages.SelectMany(page => page.Entries).Select(entry => entry.Value).ShouldBe(range.Descending ? Enumerable.Reverse(expected) : expected, $"{range}");
            pages.SkipLast(1).ShouldAllBe(page => page.Entries.Count == range.Limit);
        }
    }

    [Fact]
    public async Task A_continuation_cannot_leave_its_range_and_a_bad_one_is_refused()
    {
        IBucket<int> bucket = client.Bucket<int>(_name);
        await bucket.PutManyAsync("abcd".Select(key => KeyValuePair.Create($"{key}", 1)));
        string afterA = (await bucket.GetRangeAsync(new() { Limit = 1 })).Continuation.ShouldNotBeNull();

        (await bucket.GetRangeAsync(new() { From = "c", Continuation = afterA })).Entries.Select(entry => entry.Key).ShouldBe(["c", "d"]);
        foreach (KeyRange bad in (KeyRange[])[new() { Continuation = afterA, Descending = true }, new() { Continuation = "" }, new() { Continuation = "a!" }, new() { Limit = 0 }])
            await Assert.ThrowsAnyAsync<ArgumentException>(async () => await bucket.GetRangeAsync(bad));
    }

    [Fact]
    public async Task Ids_are_numbers_and_their_keys_sort_as_they_do()
    {
        long[] numbers = [long.MinValue, -10, -9, 0, 9, 10, .. await client.Ids.NextNumbersAsync(3), long.MaxValue];
        IBucket<long> bucket = client.Bucket<long>(_name);
        await bucket.PutManyAsync(numbers.Select(number => KeyValuePair.Create(NumberKey.Of(number), number)));

        (await bucket.GetRangeAsync(new())).Entries.Select(entry => NumberKey.Parse(entry.Key)).ShouldBe(numbers);
        (await client.Ids.NextNumberAsync()).ShouldBeGreaterThan(10);
        await Assert.ThrowsAsync<ArgumentException>(async () => await client.Ids.NextNumberAsync(IdScheme.UuidV7));
        Assert.Throws<FormatException>(() => NumberKey.Parse("17"));
    }

    [Fact]
    public async Task A_strong_put_returns_the_version_that_reads_find()
    {
        IBucket<int> bucket = client.Bucket<int>(StrongNames.Prefix + _name);
        (await bucket.GetEntryAsync("key")).Version.ShouldBe(0);

        long first = await bucket.PutVersionedAsync("key", 1);
        Entry<int> entry = await bucket.GetEntryAsync("key");
        long second = await bucket.PutVersionedAsync(entry, 2);

        (entry.Version, (await Strong.GetAsync("key")).Value.Version).ShouldBe((first, second));
        second.ShouldBeGreaterThan(first);
        await Assert.ThrowsAsync<AkkaKvConflictException>(async () => await bucket.PutVersionedAsync(entry, 3));
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await client.Bucket<int>(_name).PutVersionedAsync("key", 1));
    }

    private IBucket<T> TypedBucketOf<T>(string kind, bool isGenerated) =>
        client.Bucket(kind + _name, new BucketOptions<T> { Serializer = ShapeJson.SerializerOf<T>(isGenerated) });
}
