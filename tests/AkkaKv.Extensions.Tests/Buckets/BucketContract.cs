using System.Text.Json.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Tests.Support;

namespace AkkaKv.Extensions.Tests.Buckets;

[Collection(nameof(ClusterFixture))]
public sealed class EmbeddedBucketTests(ClusterFixture cluster) : BucketContract(cluster.Embedded);

[Collection(nameof(ClusterFixture))]
public sealed class NetworkBucketTests(ClusterFixture cluster) : BucketContract(cluster.Client);

[Collection(nameof(ClusterFixture))]
[Trait(Tier.Name, Tier.Full)]
public sealed class ClusterClientBucketTests(ClusterFixture cluster) : BucketContract(cluster.OverAkka);

[Collection(nameof(ClusterFixture))]
[Trait(Tier.Name, Tier.Full)]
public sealed class TestStoreBucketTests(ClusterFixture cluster) : BucketContract(cluster.InMemory.Client);

public abstract class BucketContract(IAkkaKvClient client)
{
    private readonly string _name = ClusterFixture.NewName();

    public static TheoryData<string> Kinds => ["", StrongNames.Prefix];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_longest_time_to_live_never_ends(string kind)
    {
        IBucket<int> bucket = client.Bucket<int>(kind + _name);
        (await client.Buckets.ConfigureAsync(bucket.Name, new() { DefaultTtl = TimeSpan.FromHours(1) })).Error.ShouldBeNull();
        IBucket<int> lasting = client.Bucket(bucket.Name, new BucketOptions<int> { TimeToLive = TimeSpan.MaxValue });

        await bucket.PutAsync("a", 1, TimeSpan.MaxValue);
        await lasting.PutManyAsync([new("b", 1)]);
        if (kind is "")
            await lasting.UpdateAsync("c", _ => 1);
        else
            await client.TransactAsync(transaction => transaction.UpdateAsync(lasting, "c", _ => 1));

        (await bucket.GetManyAsync(["a", "b", "c"]).ToListAsync()).Select(one => one.Siblings.Single().ExpiresAt).ShouldBe([null, null, null]);
    }

