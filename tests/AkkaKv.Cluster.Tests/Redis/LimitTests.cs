using System.Diagnostics;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Moving;
using AkkaKv.Cluster.Tests.Processes;
using static AkkaKv.Cluster.Tests.Redis.RawClient;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>The limits lie above real use, and a request just above one is refused at once.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class LimitTests(ITestOutputHelper output)
{
    private const int BitmapBytes = 64 << 20;

    private const string AddToFilter = "for i = 1, #ARGV, 7 do local a = {} for j = 0, 6 do a[4*j+1], a[4*j+2], a[4*j+3], a[4*j+4] = "
        + "'set', 'u1', ARGV[i+j], 1 end redis.call('bitfield', KEYS[1], unpack(a)) end return 1";

    private static readonly ClusterShape Defaults = RedisCluster.Shape with { Settings = [] };

    [Fact]
    public Task A_Bloom_filter_of_64_MiB_costs_what_it_touches_and_is_copied_and_restored() =>
        ProcessCluster.RunAsync(output, WithHeap(2048) with { Settings = ["--Limits:RequestTimeoutMillis=20000"] }, async cluster =>
    {
        (var random, HashSet<int> bits) = (new Random(1), [(8 * BitmapBytes) - 1]);
        using var client = new RawClient(cluster.Nodes[1].ClientPort());
        client.Ask($"bitfield filter set u1 {bits.First()} 1").ShouldBe("*1 :0");
        AddItems();
        (long allocated, long began) = (AllocatedBy(cluster), Stopwatch.GetTimestamp());
        for (int round = 0; round < 30; round++)
            AddItems();
        allocated = (AllocatedBy(cluster) - allocated) / 30;
        output.WriteLine($"40 items and four reads take {Stopwatch.GetElapsedTime(began).TotalMilliseconds / 30:0} ms, and allocate {allocated} B");
        allocated.ShouldBeLessThan(BitmapBytes / 4);

        client.Pipeline("multi", "expire filter 9000", "setbit filter 0 1", "incr other", "exec")[^1].ShouldBe("*3 :1 :0 :1");
        client.Pipeline("rename filter moved", "bitop or filter moved other", "del moved").ShouldBe(["+OK", $":{BitmapBytes}", ":1"]);
        string count = client.Ask("bitcount filter");
        count.ShouldBe($":{bits.Union([0, 2, 3, 7]).Count()}");
        await cluster.ExpectAsync(0, "backup", "create", "--to", "backups");
        await cluster.ExpectAsync(0, "export", "all.jsonl");
        foreach (string[] restore in new[] { new[] { "restore", "backups" }, ["import", "all.jsonl"] })
        {
            client.Ask("del filter").ShouldBe(":1");
            await cluster.ExpectAsync(0, restore);
            client.Ask("bitcount filter").ShouldBe(count);
        }

        await cluster.Nodes[0].KillAsync();
        client.Pipeline($"getbit filter {bits.Last()}", "setbit filter 0 0").ShouldBe([":1", ":1"]);

        void AddItems()
        {
            int[] some = [.. Enumerable.Range(0, 7 * 40).Select(_ => random.Next(8, 8 * BitmapBytes))];
            bits.UnionWith(some);
            client.Ask(Resp(["eval", AddToFilter, "1", "filter", .. some.Select(bit => $"{bit}")])).ShouldBe(":1");
            client.Ask($"getbit filter {some[0]}").ShouldBe(":1");
            client.Ask($"bitfield_ro filter get u1 {some[1]}").ShouldBe("*1 :1");
            client.Ask($"getrange filter {some[2] / 8} {some[2] / 8}").ShouldNotBe("$\0");
            client.Ask("strlen filter").ShouldBe($":{BitmapBytes}");
        }
    });

    [Fact]
    public Task A_sorted_set_of_10_million_members_loads_and_takes_a_ZADD_as_fast_as_a_small_one() =>
        ProcessCluster.RunAsync(output, Defaults with { Nodes = 1, Settings = ["--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1"] }, cluster =>
    {
        var random = new Random(1);
        using var client = new RawClient(cluster.Nodes[0].ClientPort());
        (string Key, int Members)[] sets = [("small", 100_000), ("large", 10_000_000)];
        long began = Stopwatch.GetTimestamp();
        foreach ((string key, int members) in sets)
        {
            foreach (int[] some in Enumerable.Range(0, members).Chunk(5000))
                client.Ask(Resp(["zadd", key, .. some.SelectMany(one => new[] { $"{one}", $"player:{one:D8}" })])).ShouldBe(":5000");
            client.Ask($"zcard {key}").ShouldBe($":{members}");
        }

        output.WriteLine($"loaded in {Stopwatch.GetElapsedTime(began).TotalSeconds:0} s");

        // The sets take turns, so that both meet the same machine.
        List<double>[] millis = [[], []];
        for (int round = 0; round < 6000; round++)
        {
            (string key, int members) = sets[round % 2];
            began = Stopwatch.GetTimestamp();
            client.Ask($"zadd {key} {random.Next(members)}.5 player:{random.Next(members):D8}").ShouldBe(":0");
            millis[round % 2].Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }

        double[] medians = [.. millis.Select(all => all.Order().ElementAt(all.Count / 2))];
        output.WriteLine($"ZADD: medians {medians[0]:0.000} and {medians[1]:0.000} ms, means {millis[0].Average():0.000} and {millis[1].Average():0.000}");
        medians[1].ShouldBeLessThan(1.5 * medians[0]);
        return Task.CompletedTask;
    });

    [Theory]
    [InlineData("counters")]
    [InlineData("strong:counters")]
    public Task Each_of_20000_increments_of_one_key_has_an_id_and_counts_once(string bucket) =>
        ProcessCluster.RunAsync(output, Defaults, async cluster =>
    {
        const int Increments = 20_000;
        using var client = new AkkaKvClient(new() { Endpoints = [.. cluster.Nodes.Select(node => node.Url)] }, TimeProvider.System, new Random(1));
        EntryKey key = EntryKey.FromText(bucket, "visits");
        string[] ids = [.. Enumerable.Range(0, Increments).Select(_ => Guid.NewGuid().ToString())];
        await SendAsync(ids[..10_000]);
        long began = Stopwatch.GetTimestamp();
        await SendAsync(ids[10_000..]);
        output.WriteLine($"{10_000 / Stopwatch.GetElapsedTime(began).TotalSeconds:0} increments a second in {bucket}");
        await SendAsync(ids[10_000..11_000]);

        EntrySnapshot read = (await client.GetAsync(key, bucket == "counters" ? new(R: 3) : null)).Value;
        JsonNode.Parse(read.Siblings.Single().Value.Span)!["$counter"]!.GetValue<int>().ShouldBe(Increments);

        Task SendAsync(string[] some) => Parallel.ForEachAsync(some, new ParallelOptions { MaxDegreeOfParallelism = 32 },
            async (id, stop) => (await client.UpdateAsync(key, new Update { Id = id }.Increment(""), cancellationToken: stop)).Error.ShouldBeNull());
    });

    [Fact]
    public Task Just_above_each_limit_a_node_of_512_MiB_refuses_within_a_second_and_keeps_serving() =>
        ProcessCluster.RunAsync(output, WithHeap(512), async cluster =>
    {
        const int ValueBytes = 8 << 20;
        using RawClient client = new(cluster.Nodes[0].ClientPort()), subscriber = new(cluster.Nodes[0].ClientPort());
        string[] numbers = [.. Enumerable.Range(0, (1 << 18) + 1).Select(number => $"{number}")];
        (string Command, string Limit)[] requests =
        [
            (Resp("set", new string('k', (16 << 10) + 1), "v"), "16384"),
            (Resp("set", "k", new string('v', ValueBytes + 1)), $"{ValueBytes}"),
            (Resp("set", "k", new string('v', ValueBytes + (7 << 20))), $"{ValueBytes}"),
            ($"setbit k {8 * ValueBytes} 1", $"{ValueBytes}"),
            ($"bitfield k set u8 {(8 * ValueBytes) - 7} 1", $"{ValueBytes}"),
            ($"setrange k {ValueBytes} v", $"{ValueBytes}"),
            (Resp(["sadd", "k", .. numbers]), "262144"),
            (Resp(["sadd", "k", .. numbers[..12].Select(number => number.PadLeft(1_200_000, '\xff'))]), $"{2 * ValueBytes}"),
            (Resp("keys", new string('*', (33 << 10) + 1)), "33792"),
            (Resp("publish", new string('c', 2049), "m"), "2048"),
            ($"xgroup create k {new string('g', 513)} 0 mkstream", "512"),
            (Resp("eval", "return 1".PadRight((1 << 20) + 1), "0"), "1048576"),
        ];
        client.Pipeline("sadd warm a", "set k v", "del k");
        foreach ((string command, string limit) in requests)
            Refuse(() => client.Ask(command), limit);

        // Just below the limits of one write, it runs. A slow machine may miss the timeout of its reply.
        string added = client.Ask(Resp(["sadd", "dense", .. numbers[..^3].Select(number => number.PadLeft(24, '0'))]));
        output.WriteLine(added);
        added.ShouldMatch("^(:|-INDETERMINATE)");
        await Wait.UntilAsync("the set is there", () => Task.FromResult(client.Ask("scard dense") == $":{numbers.Length - 3}"));

        // 32 MiB hold 76,608 patterns of this length.
        string[] patterns = [.. Enumerable.Range(0, 76_609).Select(number => $"tenant:{number:D22}:events:*")];
        foreach (string[] some in patterns[..^1].Chunk(2000))
            subscriber.Pipeline([.. some.Select(pattern => $"psubscribe {pattern}")]).ShouldAllBe(reply => reply[0] == '*');
        Refuse(() => subscriber.Ask($"psubscribe {patterns[^1]}"), "33554432");

        void Refuse(Func<string> ask, string limit)
        {
            long began = Stopwatch.GetTimestamp();
            (string reply, TimeSpan time) = (ask(), Stopwatch.GetElapsedTime(began));
            output.WriteLine($"{time.TotalMilliseconds:0} ms: {reply}");
            reply.ShouldMatch($"^-ERR .*{limit}");
            reply.ShouldNotContain("retry");
            time.ShouldBeLessThan(TimeSpan.FromSeconds(1), reply);
            client.Pipeline("exists k", "incr served")[0].ShouldBe(":0");
        }
    });

    private static ClusterShape WithHeap(long mebibytes) =>
        Defaults with { Wrapper = (_, _) => ["env", $"DOTNET_GCHeapHardLimit=0x{mebibytes << 20:x}"] };

    private static long AllocatedBy(ProcessCluster cluster) => cluster.Nodes.Sum(node => LargeStringTests.AllocatedBytesOf(node.ClientPort()));
}
