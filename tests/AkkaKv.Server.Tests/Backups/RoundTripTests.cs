using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Client;
using AkkaKv.Core.Versions;
using AkkaKv.Grpc.V1;
using AkkaKv.Server.Tests.Routes;
using Grpc.Net.Client;
using PutRequest = AkkaKv.Api.PutRequest;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>After random writes of all kinds, every protocol reads the same from a restored or imported copy.</summary>
public sealed class RoundTripTests(ITestOutputHelper output)
{
    private const int Keys = 40;

    private static readonly string[] Buckets = ["db0", "strong:b"];
    private static readonly string?[] Types = [null, "text/plain", "application/octet-stream", "application/json", "image/x-test"];
    private static readonly DateTimeOffset Past = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly string[] Commands =
    [
        "SET @ #", "SET @ v# EX 9000", "APPEND @ x#", "INCRBY @ #", "INCRBYFLOAT @ 0.#", "DEL @", "HSET @ f# v $set #", "HINCRBY @ n #",
        "HDEL @ f#", "SADD @ a# b", "SREM @ b", "RPUSH @ a b# c", "LPUSH @ #", "LPOP @", "ZADD @ #.5 m# -inf low", "PEXPIRE @ 900000#",
    ];

    private static readonly string[] Reads =
        ["TYPE @", "PEXPIRETIME @", "GET @", "HGETALL @", "SMEMBERS @", "LRANGE @ 0 -1", "ZRANGE @ 0 -1 WITHSCORES"];

    private static readonly string[] Updates =
    [
        "{'op':'increment','path':'/n','by':#}", "{'op':'include','path':'/n','values':['m#']}", "{'op':'enable','path':'/on'}",
        "{'op':'push','path':'/list','values':[#,{'a':[]},null]}", "{'op':'set','path':'/$set','value':{'é':1.50,'empty':{}}}",
        "{'op':'set','path':'/brief','value':#},{'op':'expire','path':'/brief','ttl':'9h'}", "{'op':'unset','path':'/n'}",
        "{'op':'increment','path':'','by':-#}", "{'op':'include','path':'/s','values':['x']},{'op':'exclude','path':'/s','values':['x']}",
    ];

    [Fact]
    public Task A_copy_reads_like_its_original() => CheckAsync(seed: 1, nodes: 1);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_copy_on_three_nodes_reads_like_its_original()
    {
        // This seed has three siblings of one millisecond.
        await CheckAsync(seed: 1652368372, nodes: 3);
        for (int run = 0; run < 3; run++)
            await CheckAsync(Random.Shared.Next(), nodes: 3);
    }

    private async Task CheckAsync(int seed, int nodes)
    {
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        using var files = new ScratchDirectory();
        await using LocalCluster original = await LocalCluster.StartAsync(nodes);
        await WriteAsync(original, random, 8 * Keys);
        await original.RedisAsync("SET k0 ordered");
        (await original.Node.GetAsync(EntryKey.FromText("db0", "k0"))).Value.Siblings[0].Tag.ShouldStartWith($"{OrderBallot.Writer:x16}");
        List<string> before = await ReadAsync(original);
        await original.RunAsync("backup", "create", "--to", files.File("backups"));
        await original.RunAsync("export", files.File("all"));
        string[] lines = (await File.ReadAllLinesAsync(files.File("all")))[1..^1];
        lines.Select(line => JsonElement.Parse(line).GetProperty("bucket").GetString()).ShouldNotContain(StrongNames.Prefix, "terms");

        foreach ((string command, string source) in new[] { ("restore", "backups"), ("import", "all") })
        {
            await using LocalCluster copy = await LocalCluster.StartAsync(nodes);
            (await copy.RunAsync(command, files.File(source))).ShouldContain($"ed {lines.Length} keys; 0 failed");
            Compare(await ReadAsync(copy), command);
        }

        await WriteAsync(original, random, 4 * Keys);
        await original.RunAsync("restore", files.File("backups"), "--delete-others");
        Compare(await ReadAsync(original), "restore over later writes");

        void Compare(List<string> after, string step) => string.Join('\n', before.Zip(after).Where(pair => pair.First != pair.Second)
            .Take(6).Select(pair => $"- {pair.First}\n+ {pair.Second}")).ShouldBeEmpty($"seed {seed}, {step}");
    }

