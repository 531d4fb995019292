using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Each command that goes through a collection in pieces agrees with redis-server: alone, in MULTI and in a script.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed partial class LongWalksAsInRedisTests(ITestOutputHelper output, DefaultSizeCluster nodes) : IClassFixture<DefaultSizeCluster>
{
    private const string Tool = "redis-server --version | grep v=7.0";
    private const int Members = 9000;

    // Its first command makes the script use pieces for the one under test, also where that is short or malformed.
    private const string Script = "eval \"redis.call('lpos','long','none') return {redis.pcall(unpack(ARGV))}\" 0";

    private RawClient _redis = null!;
    private RawClient _ours = null!;

    [ToolFact(Tool)]
    public Task Lists() => RunAsync(() =>
    {
        Action fill = () => Fill("rpush k", at => at % 3 == 0 ? "x" : $"e{at}");
        Compare(fill, "lrange k 0 -1", [
            "lpos k e8999", "lpos k e1 rank -1", "lpos k none", "lpos k x count 0", "lpos k x rank 2900 count 7", "lpos k x rank -2990",
            "lpos k x rank -2 count 0 maxlen 8500", "lpos k e8999 maxlen 8999", "lpos k x rank 0", "lpos other x count 1", "lpos text x",
            "lrange k 3 -4", "lrem k 0 none", "lrem k x x", "lrem other 0 x", "linsert k beside x y", "linsert k after none y",
            "linsert other after x y", "linsert k before e8998 y", "linsert k after e8999 y", "lrem k -1 e1", "lpop other 5000",
        ]);
        CompareEach(fill, "lrange k 0 -1", ["lrem k 0 x", "lrem k -2900 x", "lpop k 5000", "rpop k 10000"]);
        CompareEach(() => Fill("rpush k", _ => "x"), "exists k", ["lrem k 0 x"]);
    });

    [ToolFact(Tool)]
    public Task Hashes_and_sets() => RunAsync(() =>
    {
        Compare(() => Fill("hset k", at => $"f{at} v{at}"), "hlen k", ["hgetall k", "hkeys k", "hvals k", "hgetall text"], isOrdered: false);
        Action fill = () => Fill("sadd k", at => $"m{at}");
        Compare(fill, "scard k", ["smembers k", "sunion k", "sinter k k", "sintercard 1 k limit 8500", "sunion text"], isOrdered: false);
        CompareEach(fill, "exists k", ["spop k 9001"], isOrdered: false);
    });

    [ToolFact(Tool)]
    public Task Sorted_sets_and_places() => RunAsync(() =>
    {
        Action fill = () => Fill("zadd k", at => $"{at * 7919 % Members} m{at}");
        Compare(fill, "zcard k", [
            "zrange k 0 -1 withscores", "zrevrange k 2 -3", "zrangebyscore k 5 +inf limit 3 8500", "zrange k +inf 7 byscore rev withscores",
            "zrange k 5 1", "zrange k a b", "zunion 1 k weights 2 withscores",
        ]);
        CompareEach(fill, "zrange k 0 -1", ["zpopmax k 5000", "zremrangebyscore k 10 6000"]);
        Compare(() => Fill("geoadd k", at => $"10.{at * 7919 % Members:D5} 50.{at:D5} p{at}"), "zrange t 0 -1 withscores", [
            "geosearch k frommember p17 byradius 50 km desc count 20 withdist", "geosearch k fromlonlat 10.1 50.1 bybox 40 40 km count 3",
            "georadius k 10.1 50.1 9 km asc count 50 withhash", "georadiusbymember_ro k none 9 km", "geosearch k frommember p1 byradius 1 x",
            "geosearchstore t k frommember p17 byradius 7 km", "georadius k 10.1 50.1 50 km count 10 store t",
            "geosearchstore t other frommember p17 byradius 7 km", "georadius k 10.1 50.1 50 km store k",
        ]);
    });

    [ToolFact(Tool)]
    public Task Streams() => RunAsync(() =>
    {
        Compare(FillStream, "xpending k g", [
            "xrange k - +", "xrevrange k 8990 - count 8500", "xrange k - + count 0", "xpending k g idle 100000000 - + 3",
            "xpending k g idle 100000000 - + 10 c", "xpending k g - + 8600", "xpending k none - + 1", "xgroup delconsumer k none c",
        ]);
        CompareEach(FillStream, "xpending k g", ["xgroup delconsumer k g c"]);
    });

    [ToolFact(Tool)]
    public Task Large_counts_of_pops_and_samples() => RunAsync(() =>
    {
        Action list = () => Fill("rpush k", at => $"e{at}"), sorted = () => Fill("zadd k", at => $"{at * 7919 % Members} m{at}");
        Compare(list, "llen k", ["lmpop 1 other left count 5000", "lmpop 1 k up count 5000", "zmpop 1 k min count 5000", "srandmember k 9000"]);
        CompareEach(list, "lrange k 0 -1", ["lmpop 1 k left count 5000", "lmpop 2 other k right count 10000"]);
        CompareEach(sorted, "zrange k 0 -1", ["zmpop 2 k other max count 5000"]);
        Compare(sorted, "zcard k", ["zrandmember k 9000 withscores", "zrandmember k 9000 x", "zrandmember other -9000"], isOrdered: false);
        Compare(() => Fill("hset k", at => $"f{at} v{at}"), "hlen k", ["hrandfield k 10000 withvalues"], isOrdered: false);
        _ours.Ask("hrandfield k 8500").Split(' ').Skip(1).Distinct(StringComparer.Ordinal).Count().ShouldBe(8500);
        Compare(() => Step("sadd k only"), "scard k", ["srandmember k -9000", "srandmember k 3"]);
    });

    [ToolFact(Tool)]
    public Task Large_counts_of_streams() => RunAsync(() =>
    {
        Compare(FillStream, "xpending k g", [
            "xinfo stream k full count 0", "xinfo stream k full count 3000", "xinfo stream k full count 2", "xinfo stream other full count 0",
            "xautoclaim k g d 100000000 0 count 885", "xautoclaim k none d 0 0 count 5000", "xautoclaim k g d 0 x count 5000",
        ]);
        Step("xdel k 7-1 4000-1");
        Array.ForEach(FormsOf("xautoclaim k g e 0 (3-1 count 4200"), form => Step([.. form, "xpending k g"]));
    });

    [ToolFact(Tool)]
    public Task Redis_restores_the_dump_of_a_long_collection() => RunAsync(() =>
    {
        (Action Fill, string Read)[] values =
        [
            (() => Fill("rpush k", at => $"e{at}"), "lrange k 0 -1"), (() => Fill("zadd k", at => $"{at % 7} m{at}"), "zrange k 0 -1 withscores"),
            (() => Fill("hset k", at => $"f{at} v{at}"), "hgetall k"), (FillStream, "xinfo stream k full count 0"),
        ];
        foreach ((Action fill, string read) in values)
        {
            Refill(fill);
            string dump = _ours.Ask("dump k");
            _ours.Pipeline("multi", "dump k", "exec")[^1].ShouldBe($"*1 {dump}");
            _redis.Ask(RawClient.Resp("restore", "k", "0", dump[1..], "replace")).ShouldBe("+OK");
            Step(isOrdered: read != "hgetall k", [read]);
        }

        Step($"{Script} dump other");
    });

    // Idle times, times of day, and the size of an index that only Redis has.
    [GeneratedRegex(@"(?<=\$c |\$radix-tree-\w+ ):\d+|:\d{13}", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex OwnNumber { get; }

    private static string[][] FormsOf(string command) => [[command], ["multi", "incr steps", command, "type k", "exec"], [$"{Script} {command}"]];

    private static string Comparable(string reply, bool isOrdered) =>
        isOrdered ? OwnNumber.Replace(reply, "own") : string.Join(' ', reply.Split(' ').Order(StringComparer.Ordinal));

    private Task RunAsync(Action test) => nodes.Cluster.RunAsync(output, async cluster =>
    {
        int port = FreePorts.Take(1)[0];
        await using var server = ChildProcess.Start(["redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--databases", "17"], cluster.Work.Path);
        await server.WaitForTextAsync("Ready to accept");
        using RawClient redis = new(port), ours = new(cluster.Nodes[1].ClientPort());
        (_redis, _ours) = (redis, ours);
        foreach ((int database, int resp) in new[] { (0, 2), (16, 3) })
        {
            Array.ForEach([redis, ours], client => client.Pipeline($"hello {resp}", $"select {database}", "del long steps t", "set text v"));
            Fill("rpush long", _ => "e");
            test();
        }
    });

    /// <param name="content">Reads the result of a command.</param>
    private void Compare(Action fill, string content, string[] commands, bool isOrdered = true)
    {
        Refill(fill);
        foreach (string command in commands)
        {
            Array.ForEach(FormsOf(command), form => Step(isOrdered, form));
            Step(content);
        }
    }

    // For commands that leave a short collection.
    private void CompareEach(Action fill, string content, string[] commands, bool isOrdered = true)
    {
        foreach (string[] form in commands.SelectMany(FormsOf))
        {
            Refill(fill);
            Step(isOrdered, form);
            Step(content, "get steps");
        }
    }

    private void Refill(Action fill)
    {
        Array.ForEach([_redis, _ours], client => client.Ask("del k").ShouldStartWith(":"));
        fill();
    }

    private void Fill(string command, Func<int, string> arguments)
    {
        foreach (int[] some in Enumerable.Range(0, Members).Chunk(1000))
            Step($"{command} {string.Join(' ', some.Select(arguments))}");
    }

    private void FillStream()
    {
        foreach (int[] some in Enumerable.Range(1, Members).Chunk(1000))
            Step(["multi", .. some.Select(at => $"xadd k {at}-1 f v{at}"), "exec"]);
        Step("xgroup create k g 0", "xreadgroup group g c streams k >", "xclaim k g c 0 5-1 600-1 8800-1 8900-1 time 1000 justid");
    }

    private void Step(params string[] commands) => Step(isOrdered: true, commands);

    private void Step(bool isOrdered, string[] commands)
    {
        string found = Comparable(string.Join(' ', _ours.Pipeline(commands)), isOrdered);
        string expected = Comparable(string.Join(' ', _redis.Pipeline(commands)), isOrdered);
        int from = Math.Max(0, found.AsSpan().CommonPrefixLength(expected) - 40);
        (found == expected).ShouldBeTrue($"{Short(string.Join("; ", commands), 0)}: {Short(found, from)} instead of {Short(expected, from)}");

        static string Short(string text, int start) => text[start..Math.Min(start + 200, text.Length)];
    }
}
