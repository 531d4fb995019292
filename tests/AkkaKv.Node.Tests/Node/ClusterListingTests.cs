using System.Text;
using AkkaKv.Api;
using AkkaKv.Testing;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Node.Tests.Node;

public sealed class ClusterListingTests
{
    private static readonly PutRequest Value = new("v"u8.ToArray(), LastWriteWins: true);

    private int _reads;

    [Theory]
    [InlineData("b", "")]
    [InlineData("strong:b", "")]
    [InlineData("strong:b", "{t}")]
    public async Task Prefixes_and_ranges_are_listed_in_both_orders_and_counted(string bucket, string tag)
    {
        await using TestStore store = await TestStore.StartAsync();
        string[] names = [.. Enumerable.Range(0, 120).Select(number => $"{number}{(number % 4 == 0 ? tag : "")}"), "ÿ", "1ÿ", new('ÿ', 200)];
        await PutAsync(store.Client, bucket, [.. names, "15-deleted"]);
        await PutAsync(store.Client, bucket + "b", ["1"]);
        (await store.Client.DeleteAsync(KeyOf(bucket, "15-deleted"))).Error.ShouldBeNull();
        (string Prefix, string From, string Before)[] ranges =
            [("", "", ""), ("1", "", ""), ("", "17", "42"), ("1", "105", "9"), ("", "5", "3"), ("ÿ", "", ""), ("1ÿ", "", ""), ("8" + tag, "", ""), (new('1', 3000), "", "")];

        foreach ((string prefix, string from, string before) in ranges)
        {
            var query = new KeyQuery(bucket) { Prefix = Bytes(prefix), From = Bytes(from), Before = Bytes(before), Limit = 17 };
            string[] expected = [.. names.Order(StringComparer.Ordinal).Where(name => name.StartsWith(prefix, StringComparison.Ordinal)
                && string.CompareOrdinal(name, from) >= 0 && (before is "" || string.CompareOrdinal(name, before) < 0))];
            await ShouldHaveAsync(store.Client, query, expected);
        }
    }

    [Fact]
    public async Task Owners_that_agree_read_no_key_and_leave_out_an_expired_one_at_once()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using TestStore store = await TestStore.StartAsync(new() { Clock = clock, Settings = { ["Cluster:W"] = "3" } });
        await PutAsync(store.Client, "b", ["plain", "deleted"]);
        await PutAsync(store.Client, "b", ["expiring"], Value with { ExpiresAt = clock.GetUtcNow().AddMinutes(1) });
        await PutAsync(store.Client, "b", ["map"], new("{\"a\":1}"u8.ToArray(), ContentTypes.Structured));
        await PutAsync(store.Client, "strong:s", ["one", "{t}1", "{t}2"]);
        (await store.Client.DeleteAsync(KeyOf("b", "deleted"))).Error.ShouldBeNull();
        var query = new KeyQuery("b") { Exists = _ => new(Interlocked.Increment(ref _reads) > 0) };

        await ShouldHaveAsync(store.Client, query, ["expiring", "map", "plain"]);
        var usage = (await ((IBucketCounter)store.Nodes[1].Api).UsageAsync(null, default)).Value;
        clock.Advance(TimeSpan.FromSeconds(61));
        await ShouldHaveAsync(store.Client, query, ["map", "plain"]);

        _reads.ShouldBe(0);
        usage.Select(one => (one.Bucket, one.Keys, one.ExpiringKeys)).ShouldBe([("b", 3, 1), ("strong:s", 3, 0)]);
        usage.ShouldAllBe(one => one.Bytes > 0);
    }

    [Theory]
    [InlineData("b", false)]
    [InlineData("strong:b", false)]
    [InlineData("strong:b", true)]
    public async Task A_sorted_page_takes_fewer_messages_than_the_bucket_has_tags(string bucket, bool isDescending)
    {
        const int Tags = 3000;
        await using TestStore store = await TestStore.StartAsync();
        string[] names = ["scattered{a}", .. Enumerable.Range(0, Tags).SelectMany(number => new[] { $"{number}", $"{{{number}}}a" })];
        foreach (BatchPut[] puts in names.Select(name => new BatchPut(KeyOf(bucket, name), new PutRequest(Value.Value))).Chunk(Batch.KeysMax))
            (await store.Client.PutManyAsync(puts)).ShouldAllBe(result => result.IsSuccess);
        long before = store.Nodes.Sum(node => node.Sent.Messages);

        KeyList page = (await store.Client.ListKeysAsync(new KeyQuery(bucket) { Sorted = true, Descending = isDescending, Limit = 10 })).Value;

        (store.Nodes.Sum(node => node.Sent.Messages) - before).ShouldBeLessThan(Tags / 3);
        page.Keys[0].NameText.ShouldBe(isDescending ? "{9}a" : "0");
    }

    [Fact]
    public async Task An_owner_that_has_missed_writes_and_deletes_changes_no_listing_or_count()
    {
        await using TestStore store = await TestStore.StartAsync();
        string[] names = [.. Enumerable.Range(100, 300).Select(number => $"{number}")];
        IAkkaKvClient writer = store.Nodes[0].Client;
        await PutAsync(writer, "b", names[..200]);
        await store.HealAsync();
        await store.CutAsync(store.Nodes[2]);
        await PutAsync(writer, "b", names[150..]);
        (await writer.DeleteManyAsync([.. names[..100].Select(name => new BatchDelete(KeyOf("b", name)))])).ShouldAllBe(one => one.IsSuccess);

        // The writer has hints. The other two repair each other while they are asked.
        await store.StopAsync(store.Nodes[0]);
        await store.HealAsync();

        (await ((IBucketCounter)store.Nodes[2].Api).UsageAsync(null, default)).Value.ShouldHaveSingleItem().Keys.ShouldBe(200);
        await ShouldHaveAsync(store.Nodes[2].Client, new KeyQuery("b") { Limit = 40 }, names[100..]);
        await store.StopAsync(store.Nodes[1]);
        (await store.Nodes[2].Api.CountKeysAsync(new KeyQuery("b"))).Error!.Code.ShouldBe(KvErrorCode.QuorumNotReached);
    }

    private static async Task ShouldHaveAsync(IAkkaKvClient client, KeyQuery query, string[] sorted)
    {
        (await NamesAsync(query with { Sorted = true })).ShouldBe(sorted);
        (await NamesAsync(query with { Descending = true })).ShouldBe(Enumerable.Reverse(sorted));
        (await NamesAsync(query)).ShouldBe(sorted, ignoreOrder: true);
        (await client.CountKeysAsync(query)).Value.Counted.ShouldBe(sorted.Length);

        ValueTask<string[]> NamesAsync(KeyQuery asked) => client.AllKeysAsync(asked).Select(key => Encoding.Latin1.GetString(key.Name.Span)).ToArrayAsync();
    }

    private static async Task PutAsync(IAkkaKvClient client, string bucket, string[] names, PutRequest? value = null)
    {
        foreach (string name in names)
            (await client.PutAsync(KeyOf(bucket, name), value ?? Value)).Error.ShouldBeNull();
    }

    private static EntryKey KeyOf(string bucket, string name) => new(bucket, Bytes(name));

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);
}
