using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Processes;
using Xunit.Abstractions;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Random pipelines get the same replies as from redis-server, errors included.</summary>
public sealed class SameAsRedisTests(ITestOutputHelper output)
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

    private static readonly Dictionary<string, string[]> Choices = new(StringComparer.Ordinal)
    {
        ["K"] = ["a", "b", "c", "d", "e"],
        ["S"] = ["a", "{a}1", "{a}2", "x{a}"],
        ["V"] = ["1", "-7", "007", "9223372036854775807", "''", "ohmytext", "mynewtext", "\"\\xff\\x00\\r\\n\"", "\"\\xff\""],
        ["N"] = ["0", "1", "2", "5", "17", "-1", "-2", "-9", "-100", "x"],
        ["O"] = ["nx", "XX", "get", "keepttl", "persist", "exat 4000000000", "pxat 4100000000700", "ex 0", "px"],
        ["T"] = ["1", "4000000000", "4200000000"],
        ["C"] = ["", "", "nx", "xx", "gt", "lt", "zz"],
        ["B"] = ["0", "1", "1", "0", "16"],
        ["U"] = ["", "bit", "byte"],
        ["L"] = ["", "len", "idx", "idx minmatchlen 2 withmatchlen", "len idx"],
        ["F"] = ["f", "g", "h"],
        ["D"] = ["0.5", "-2.25", "1e2", "x"],
    };

    // Other releases differ in the order in which they check arguments.
    [ToolFact("redis-server --version | grep v=7.0")]
    public Task Replies_equal_those_of_Redis_in_both_protocols() => ProcessCluster.RunAsync(output, RedisCluster.Shape, async cluster =>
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
            string[] commands = [.. Enumerable.Range(0, 6000).SelectMany(_ => Draw(random, Forms, Choices).Split(';')), "dbsize", "keys [a]*", "flushdb", "randomkey"];
            (string[] expected, string[] found) = (redis.Pipeline(commands), ours.Pipeline(commands));

            commands.Index().Where(one => expected[one.Index] != found[one.Index]).Take(10)
                .Select(one => $"\n{one.Index} {one.Item}: {found[one.Index]} instead of {expected[one.Index]}").ShouldBeEmpty();
        }
    });

    internal static string Draw(Random random, string[] forms, Dictionary<string, string[]> choices) =>
        Regex.Replace(random.GetItems(forms, 1)[0], "[A-Z]", letter => random.GetItems(choices[letter.Value], 1)[0]);
}
