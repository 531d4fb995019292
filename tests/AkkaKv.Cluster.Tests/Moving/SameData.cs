using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>Compares two servers by ordinary commands, so it shares nothing with the code that copies.</summary>
internal static class SameData
{
    public static string[] Akkakv(this ProcessCluster cluster, params string[] arguments) =>
        [Programs.Dotnet, Programs.CommandLineTool, .. arguments, .. cluster.Nodes.Select(node => $"--endpoint={node.Url}")];

    public static async Task<string> ExpectAsync(this ProcessCluster cluster, int exitCode, params string[] arguments)
    {
        (int code, string text) = await ChildProcess.RunAsync(cluster.Akkakv(arguments), cluster.Work.Path);
        code.ShouldBe(exitCode, text);
        return text;
    }

    /// <summary>Starts a migration, and waits until it is ready to switch.</summary>
    public static async Task<ChildProcess> FollowAsync(this ProcessCluster cluster, params string[] arguments)
    {
        var migrate = ChildProcess.Start(cluster.Akkakv(["migrate", .. arguments]), cluster.Work.Path);
        try
        {
            await migrate.WaitForTextAsync("ready to switch");
            return migrate;
        }
        catch (Exception failure)
        {
            await migrate.DisposeAsync();
            throw new ClusterTestException(migrate.Text, failure);
        }
    }

    /// <param name="toleranceMillis">For the expiries of keys.</param>
    /// <param name="keysOfAll">For a shard, the number of keys in its Redis Cluster.</param>
    public static void ShouldEqual(this RealRedis redis, int port, int database = 0, int toleranceMillis = 0, int? keysOfAll = null)
    {
        using RawClient left = new(redis.Port), right = new(port);
        Both([$"select {database}"]);
        (bool hasTimes, bool hasFieldTimes) = (left.Ask("pexpiretime none") == ":-2", left.Ask("httl none fields 1 a")[0] != '-');
        (List<string> keys, bool hasFullInfo) = (KeysOf(left), redis.MajorVersion > 5);
        foreach (string[] some in keys.Chunk(2000))
        {
            string[] types = left.Pipeline([.. some.Select(key => $"type {key}")]);
            var differences = Both([.. some.Zip(types).SelectMany(one => ReadsOf(one.First, one.Second))]).Where(one => one.Left != one.Right)
                .Select(one => (one.Command, Left: Comparable(one.Command, one.Left), Right: Comparable(one.Command, one.Right)))
                .Where(one => one.Left != one.Right && !AreClose(one.Command, one.Left, one.Right));
            differences.Take(5).Select(one => $"\n{one.Command}: {Rest(one.Right, one.Left)} instead of {Rest(one.Left, one.Right)}").ShouldBeEmpty();
        }

        right.Ask("dbsize").ShouldBe($":{keysOfAll ?? keys.Count}");

        IEnumerable<(string Command, string Left, string Right)> Both(string[] commands) => commands.Zip(left.Pipeline(commands), right.Pipeline(commands));

        IEnumerable<string> ReadsOf(string key, string type) => (type switch
        {
            "+string" => [$"get {key}"],
            "+list" => [$"lrange {key} 0 -1"],
            "+set" => [$"smembers {key}"],
            "+zset" => [$"zrange {key} 0 -1 withscores"],
            "+hash" => [$"hgetall {key}", .. hasFieldTimes ? new[] { $"hpexpiretime {key} fields 5 a b 1 2 3" } : []],
            _ when !hasFullInfo => [$"xrange {key} - +", $"xinfo groups {key}", $"xpending {key} g"],
            _ => new[] { $"xrange {key} - +", $"xinfo stream {key} full" },
        }).Append(hasTimes ? $"pexpiretime {key}" : $"pttl {key}");

        bool AreClose(string command, string one, string other) => command[0] == 'p'
            && Math.Abs(long.Parse(one[1..]) - long.Parse(other[1..])) <= (hasTimes ? toleranceMillis : Wait.Long.TotalMilliseconds);

        // Of XINFO, the fields that all releases have: the counts, the groups and their consumers, and the pending entries.
        string Comparable(string command, string reply) => command.Split(' ')[0] switch
        {
            "smembers" => string.Join(' ', reply.Split(" $").Order(StringComparer.Ordinal)),
            "hgetall" => string.Join(' ', reply.Split(" $").Skip(1).Chunk(2).Select(pair => string.Join('=', pair)).Order(StringComparer.Ordinal)),
            "xinfo" => string.Join(' ', Regex.Matches(
                reply, $@"\$(length|last-\w+-id|name|pel-count{(hasTimes ? "|entries-added|entries-read|max-deleted-entry-id" : "")}) \S+| \S+ :\d{{13}} :\d+")),
            _ => reply,
        };

        static string Rest(string text, string other) => string.Concat(text.Skip(text.AsSpan().CommonPrefixLength(other) - 30).Take(90));
    }

    /// <summary>The keys of the selected database, quoted for inline commands.</summary>
    public static List<string> KeysOf(RawClient client)
    {
        client.Send("keys *");
        return [.. Enumerable.Range(0, int.Parse(client.ReadLine()[1..]))
            .Select(_ => $"\"{Regex.Replace(client.Read()[1..], "[^#-Z_-~]", letter => $"\\x{(int)letter.Value[0]:x2}")}\"")];
    }
}
