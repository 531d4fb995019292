using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Server.Tests.Backups;

namespace AkkaKv.Server.Tests.Purging;

/// <summary>Writes a marked value of each kind, removes it again, and searches files for the marks.</summary>
internal static class MarkedValues
{
    public const string Kept = "kept-value";

    private const string Mark = "MARK";

    /// <summary>The kinds that <see cref="RemoveAsync"/> leaves in the files.</summary>
    public static string[] Removed { get; } =
    [
        "plain", "overwritten", "strong", "tagged", "document", "part", "large", "hash", "field", "name", "changed", "member", "score",
        "element", "stream", "range", "masked", "mixed", "transaction", "renamed", "emptied", "strongfield",
    ];

    /// <summary>The kinds that <see cref="LetAgeAsync"/> leaves there. They are gone eleven minutes later.</summary>
    public static string[] Aged { get; } = ["expired", "expiredhash", "lastfield", "expiredfield", "expiredlarge", "expiredtag", "popped", "read", "strongpopped"];

    public static Update Pop => new Update { Id = "pop-1" }.Pop("");

    public static string Of(string kind) => $"{Mark}_{kind}_";

    /// <summary>The kinds of which a file below the directory has a mark.</summary>
    public static string[] FoundIn(string directory, IEnumerable<string> kinds, string pattern = "*")
    {
        byte[][] files = [.. Directory.EnumerateFiles(directory, pattern, SearchOption.AllDirectories).Select(Read)];
        return [.. kinds.Where(kind => Array.Exists(files, file => file.AsSpan().IndexOf(Encoding.ASCII.GetBytes(Of(kind))) >= 0))];
    }

    /// <summary>Each file below the directory, with a character for each byte.</summary>
    public static IEnumerable<(string Path, string Text)> TextsIn(string directory) =>
        Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Select(path => (path, Encoding.Latin1.GetString(Read(path))));

    public static async Task RemoveAsync(LocalCluster cluster)
    {
        await cluster.RunAsync("put", "kept", Kept);
        await PutAndDeleteAsync(cluster, "people", "plain", Of("plain"));
        await PutAndDeleteAsync(cluster, "strong:people", "strong", Of("strong"));
        await PutAndDeleteAsync(cluster, "strong:people", "{tag}gone", Of("tagged"));
        await PutAndDeleteAsync(cluster, "people", "large", new string('x', 500_000) + Of("large"));
        await cluster.RunAsync("put", "{tag}kept", Kept, "-b", "strong:people");
        await cluster.RunAsync("put", "old", Of("emptied"), "-b", "emptied");
        (await cluster.Api.Buckets.EmptyAsync("emptied")).Error.ShouldBeNull();

        await UpdateAsync(cluster, "people", "document", new Update().Include("/names", Of("document")));
        await cluster.RunAsync("del", "document", "-b", "people");
        await UpdateAsync(cluster, "people", "part", new Update().Include("/names", Of("part"), Kept));
        await UpdateAsync(cluster, "people", "part", new Update().Exclude("/names", Of("part")));

        // A command removes what a plain put has written, and an update what a command has written.
        await cluster.RunAsync("put", "masked", Of("masked"), "-b", "db0");
        await RedisAsync(cluster, "del masked", $"sadd mixed {Of("mixed")} {Kept}");
        await UpdateAsync(cluster, "db0", "mixed", new Update().Exclude("", Of("mixed")));
        await RemoveWithCommandsAsync(cluster);
    }

    public static async Task LetAgeAsync(LocalCluster cluster)
    {
        await RedisAsync(
            cluster,
            $"set expired {Of("expired")} ex 60",
            $"hset expiredhash field {Of("expiredhash")}", "expire expiredhash 60",
            $"hset expiredfield gone {Of("expiredfield")} kept {Kept}", "hexpire expiredfield 60 fields 1 gone",
            $"hset lastfield gone {Of("lastfield")}", "hexpire lastfield 60 fields 1 gone",
            Large("hset expiredlarge"), $"hset expiredlarge gone {Of("expiredlarge")}", "hexpire expiredlarge 60 fields 1 gone");
        await cluster.RunAsync("put", "{aging}kept", Kept, "-b", "strong:people");
        await cluster.RunAsync("put", "{aging}gone", Of("expiredtag"), "-b", "strong:people", "--ttl", "60s");

        // The results of requests with ids keep the values that these have returned.
        foreach ((string bucket, string kind) in new[] { ("people", "popped"), ("strong:people", "strongpopped") })
        {
            await UpdateAsync(cluster, bucket, "queue", new Update().Push("", Kept).Push("", Of(kind)));
            await UpdateAsync(cluster, bucket, "queue", Pop);
        }

        await cluster.RunAsync("put", "{taken}kept", Kept, "-b", "strong:people");
        await cluster.RunAsync("put", "{taken}gone", Of("read"), "-b", "strong:people");
        byte[] name = "{taken}gone"u8.ToArray();
        var take = new StrongRequest("strong:people", [new(StepKind.Get, name), new(StepKind.Delete, name)]) { Id = "take-1" };
        (await cluster.Api.ExecuteAsync(take)).Value.Succeeded.ShouldBeTrue();
    }

