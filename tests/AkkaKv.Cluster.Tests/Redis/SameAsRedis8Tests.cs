using AkkaKv.Cluster.Tests.Moving;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>The commands that Redis 7.0 lacks get the same replies as from Redis 8.8, errors included.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class SameAsRedis8Tests(ITestOutputHelper output, SharedCluster shared)
{
    private const string Release = "redis-server-8.8";

    // Each capital letter is drawn from its choices. No reply depends on the time.
    private static readonly string[] Forms = """
        hsetex H C T fields 1 F V, hsetex H T C fields 2 F V F V, hsetex H fields 2 F V F V T T, hsetex H C C fields N F V, hsetex H T C F V F,
        hsetex H fields 1 F V fields 1 F V, hsetex H C fnx px 0 fields, hsetex H fields 1 F V ex, hgetex H T fields 2 F F, hgetex H fields N F T,
        hgetex H T T fields 1 F, hgetdel H fields 2 F F, hgetdel H fields N F, hgetdel H F 1 F, hgetall H, hpexpiretime H fields 3 f g h,
        hpexpiretime H fields 3 f g h, hset H F V, hincrby H F 1, hpexpireat H 4100000000900 fields 1 F, expireat H 4200000000, expiretime H,
        set K V, set K V I, set K V I O, set K V O I, set K V ifeq V ifne V, set K V nx ifeq V, set K V ifeq, incr K, get K, expiretime K,
        delex K, delex K I, delex K I, delex K x V, delex K ifdeq 1, digest K, exists H K, delex K ifeq,
        zadd z -0 F;zrange z 0 -1 withscores;del z, set K V ifdne 1,
        multi;set K V I;hsetex H C T fields 1 F V;hgetex H T fields 1 F;delex K I;hgetdel H fields 1 F;digest K;exec,
        L 1 K set K V I, L 1 H hsetex H C T fields 1 F V, L 0 hgetdel H fields 1 F, L 1 K delex K I, waitaof 2 0 0, waitaof 0 -1 0, waitaof x 0 0
        """.Split(',', StringSplitOptions.TrimEntries);

    // The digests are those of "1" and of the empty string. A SET with GET has no malformed one, because Redis then replies twice.
    private static readonly Dictionary<string, string[]> Choices = new(StringComparer.Ordinal)
    {
        ["H"] = ["h1", "h1", "h1", "h2", "a"],
        ["K"] = ["a", "b", "b", "b", "h2"],
        ["F"] = ["f", "g", "h"],
        ["V"] = ["1", "1", "2", "''", "get", "\"\\xff\\x00\""],
        ["N"] = ["1", "0", "2", "-1", "x", "4294967296"],
        ["C"] = ["", "", "fnx", "FXX"],
        ["T"] = ["", "", "keepttl", "persist", "exat 4000000000", "PXAT 4100000000700", "pxat 1", "ex 0", "px -1", "ex x", "exat 70368744178"],
        ["I"] = ["ifeq 1", "IFEQ 2", "ifne 1", "ifeq ''", "ifdeq 65cd25028f98f158", "ifdne 65CD25028F98F158", "ifdeq 2d06800538d394c2"],
        ["O"] = ["get", "keepttl", "exat 4000000000", "pxat 1", "ex 0"],
        ["L"] = ["eval 'return redis.pcall(unpack(ARGV))'"],
    };

    [ToolFact($"echo \"$AKKAKV_REDIS_SERVERS\" | grep -F {Release}")]
    public Task Replies_equal_those_of_Redis_8() => shared.RunAsync(output, async cluster =>
    {
        await using var server = new RealRedis();
        await server.StartAsync(RealRedis.Programs.Single(program => program.Contains(Release, StringComparison.Ordinal)));

        // Database 16 is strong.
        foreach ((int protocol, int database, int count) in new[] { (2, 0, 1500), (3, 1, 1500), (3, 16, 600) })
        {
            output.WriteLine($"seed {database}");
            var random = new Random(database);
            using RawClient redis = new(server.Port), ours = new(cluster.Nodes[database % 3].ClientPort());
            Array.ForEach([redis, ours], client => client.Pipeline($"hello {protocol}", $"select {database}"));
            SameAsRedisTests.Compare(
                [.. Enumerable.Range(0, count).SelectMany(_ => SameAsRedisTests.Draw(random, Forms, Choices).Split(';'))], redis, ours);
            ours.Ask("waitaof 1 1 0").ShouldBe("*2 :1 :1");
        }
    });
}
