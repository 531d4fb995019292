using System.Globalization;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Compares with redis-server at sizes on both sides of each threshold. AKKAKV_SEED repeats a run.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class SizesAsInRedisTests(ITestOutputHelper output, DefaultSizeCluster nodes) : IClassFixture<DefaultSizeCluster>
{
    private const string Tool = "redis-server --version | grep v=7.0";

    // A mask, a scan, an unread removal, a piece, a rendered value, a fold, a range that is removed in pieces, and a long walk.
    private static readonly int[] Counts = [64, 128, 256, 512, 1024, 2048, 4096, 8192];

    // The length of a name (twice), a script's copy, a page, a reference, a fill in one step, a read at the primary, a piece, a small set,
    // and a streamed reply, which is also the longest name.
    private static readonly int[] Bytes = [128, 16 << 10, 1 << 10, 4 << 10, 8 << 10, 32 << 10, 64 << 10, 128 << 10, 256 << 10, 1 << 20];

    // A whole hint, the bytes of a range that is removed in pieces, and the largest value.
    private static readonly int[] LargeBytes = [3 << 20, 4 << 20, 16 << 20];

    private static readonly string[] Types = ["zset", "set", "list", "hash", "stream"];
    private static readonly string[] Keys = ["{t}a", "{t}b", "c"];
    private static readonly string[] OfAnyType = ["rename A B", "rename A C", "renamenx A B", "copy A C", "copy A B replace", "move A 1"];

    // N is near the count or the length of A.
    private static readonly Dictionary<string, string[]> Forms = new()
    {
        ["zset"] =
        [
            "zremrangebyrank A 1 N", "zremrangebyscore A 1 N", "zunionstore C 2 A B weights 2 3", "zunionstore A 1 A weights 2",
            "zinterstore A 2 A B aggregate max", "zdiffstore B 2 A B", "zrangestore C A 1 N", "zrangestore A A N 0 byscore rev limit 1 N",
            "zunion 2 A B withscores", "zintercard 2 A B", "zunionstore C 2 A B weights x 1",
        ],
        ["set"] = ["sunionstore C A B", "sinterstore A A B", "sdiffstore B A B", "sintercard 2 A B limit N", "zunionstore C 2 A B", "sort A alpha store C"],
        ["list"] = ["ltrim A N -1", "lpop A N", "sort A alpha desc store A", "lrange A 0 N", "sunionstore C A B", "lrem A 0 x", "lpos A x"],
        ["hash"] = ["hincrby A n 1"],
        ["stream"] = ["xtrim A minid N", "xadd A maxlen 3 99999-1 f v", "xrange A - +"],
        ["string"] = ["append A tail", "setrange A N patch", "setbit A N 1", "bitfield A incrby u8 N 3", "expireat A 4000000000", "get A"],
    };

    private Random _random = null!;
    private RawClient _redis = null!;
    private RawClient _ours = null!;

    [ToolFact(Tool)]
    public Task Each_step_agrees_with_Redis_or_is_refused_without_a_change() => RunAsync(database: 0);

    [ToolFact(Tool)]
    public Task So_does_each_step_in_a_strong_database() => RunAsync(database: 16);

    private static string Short(string text) => text[..Math.Min(200, text.Length)].ReplaceLineEndings(" ");

    private static string ContentOf(RawClient client, string key) => client.Ask($"expiretime {key}") + client.Ask($"type {key}") switch
    {
        "+zset" => client.Ask($"zrange {key} 0 -1 withscores"),
        "+set" => string.Join(' ', client.Ask($"smembers {key}").Split(' ').Order(StringComparer.Ordinal)),
        "+hash" => string.Join(' ', client.Ask($"hgetall {key}").Split(' ').Skip(1).Chunk(2).Select(pair => pair[0] + pair[1]).Order(StringComparer.Ordinal)),
        "+list" => client.Ask($"lrange {key} 0 -1"),
        "+stream" => client.Ask($"xrange {key} - +"),
        _ => client.Ask($"get {key}"),
    };

    private Task RunAsync(int database) => nodes.Cluster.RunAsync(output, async cluster =>
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("AKKAKV_SEED"), CultureInfo.InvariantCulture, out int given) ? given : Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        int port = FreePorts.Take(1)[0];
        await using var server = ChildProcess.Start(["redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--databases", "17"], cluster.Work.Path);
        await server.WaitForTextAsync("Ready to accept");
        using RawClient redis = new(port), ours = new(cluster.Nodes[seed % 3].ClientPort());
        (_random, _redis, _ours) = (new Random(seed), redis, ours);
        foreach (int side in new[] { -1, 1 })
        {
            foreach (int count in Counts)
                Round(database, _random.GetItems(Types, 1)[0], count + side, bytes: 6);
            foreach (int bytes in Bytes.Concat(LargeBytes))
                Round(database, "string", count: 1, bytes + side);

            // Metadata counts for the size of a collection, so these are a tenth away.
            foreach (int bytes in Bytes.Concat(LargeBytes[..2]))
                Round(database, _random.GetItems(Types, 1)[0], count: 8, (bytes / 8) + (side * bytes / 80));
            foreach (int bytes in Bytes)
                Round(database, _random.GetItems(Types, 1)[0], count: 2, bytes + side);
        }

        foreach (string type in Types)
        {
            foreach (string form in Forms[type].Append(_random.GetItems(OfAnyType, 1)[0]))
                Round(database, type, count: form.Contains('N', StringComparison.Ordinal) ? 4200 : 700, bytes: form.Contains('N', StringComparison.Ordinal) ? 6 : 400, form);
        }
    });

    private void Round(int database, string type, int count, int bytes, string? form = null)
    {
        output.WriteLine($"{type} of {count} x {bytes}");
        string[] clear = ["select 1", $"del {Keys[0]}", $"select {database}", $"del {string.Join(' ', Keys)} steps"];
        _redis.Pipeline(clear);
        _ours.Pipeline(clear).ShouldAllBe(reply => reply[0] != '-');
        char letter = _random.Next(4) == 0 ? '\xff' : 'x';
        Fill(Keys[0], type, 0, count, bytes, letter);
        if (type is "set" or "zset")
            Fill(Keys[1], type, count / 2, Math.Min(count, 700), bytes, letter);
        foreach (string drawn in form is null ? [.. _random.GetItems(Forms[type], 2), .. _random.GetItems(OfAnyType, 1)] : new[] { form })
        {
            int near = Math.Max(1, (type == "string" ? bytes : count) - _random.Next(4));
            Step(Wrapped(string.Concat(drawn.Select(one => one is >= 'A' and <= 'C' ? Keys[one - 'A'] : one == 'N' ? $"{near}" : $"{one}"))));
        }

        Array.ForEach([.. Keys, "steps"], RequireSame);
        Step("select 1");
        RequireSame(Keys[0]);
    }

    private void Fill(string key, string type, int first, int count, int bytes, char letter)
    {
        foreach (int[] some in Enumerable.Range(first, count).Chunk(Math.Clamp((1 << 20) / bytes, 1, 1000)))
        {
            Step(type switch
            {
                "zset" => [RawClient.Resp(["zadd", key, .. some.SelectMany(at => new[] { $"{at * 7919 % count}", TextOf(at) })])],
                "hash" => [RawClient.Resp(["hset", key, .. some.SelectMany(at => new[] { $"f{at}", TextOf(at) })])],
                "stream" => ["multi", .. some.Select(at => RawClient.Resp("xadd", key, $"{at}-1", "f", TextOf(at))), "exec"],
                _ => [RawClient.Resp([type switch { "set" => "sadd", "list" => "rpush", _ => "set" }, key, .. some.Select(TextOf)])],
            });
        }

        string TextOf(int at) => $"{at:D5}".PadRight(bytes, letter);
    }

    // A refusal must undo the count too.
    private string[] Wrapped(string command) => _random.Next(3) switch
    {
        0 => [command],
        1 => ["multi", "incr steps", command, $"type {Keys[2]}", $"pexpireat {Keys[2]} 4000000000000", "exec"],
        _ => [$"eval \"redis.call('incr','steps') return {{redis.pcall(unpack(ARGV)),redis.call('exists',KEYS[1])}}\" 1 {Keys[0]} {command}"],
    };

    private void Step(params string[] commands)
    {
        string reply = _ours.Pipeline(commands)[^1], shown = Short(string.Join("; ", commands.Take(3).Select(Short)));
        if (commands[0][0] != '*')
            output.WriteLine($"  {shown}");
        if (reply[0] == '-' && (reply.Contains("Limits:ValueBytesMax", StringComparison.Ordinal) || reply.Contains("at most 16777216 bytes", StringComparison.Ordinal)))
            return;
        string expected = _redis.Pipeline(commands)[^1];
        (reply == expected).ShouldBeTrue($"{shown}: {Short(reply)} instead of {Short(expected)}");
    }

    private void RequireSame(string key)
    {
        (string found, string expected) = (ContentOf(_ours, key), ContentOf(_redis, key));
        (found == expected).ShouldBeTrue($"{key}: {Short(found)} instead of {Short(expected)}");
    }
}