    [Fact]
    public async Task An_update_can_drop_the_members_that_its_type_lacks()
    {
        await client.Bucket<string>(_name).PutAsync("ann", """{"Name":"Ann","Age":3,"Phone":"123"}""");

        await client.Bucket(_name, new BucketOptions<Pet> { DropsUnknownMembers = true }).UpdateAsync("ann", old => old! with { Name = "" });

        (await client.Bucket<string>(_name).GetAsync("ann")).ShouldBe("""{"Name":"","Age":3}""");
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_put_replaces_the_value_and_a_delete_removes_it(string kind)
    {
        IBucket<Pet> pets = client.Bucket(kind + _name, PetJson.Default.Pet);
        (await pets.GetAsync("a/b ü")).ShouldBeNull();
        for (int age = 0; age < 4; age++)
            await pets.PutAsync("a/b ü", new Pet("Rex", age));
        (await pets.GetEntryAsync("a/b ü")).Siblings.ShouldHaveSingleItem().Value.ShouldBe(new Pet("Rex", 3));
        (await client.Bucket<Pet>(pets.Name).GetAsync("a/b ü")).ShouldBe(new Pet("Rex", 3));
        await pets.DeleteAsync("a/b ü");
        (await pets.GetEntryAsync("a/b ü")).Found.ShouldBeFalse();
    }

    [Theory]
    [InlineData(null)]
    [InlineData("later")]
    public async Task The_delete_of_an_entry_removes_its_prolonged_value_but_no_later_one(string? later)
    {
        IBucket<string> sessions = client.Bucket<string>(_name);
        await sessions.PutAsync("key", "first", TimeSpan.FromHours(1));
        Entry<string> read = await sessions.GetEntryAsync("key");
        if (later is not null)
            await sessions.PutAsync("key", later);
        CausalContext? present = (await sessions.GetEntryAsync("key")).Snapshot.Context;
        var renewal = new PutRequest("""[{"op":"expire","path":"","ttl":"2h"}]"""u8.ToArray(), ContentTypes.Update, present);
        (await client.PutAsync(EntryKey.FromText(_name, "key"), renewal, null, default)).Error.ShouldBeNull();

        await sessions.DeleteAsync(read);

        (await sessions.GetAsync("key")).ShouldBe(later);
    }

    [Fact]
    public async Task Strings_and_bytes_are_stored_as_they_are_and_tuples_keep_their_fields()
    {
        byte[] bytes = [.. "hi"u8];
        await client.Bucket<byte[]>(_name).PutAsync("key", bytes);
        bytes[0] = 0;
        (await client.Bucket<string>(_name).GetAsync("key")).ShouldBe("hi");
        await client.Bucket<(int, string)>(_name).PutAsync("key", (1, "a"));
        (await client.Bucket<(int, string)>(_name).GetAsync("key")).ShouldBe((1, "a"));
    }

    [Fact]
    public async Task Properties_without_a_public_setter_survive_an_update()
    {
        await client.Bucket<string>(_name).PutAsync("key", """{"items":["milk"],"changes":1}""");
        await client.Bucket<Basket>(_name).UpdateAsync("key", old => (old ?? new Basket()).Add("tea"));
        (await client.Bucket<string>(_name).GetAsync("key")).ShouldBe("""{"Items":["milk","tea"],"Changes":2}""");
    }

    [Fact]
    public async Task A_put_with_an_invalid_key_says_so() =>
        (await Assert.ThrowsAsync<AkkaKvRequestException>(async () => await Flags().PutAsync(new string('k', 16_385), 1)))
        .Error.Code.ShouldBe(KvErrorCode.InvalidKey);

    [Fact]
    public async Task Concurrent_values_need_a_resolver_and_an_update_replaces_them()
    {
        IBucket<int> plain = client.Bucket<int>(_name);
        Entry<int> absent = await plain.GetEntryAsync("key");
        await plain.PutAsync(absent, 1);
        await plain.PutAsync(absent, 1);
        (await plain.GetAsync("key")).ShouldBe(1);
        await plain.PutAsync(absent, 2);
        await plain.DeleteAsync(absent);
        (await Assert.ThrowsAsync<AkkaKvConflictException>(async () => await plain.GetAsync("key"))).Message.ShouldContain("Resolver");
        (await Flags().UpdateAsync("key", old => old | 4)).ShouldBe(7);
        (await plain.GetEntryAsync("key")).Siblings.ShouldHaveSingleItem().Value.ShouldBe(7);
    }

    [Fact]
    public async Task More_concurrent_updates_than_a_key_has_siblings_are_all_kept()
    {
        var sets = client.Bucket<int[]>(_name, new() { Resolver = ConflictResolver.Merge<int[]>((left, right) => [.. left.Union(right)]) });
        await Task.WhenAll(Enumerable.Range(0, 150).Select(number => sets.UpdateAsync("key", old => [.. old ?? [], number]).AsTask()));
        (await sets.GetAsync("key"))!.Order().ShouldBe(Enumerable.Range(0, 150));
    }

    [Fact]
    public async Task Updates_of_a_strong_key_are_atomic_and_a_stale_entry_is_refused()
    {
        IBucket<int> counters = client.Bucket<int>(StrongNames.Prefix + _name);
        Entry<int> absent = await counters.GetEntryAsync("key");
        int[] results = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => counters.UpdateAsync("key", old => old + 1).AsTask()));
        results.Order().ShouldBe(Enumerable.Range(1, 20));
        await Assert.ThrowsAsync<AkkaKvConflictException>(async () => await counters.PutAsync(absent, 0));
        await Assert.ThrowsAsync<AkkaKvConflictException>(async () => await counters.DeleteAsync(absent));
        (await counters.GetAsync("key")).ShouldBe(20);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_update_keeps_the_expiry_and_a_put_sets_it(string kind)
    {
        IBucket<int> bucket = client.Bucket<int>(kind + _name);
        await bucket.PutAsync("key", 1, TimeSpan.FromDays(2));
        DateTimeOffset expiry = (await bucket.GetEntryAsync("key")).Siblings[0].ExpiresAt.ShouldNotBeNull();
        expiry.ShouldBe(DateTimeOffset.UtcNow.AddDays(2), TimeSpan.FromHours(1));
        for (int round = 0; round < 5; round++)
            await bucket.UpdateAsync("key", old => old + 1);
        (await bucket.GetEntryAsync("key")).Siblings[0].ExpiresAt.ShouldBe(expiry);
        await bucket.PutAsync("key", 3);
        (await bucket.GetEntryAsync("key")).Siblings[0].ExpiresAt.ShouldBeNull();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_update_starts_again_if_the_value_expires_meanwhile(string kind)
    {
        IBucket<int> bucket = client.Bucket<int>(kind + _name);
        await bucket.PutAsync("key", 7, TimeSpan.FromMilliseconds(300));
        DateTimeOffset expired = DateTimeOffset.UtcNow.AddMilliseconds(310);
        int written = await bucket.UpdateAsync("key", old =>
        {
            SpinWait.SpinUntil(() => DateTimeOffset.UtcNow > expired);
            return old + 1;
        });
        written.ShouldBe(1);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Batches_and_scans_take_more_keys_than_one_request(string kind)
    {
        IBucket<int> bucket = client.Bucket<int>(kind + _name);
        Dictionary<string, int> values = Enumerable.Range(0, 140).ToDictionary(number => $"a{number}");
        await bucket.PutManyAsync([new("a1", -1), new("b", -1)]);
        await bucket.PutManyAsync(values);
        (await bucket.GetManyAsync(values.Keys).Select(entry => entry.Value).ToListAsync()).ShouldBe(values.Values);
        (await bucket.ScanAsync("a").ToDictionaryAsync(entry => entry.Key, entry => entry.Value)).ShouldBe(values, ignoreOrder: true);
        await bucket.DeleteManyAsync(values.Keys);
        (await bucket.KeysAsync().ToListAsync()).ShouldBe(["b"]);
    }

    [Fact]
    public async Task A_failed_batch_names_exactly_the_keys_that_were_not_written()
    {
        IBucket<byte[]> bucket = client.Bucket<byte[]>(_name);
        var values = Enumerable.Range(0, 130).ToDictionary(number => $"{number}", number => new byte[number == 5 ? (16 << 20) + 1 : 1]);
        var failed = await Assert.ThrowsAsync<AkkaKvBatchException>(async () => await bucket.PutManyAsync(values));
        failed.Errors.Keys.ShouldBe(["5", "128", "129"]);
        failed.Errors["5"].Code.ShouldBe(KvErrorCode.ValueTooLarge);
        (await bucket.KeysAsync().ToListAsync()).ShouldBe(values.Keys.Except(failed.Errors.Keys), ignoreOrder: true);
    }

    [Theory]
    [InlineData("no JSON")]
    [InlineData("null")]
    public async Task An_unreadable_value_is_reported_and_an_update_leaves_it(string stored)
    {
        await client.Bucket<string>(_name).PutAsync("key", stored);
        IBucket<Pet> pets = client.Bucket<Pet>(_name);
        await Assert.ThrowsAsync<AkkaKvFormatException>(async () => await pets.UpdateAsync("key", _ => new Pet("Rex", 1)));
        Entry<Pet> entry = await pets.ScanAsync().SingleAsync();
        Assert.Throws<AkkaKvFormatException>(() => entry.Value).Message.ShouldContain($"{_name}/key");
    }

    [Fact]
    public async Task A_watch_begins_with_a_reset_and_reports_writes_and_deletes_of_its_prefix()
    {
        using var stop = new CancellationTokenSource(Wait.Long);
        IBucket<int> bucket = Flags();
        await using var changes = bucket.WatchAsync("a", stop.Token).GetAsyncEnumerator();
        (await NextAsync()).IsReset.ShouldBeTrue();
        await bucket.PutAsync("b", 1);
        await bucket.PutAsync("a", 2);
        (await NextAsync()).Entry!.Value.ShouldBe(2);
        await bucket.DeleteAsync("a");
        (await NextAsync()).Entry!.Found.ShouldBeFalse();

        async Task<BucketChange<int>> NextAsync()
        {
            (await changes.MoveNextAsync()).ShouldBeTrue();
            return changes.Current;
        }
    }

    private IBucket<int> Flags() => client.Bucket<int>(_name, new() { Resolver = ConflictResolver.Merge<int>((a, b) => a | b) });
}

internal sealed class Basket
{
    public List<string> Items { get; } = [];

    public int Changes { get; private set; }

    public Basket Add(string item)
    {
        Items.Add(item);
        Changes++;
        return this;
    }
}

internal sealed record Pet(string Name, int Age);

[JsonSerializable(typeof(Pet))]
internal sealed partial class PetJson : JsonSerializerContext;