    // A write that does not fit the key's type is refused, which does no harm here.
    private static async Task WriteAsync(LocalCluster cluster, Random random, int count)
    {
        for (int write = 0; write < count; write++)
        {
            string name = NameOf(random.Next(Keys));
            var key = EntryKey.FromText(Pick(Buckets), name);
            IKeyValueStore node = Pick<IKeyValueStore>([.. cluster.Nodes]);
            switch (random.Next(12))
            {
                case < 4: await cluster.RedisAsync(Fill(Pick(Commands))); break;
                case < 5: await cluster.MemcachedAsync(Fill("set @ # 900# 2"), Fill("1#"), Fill("incr @ #")); break;
                case < 8: await node.PutAsync(key, new PutRequest(Encoding.UTF8.GetBytes(Fill($"[{Pick(Updates)}]")), ContentTypes.Update)); break;
                case < 11: (await node.PutAsync(key, Plain())).Error.ShouldBeNull(); break;
                default: (await node.DeleteAsync(key)).Error.ShouldBeNull(); break;
            }

            string Fill(string form) => form.Replace('\'', '"').Replace('#', (char)('1' + random.Next(3))).Replace("@", name, StringComparison.Ordinal);
        }

        T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];

        // Some siblings have the same time.
        PutRequest Plain() => new(random.GetItems<byte>([0, (byte)'a', (byte)'7', 0xff], random.Next(5)), Pick(Types))
        {
            ExpiresAt = random.Next(3) == 0 ? Past.AddYears(100).AddMilliseconds(random.Next()) : null,
            WrittenAt = random.Next(3) == 0 ? null : Past,
        };
    }

    private static string NameOf(int number) => number % 4 == 3 ? $"{{tag}}{number}" : $"k{number}";

    // Without tags and contexts, which are new by design.
    private static async Task<List<string>> ReadAsync(LocalCluster cluster)
    {
        using var http = AkkaKvClient.Connect(new Uri(cluster.Url));
        using var channel = GrpcChannel.ForAddress(cluster.Url);
        var grpc = new KeyValue.KeyValueClient(channel);
        List<string> reads = [await cluster.RedisAsync("DBSIZE")];
        foreach (string name in Enumerable.Range(0, Keys).Select(NameOf))
        {
            foreach (string bucket in Buckets)
            {
                foreach (IKeyValueStore store in new IKeyValueStore[] { cluster.Node, http })
                {
                    Add((await store.GetAsync(EntryKey.FromText(bucket, name))).Value.Siblings.OrderBy(one => one.WrittenAt).Select(one =>
                        $"{Encoding.Latin1.GetString(one.Value.Span)} {one.ContentType} {one.WrittenAt:O} {one.ExpiresAt:O}"));
                }

                Add((await grpc.GetAsync(new() { Key = RoutesServer.KeyOf(bucket, name) })).Siblings.OrderBy(one => one.WrittenAt)
                    .Select(one => $"{one.Value.ToBase64()} {one.ContentType} {one.WrittenAt} {one.ExpiresAt}"));

                void Add(IEnumerable<string> siblings) => reads.Add($"{bucket}/{name}: {string.Join(" | ", siblings)}");
            }

            string redis = await cluster.RedisAsync([.. Reads.Select(read => read.Replace("@", name, StringComparison.Ordinal))]);
            redis.ShouldNotContain("unknown command");
            reads.AddRange($"{name}: {redis}", await cluster.MemcachedAsync($"get {name}"));
        }

        return reads;
    }
}
