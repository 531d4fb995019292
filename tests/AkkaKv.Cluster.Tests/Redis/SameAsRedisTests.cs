using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Random pipelines get the same replies as from redis-server, errors included.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class SameAsRedisTests(ITestOutputHelper output, SharedCluster shared)
{
    // Each capital letter is drawn from its choices.
    private static readonly string[] Forms = """
        get K, set K V, set K V O, set K V O O, setnx K V, getset K V, getdel K, getex K, getex K O, mget K, mget K K K, mset K V K V,
        mset K V K, msetnx K V K V, append K V, strlen K, getrange K N N, substr K N N, setrange K N V, incr K, decr K, incrby K V,
        decrby K N, setbit K N B, getbit K N, bitcount K, bitcount K N N U, bitpos K B, bitpos K B N, bitpos K B N N U, lcs K K L,
        del K, unlink K K, exists K K, touch K, type K, expiretime K, pexpiretime K, expireat K T C, pexpireat K T C C, expire K -1,
        persist K, rename K K, renamenx K K, copy K K, copy K K replace, copy K K db B, select B, hset K F V, hset K F V F,
        hmset K F V F V, hget K F, hmget K F F, hgetall K, hdel K F F, hlen K, hexists K F, hkeys K, hvals K, hincrby K F N,
        hsetnx K F V, rpush K V V, lpush K V V, lrange K N N, llen K, lpop K, rpop K N, lpop K N, lindex K N, get, ping, echo V, exec,
        discard, setex t 1000 V;persist t, psetex t 0 V, incrbyfloat f D, multi;incr a;rpush a V;mget a;exec, multi;get;exec,
        multi;del b;discard, watch b;set K V;multi;append b V;exec, watch c;multi;exec, multi;mset S V S V;incr S;mget S S;exec,
        watch S S;append S V;multi;del S S;rpush S V;exists S S;exec, watch S;select B;multi;append S V;exec
        """.Split(',', StringSplitOptions.TrimEntries);

    // Mostly on keys of the right type: H, I, M and Z. Members with one score are for the ranges of names.
    private static readonly string[] CollectionForms = """
        hset H F V F V, hstrlen H F, hincrby H F N, hincrbyfloat H fl D, hgetall H, hdel H F, hscan H 0 match G, hrandfield H 9,
        rpush I F V F, rpush I F F, lpushx I V, rpushx I F, lrange I 0 -1, lset I N V, linsert I W F V, lrem I N F, ltrim I N N, lpos I F,
        lpos I F rank N count N maxlen N, lmove I I Y Y, rpoplpush I I, lmpop 2 I I Y, lmpop 1 I Y count N, rpush i1 V;blpop I i1 1,
        rpush i2 V;brpop i2 I 0, lpush i1 F;blmove i1 I Y Y 0, lpush i1 F;blmpop 0 2 I i1 left, blpop I -1, multi;blpop none 0;exec,
        sadd M F V, sadd M F F V, srem M F V, scard M, smembers M, sismember M F, smismember M F V, smove M M F, sscan M 0 match G,
        sinter M M, sunion M M M, sdiff M M, sinterstore M M M, sunionstore M M M, sdiffstore M M M, sintercard 2 M M limit N,
        srandmember M 99, spop M 99, spop none, zadd Z P F P V, zadd Z P F P F, zadd Z A P F, zadd Z A A P F, zincrby Z P F, zrem Z F,
        zscore Z F, zmscore Z F V, zcard Z, zrank Z F, zrevrank Z F, zcount Z Q Q, zrange Z N N E, zrevrange Z N N E, zscan Z 0 match G,
        zrange Z Q Q byscore J E, zrange Z Q Q byscore rev J, zrangebyscore Z Q Q E J, zrevrangebyscore Z Q Q J, zrangestore Z Z N N,
        zremrangebyrank Z N N, zremrangebyscore Z Q Q, zpopmin Z, zpopmax Z N, zmpop 2 Z Z max count N, zadd z1 1 F;bzpopmin Z z1 1,
        zunion 2 Z Z R E, zinter 2 Z Z R E, zdiff 2 Z Z E, zunionstore Z 2 Z M R, zinterstore Z 2 Z Z R, zdiffstore Z 2 Z M,
        rpush i2 F;brpoplpush i2 I 1, zadd z2 2 F;bzpopmax Z z2 1, zadd z1 1 F;bzmpop 1 2 Z z1 min count N, zrange lex X X bylex J,
        del z4;zadd z4 P F;zrandmember z4;zrandmember z4 N E, watch a;set a V;unwatch;multi;get a;exec,
        zintercard 2 Z Z, zadd lex 0 F 0 V, zrangebylex lex X X J, zrevrangebylex lex X X, zlexcount lex X X, zremrangebylex lex X X,
        pfadd p1 V F N, pfadd p2 T, pfcount p1 p2, pfmerge p3 p1;pfcount p3, type H, type I, type M, type Z, del K, expireat Z T,
        expiretime Z, expireat M T;expiretime M, rename M M, copy Z Z replace, copy I I, set K V, incr K, type K,
        multi;sadd {a}1 F;smove {a}1 {a}2 F;sintercard 2 {a}1 {a}2;del {a}1;rpush {a}1 V;lpop {a}1;exec
        """.Split(',', StringSplitOptions.TrimEntries);

    private static readonly Dictionary<string, string[]> Choices = new(StringComparer.Ordinal)
    {
        ["K"] = ["a", "b", "c", "d", "e"],
        ["S"] = ["a", "{a}1", "{a}2", "x{a}"],
        ["V"] = ["1", "-7", "007", "9223372036854775807", "''", "ohmytext", "mynewtext", "\"\\xff\\x00\\r\\n\"", "\"\\xff\""],
        ["N"] = ["0", "1", "2", "5", "17", "-1", "-2", "-9", "-100", "x"],
        ["O"] = ["nx", "XX", "get", "keepttl", "persist", "exat 4000000000", "pxat 4100000000700", "ex 0", "px"],
        ["T"] = ["1", "4000000000", "4200000000"],
        ["C"] = ["", "", "nx", "xx", "gt", "lt", "zz"],
        ["B"] = ["0", "1", "1", "0", "32"],
        ["U"] = ["", "bit", "byte"],
        ["L"] = ["", "len", "idx", "idx minmatchlen 2 withmatchlen", "len idx"],
        ["F"] = ["f", "g", "h"],
        ["H"] = ["h1", "h1", "h2", "a"],
        ["I"] = ["i1", "i1", "i2", "i2", "b"],
        ["M"] = ["m1", "m1", "m2", "m2", "m3", "c"],
        ["Z"] = ["z1", "z1", "z2", "z2", "z3", "d"],
        ["P"] = ["1", "2", "0.5", "-3", "1e3", "inf", "-inf", "x"],
        ["Q"] = ["-inf", "+inf", "1", "(1", "(0.5", "2", "x"],
        ["X"] = ["-", "+", "[f", "(f", "[h", "(1", "x"],
        ["A"] = ["nx", "xx", "gt", "lt", "ch", "incr"],
        ["E"] = ["", "withscores"],
        ["J"] = ["", "", "limit 1 2", "limit 0 -1", "limit -1 1"],
        ["R"] = ["", "weights 2 0.5", "aggregate max", "weights 1 3 aggregate min", "weights 1", "aggregate x"],
        ["W"] = ["before", "after", "x"],
        ["Y"] = ["left", "right", "right", "x"],
        ["G"] = ["f", "o*"],
        ["D"] = ["0.5", "-2.25", "1e2", "x"],
    };

    // Other releases differ in the order in which they check arguments.
    [ToolFact("redis-server --version | grep v=7.0")]
    public Task Replies_equal_those_of_Redis_in_both_protocols() => shared.RunAsync(output, async cluster =>
    {
        int port = FreePorts.Take(1)[0];
        await using var server = ChildProcess.Start(["redis-server", "--bind", "127.0.0.1", "--port", $"{port}"], cluster.Work.Path);
        await server.WaitForTextAsync("Ready to accept");
        foreach (int protocol in new[] { 2, 3 })
        {
            output.WriteLine($"seed {protocol}");
            var random = new Random(protocol);
            using RawClient redis = new(port), ours = new(cluster.Nodes[protocol - 2].ClientPort());
            redis.Ask($"hello {protocol}");
            ours.Ask($"hello {protocol}");
            string[] last = ["dbsize", "keys [a]*", "flushdb", "randomkey"];
            string[] sketches = [.. Enumerable.Range(0, 40).Select(part => $"pfadd big {string.Join(' ', Enumerable.Range(part * 500, 500))};pfcount big")];
            foreach (IEnumerable<string> lines in new[] { Some(Forms, 5000), Some(CollectionForms, 4000), sketches })
                Compare([.. lines.SelectMany(line => line.Split(';')), .. last], redis, ours);

            IEnumerable<string> Some(string[] forms, int count) => Enumerable.Range(0, count).Select(_ => Draw(random, forms, Choices));
        }
    });

    private static void Compare(string[] commands, RawClient redis, RawClient ours)
    {
        (string[] expected, string[] found) = (redis.Pipeline(commands), ours.Pipeline(commands));
        commands.Index().Where(one => Ordered(one.Item, expected[one.Index]) != Ordered(one.Item, found[one.Index])).Take(10)
            .Select(one => $"\n{one.Index} {one.Item}: {found[one.Index]} instead of {expected[one.Index]}").ShouldBeEmpty();
    }

    // Redis gives the fields of a hash and the members of a set in no particular order.
    private static string Ordered(string command, string reply) => command.Split(' ')[0] switch
    {
        "hgetall" => string.Join(' ', reply.Split(" $").Skip(1).Chunk(2).Select(pair => string.Join('=', pair)).Order().Prepend(reply[..2])),
        "hkeys" or "hvals" or "hrandfield" or "smembers" or "sinter" or "sunion" or "sdiff" or "srandmember" or "spop" =>
            string.Join(' ', reply.Split(' ').Order(StringComparer.Ordinal)),
        _ => reply,
    };

    internal static string Draw(Random random, string[] forms, Dictionary<string, string[]> choices) =>
        Regex.Replace(random.GetItems(forms, 1)[0], "[A-Z]", letter => random.GetItems(choices[letter.Value], 1)[0]);
}
