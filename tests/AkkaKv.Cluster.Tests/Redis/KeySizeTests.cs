using System.Text;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Moving;
using AkkaKv.Cluster.Tests.Processes;
using static AkkaKv.Cluster.Tests.Redis.RawClient;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Names of 0 bytes to 16 KiB work everywhere, and a longer one is absent.</summary>
public sealed class KeySizeTests(ITestOutputHelper output, DefaultSizeCluster nodes) : IClassFixture<DefaultSizeCluster>
{
    private const int BytesMax = 16 << 10;

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1133)]
    [InlineData(3, BytesMax)]
    [InlineData(16, 8000)]
    [InlineData(16, BytesMax)]
    public void Every_kind_of_command_takes_the_name(int database, int bytes)
    {
        using RawClient client = Connect(database);
        string key = new('\xff', bytes);
        string[] members = [.. Enumerable.Range(0, 300).Select(number => $"member-{number}")];

        client.Pipeline(Resp("get", key), Resp("set", key, "1"), Resp("incr", key), Resp("mget", key, "none"))
            .ShouldBe(["$-1", "+OK", ":2", "*2 $2 $-1"]);
        client.Pipeline(Resp("watch", key), "multi", Resp("mset", key, "a", "other", "b"), Resp("rename", "other", key), "exec")[^1]
            .ShouldBe("*2 +OK +OK");
        client.Ask(Resp("eval", "return redis.call('append',KEYS[1],'c')", "1", key)).ShouldBe(":2");
        client.Pipeline(Resp("setrange", key, "50000", "x"), Resp("setbit", key, "7", "1"), Resp("getrange", key, "0", "1"))
            .ShouldBe([":50001", ":0", "$cc"]);
        client.Pipeline(Resp("keys", key + "*"), "dbsize").ShouldBe([$"*1 ${key}", ":1"]);
        client.Pipeline(Resp("del", key, "none"), Resp(["sadd", key, .. members]), Resp("srem", key, "member-7"), Resp("scard", key))
            .ShouldBe([":1", ":300", ":1", ":299"]);
        client.Pipeline(Resp("rename", key, "short"), Resp("rename", "short", key), Resp("sismember", key, "member-8"), Resp("del", key))
            .ShouldBe(["+OK", "+OK", ":1", ":1"]);
    }

    [Theory]
    [InlineData(4, BytesMax + 1)]
    [InlineData(4, 1 << 20)]
    [InlineData(16, BytesMax + 1)]
    [InlineData(16, 0)]
    public void A_name_that_cannot_be_stored_is_a_miss_and_its_write_is_refused(int database, int bytes)
    {
        using RawClient client = Connect(database);
        string key = new('k', bytes);
        client.Ask("set present 1");

        client.Pipeline(Resp("get", key), Resp("hgetall", key), Resp("ttl", key), Resp("lpop", key), Resp("expire", key, "9"), Resp("del", key))
            .ShouldBe(["$-1", "*0", ":-2", "$-1", ":0", ":0"]);
        client.Pipeline(Resp("mget", key, "present"), Resp("exists", "present", key), Resp("sunion", key, "none"), Resp("mget", key, key))
            .ShouldBe(["*2 $-1 $1", ":1", "*0", "*2 $-1 $-1"]);
        client.Pipeline(Resp("watch", key), "multi", Resp("get", key), "incr present", "exec")[^1].ShouldBe("*2 $-1 :2");
        client.Ask(Resp("eval", "return redis.call('exists',KEYS[1])", "1", key)).ShouldBe(":0");
        string[][] writes =
        [
            [Resp("set", key, "v")], [Resp("mset", "present", "9", key, "v")], [Resp("rename", "present", key)],
            ["multi", "incr present", Resp("sadd", key, "v"), "exec"],
            [Resp("eval", "redis.call('del','present') redis.pcall('incr',KEYS[1])", "1", key)],
        ];
        Array.ForEach(writes, write => client.Pipeline(write)[^1].ShouldMatch($"^-.*16384 bytes.*found {bytes}"));
        client.Pipeline("get present", Resp("del", key, "present")).ShouldBe(["$2", ":1"]);
    }

    [Theory]
    [InlineData("long", false)]
    [InlineData("long-descending", true)]
    [InlineData("strong:long", false)]
    public async Task HTTP_stores_lists_and_watches_the_names(string bucket, bool isDescending)
    {
        using var client = new AkkaKvClient(new() { Endpoints = [nodes.Cluster.Nodes[0].Url] }, TimeProvider.System, new Random(1));
        EntryKey[] keys = KeysOf(bucket);
        KeyEventPage start = (await client.PollEventsAsync(WatchQuery.Of(keys[0]))).Value;
        foreach (EntryKey key in keys)
            (await client.PutAsync(key, new PutRequest(key.Name))).Error.ShouldBeNull();

        (await client.PollEventsAsync(WatchQuery.Of(keys[0]) with { Cursor = start.Cursor })).Value.Events.Single().Key.ShouldBe(keys[0]);
        foreach (EntryKey key in keys)
            (await client.GetAsync(key)).Value.Siblings.Single().Value.ToArray().ShouldBe(key.Name.ToArray());
        (await ListAsync(new(bucket) { Limit = 20 })).Order(Comparer<EntryKey>.Create((a, b) => a.Name.Span.SequenceCompareTo(b.Name.Span)))
            .ShouldBe(keys);
        (await ListAsync(new(bucket) { Limit = 1, Sorted = true, Descending = isDescending })).ShouldBe(isDescending ? keys.Reverse() : keys);
        (await ListAsync(new(bucket) { Prefix = keys[^1].Name })).ShouldBe([keys[^1]]);
        (await nodes.Cluster.Nodes[0].Http.GetAsync($"/kv/{bucket}/{new string('k', BytesMax + 1)}")).Status.ShouldBe(404);

        async Task<List<EntryKey>> ListAsync(KeyQuery? query)
        {
            List<EntryKey> all = [];
            while (query is not null && (await client.ListKeysAsync(query)).Value is var page)
            {
                all.AddRange(page.Keys);
                query = query.After(page);
            }

            return all;
        }
    }

    [Fact]
    public void A_client_subscribes_to_100000_patterns()
    {
        using RawClient subscriber = Connect(0), publisher = Connect(0, node: 2);
        foreach (int[] some in Enumerable.Range(0, 100_000).Chunk(5000))
        {
            subscriber.Send(Resp(["psubscribe", .. some.Select(number => $"tenant:{number:D22}:events:*")]));
            Array.ConvertAll(some, _ => subscriber.Read())[^1].ShouldEndWith($":{some[^1] + 1}");
        }

        publisher.Ask($"publish tenant:{4711:D22}:events:new m").ShouldBe(":1");
        subscriber.Read().ShouldEndWith("4711:events:new $m");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task The_names_pass_hints_restarts_backups_and_exports() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape with { HasQuickHints = true }, async cluster =>
    {
        string[] names = [.. KeysOf("db0").Select(key => Encoding.Latin1.GetString(key.Name.Span))];
        string[] members = [.. Enumerable.Range(0, 500).Select(number => $"member-{number}")];
        using var client = new RawClient(cluster.Nodes[0].ClientPort());
        await cluster.Nodes[2].KillAsync();
        ForEach(name => Resp("set", name, "v"), name => Resp(["sadd", name, .. members]), "+OK", ":500");
        await cluster.Nodes[2].RestartAsync();
        await cluster.WaitWholeAsync();
        await Wait.UntilAsync("the third node has the keys", async () => await Faults.Settling.FactAsync(cluster.Nodes[2], "keys") >= 3 * names.Length - 1);
        await cluster.ExpectAsync(0, "repair");
        await cluster.ExpectAsync(0, "backup", "create", "--to", "backups");
        await cluster.ExpectAsync(0, "export", "all.jsonl");
        await cluster.Nodes[1].KillAsync();
        await cluster.Nodes[1].RestartAsync();
        await cluster.WaitWholeAsync();

        foreach (string[] restore in new[] { new[] { "restore", "backups" }, ["import", "all.jsonl"] })
        {
            ForEach(name => Resp("del", name), name => Resp("del", name), ":1", ":1");
            await cluster.ExpectAsync(0, restore);
            ForEach(name => Resp("get", name), name => Resp("scard", name), "$v", ":500");
        }

        void ForEach(Func<string, string> onString, Func<string, string> onSet, string ofString, string ofSet)
        {
            client.Pipeline(["select 0", .. names.Select(onString)])[1..].ShouldAllBe(reply => reply == ofString);
            client.Pipeline(["select 1", .. names.Select(onSet)])[1..].ShouldAllBe(reply => reply == ofSet);
            client.Pipeline(["select 16", .. names[1..].Select(onSet)])[1..].ShouldAllBe(reply => reply == ofSet);
        }
    });

    // In the order of their bytes. The longest ones differ only at their end, and need an escape for each byte.
    private static EntryKey[] KeysOf(string bucket) =>
    [
        .. bucket.StartsWith("strong:", StringComparison.Ordinal) ? [] : new[] { new EntryKey(bucket, default) },
        .. new[] { 1, 1133, 8000 }.Select(bytes => EntryKey.FromText(bucket, new string('a', bytes))),
        .. Enumerable.Range(0, 6).Select(last => new EntryKey(bucket, (byte[])[.. Enumerable.Repeat((byte)0xff, BytesMax - 1), (byte)last])),
    ];

    private RawClient Connect(int database, int node = 1)
    {
        var client = new RawClient(nodes.Cluster.Nodes[node].ClientPort());
        client.Ask($"select {database}").ShouldBe("+OK");
        return client;
    }
}