    /// <summary>All that the removals have left is still there.</summary>
    public static async Task CheckKeptAsync(LocalCluster cluster)
    {
        (await cluster.RunAsync("get", "kept")).ShouldContain(Kept);
        (await cluster.RunAsync("get", "{tag}kept", "-b", "strong:people")).ShouldContain(Kept);
        (await cluster.RunAsync("get", "part", "-b", "people")).ShouldContain($$"""{"$set":["{{Kept}}"]}""");
        (await cluster.RedisAsync("hlen field", "hget field f7", "scard member", "zcard score", "llen element", "strlen range", "smembers mixed"))
            .ShouldBe($":1001 $2 v7 :2000 :1000 :2000 :100000 *1 $10 {Kept} +OK ");
    }

    public static async Task CheckAgedAsync(LocalCluster cluster)
    {
        (await cluster.RedisAsync("hgetall expiredfield", "hlen expiredlarge", "ttl expiredfield")).ShouldBe($"*2 $4 kept $10 {Kept} :1000 :-1 +OK ");
        (await cluster.Api.GetAsync(EntryKey.FromText("db0", "lastfield"))).Value.Found.ShouldBeFalse();
        foreach ((string bucket, string key) in new[] { ("people", "queue"), ("strong:people", "queue"), ("strong:people", "{aging}kept"), ("strong:people", "{taken}kept") })
            (await cluster.RunAsync("get", key, "-b", bucket)).ShouldContain(Kept);
    }

    public static async Task RedisAsync(LocalCluster cluster, params string[] commands) =>
        (await cluster.RedisAsync(commands)).ShouldNotMatch("(^| )-");

    /// <summary>A command with 1,000 further pairs, which take several pages.</summary>
    public static string Large(string command, Func<int, string>? pairOf = null) =>
        $"{command} {string.Join(' ', Enumerable.Range(0, 1000).Select(pairOf ?? (static number => $"f{number} v{number}")))}";

    // The commands of a pipeline share their writes, so the removals have a later one.
    private static async Task RemoveWithCommandsAsync(LocalCluster cluster)
    {
        await RedisAsync(
            cluster,
            $"set overwritten {Of("overwritten")}",
            Large($"hset hash gone {Of("hash")}"),
            Large($"hset field gone {Of("field")} {Of("name")} 1 changed {Of("changed")}"),
            Large($"sadd member {Of("member")}"),
            Large($"zadd score 5 {Of("score")}", static number => $"{number} m{number}"),
            Large($"rpush element {Of("element")}"),
            $"xadd stream 1 field {Of("stream")}", $"xadd stream 2 field {Kept}",
            LocalCluster.CommandOf("set", "range", Of("range").PadRight(100_000, 'x')),
            "multi", $"set first {Of("transaction")}", $"set second {Of("transaction")}", "exec",
            Large($"hset source gone {Of("renamed")}"), "rename source target",
            "select 16", Large($"hset strongfield gone {Of("strongfield")}"));
        await RedisAsync(
            cluster,
            $"set overwritten {Kept}", "del hash", $"hdel field gone {Of("name")}", "hset field changed new", $"srem member {Of("member")}",
            $"zrem score {Of("score")}", "lpop element", "xdel stream 1", "setrange range 0 ________________", "del first second",
            "hdel target gone", "select 16", "hdel strongfield gone");
    }

    private static async Task PutAndDeleteAsync(LocalCluster cluster, string bucket, string key, string value)
    {
        (await cluster.Api.PutAsync(EntryKey.FromText(bucket, key), new PutRequest(Encoding.ASCII.GetBytes(value)))).Error.ShouldBeNull();
        await cluster.RunAsync("del", key, "-b", bucket);
    }

    private static async Task UpdateAsync(LocalCluster cluster, string bucket, string key, Update update) =>
        (await cluster.Api.PutAsync(EntryKey.FromText(bucket, key), update.ToPut())).Error.ShouldBeNull();

    // The node keeps its files open, locks one, and may delete any at any time.
    private static byte[] Read(string path)
    {
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var bytes = new MemoryStream();
            file.CopyTo(bytes);
            return bytes.ToArray();
        }
        catch (IOException failure) when (failure is FileNotFoundException || Path.GetFileName(path) == "lock")
        {
            return [];
        }
    }
}
