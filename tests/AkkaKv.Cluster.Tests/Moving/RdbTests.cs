using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>Files and payloads of real servers, in both directions. Database 16 is strong.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class RdbTests(ITestOutputHelper output, SharedCluster shared)
{
    [ToolFact(RealRedis.IsInstalled)]
    public Task A_snapshot_imports_equal_and_its_export_loads_equal() => ForEachServerAsync(async (cluster, redis, program) =>
    {
        redis.AddAllTypes(database: 0, size: 4000);
        redis.AddAllTypes(database: 16, size: 1600);
        redis.Run("save");
        await cluster.ExpectAsync(0, "import", redis.File);
        Array.ForEach([0, 16], database => redis.ShouldEqual(cluster.Nodes[1].ClientPort(), database));

        string info = redis.Run("info server");
        string[] flags = info.Contains("valkey_version:9.0", StringComparison.Ordinal) ? ["--rdb-version=valkey-9.0"]
            : info.Contains("valkey_version", StringComparison.Ordinal) ? ["--rdb-version=80"]
            : info.Contains("redis_version:8.6", StringComparison.Ordinal) ? ["--rdb-version=12"]
            : redis.MajorVersion < 7 ? ["--rdb-version=9"]
            : program == RealRedis.Programs[0] ? ["--key-by-key", "--rdb-version=10"] : [];
        await using var back = new RealRedis();
        await ExportAsync(cluster, [back.File, .. flags]);
        await back.StartAsync(program, redis.MajorVersion > 5 ? ["--sanitize-dump-payload", "yes"] : []);
        Array.ForEach([0, 16], database => redis.ShouldEqual(back.Port, database));
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task MIGRATE_of_Redis_brings_all_types_and_Redis_restores_our_dumps() => ForEachServerAsync(async (cluster, redis, _) =>
    {
        redis.AddAllTypes(database: 0, size: 4000);
        using RawClient source = new(redis.Port), ours = new(cluster.Nodes[0].ClientPort());
        redis.Run($"migrate 127.0.0.1 {cluster.Nodes[2].ClientPort()} '' 0 30000 copy keys {string.Join(' ', SameData.KeysOf(source))}");

        // MIGRATE sends the remaining lifetime.
        redis.ShouldEqual(cluster.Nodes[0].ClientPort(), toleranceMillis: 30_000);
        foreach (string key in new[] { "text12", "list", "bigset", "bigzset" })
        {
            string payload = ours.Ask($"dump {key}")[1..];
            source.Send("*5", "$7", "restore", $"${key.Length}", key, "$1", "0", $"${payload.Length}", payload, "$7", "replace");
            source.Read().ShouldBe("+OK");
        }

        redis.ShouldEqual(cluster.Nodes[0].ClientPort(), toleranceMillis: 30_000);
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_damaged_file_changes_nothing_and_a_broken_pipe_leaves_no_half_key() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync();
        redis.Run("eval \"for i = 1, 50000 do redis.call('zadd', 'big', i, redis.sha1hex(i)) end\" 0", "select 32", "set far 1", "save");
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Ask("zadd big 1 old");
        (byte[] whole, string path) = (await File.ReadAllBytesAsync(redis.File), cluster.Work.Of("damaged.rdb"));

        await File.WriteAllBytesAsync(path, [.. whole[..^1], (byte)~whole[^1]]);
        (await cluster.ExpectAsync(2, "import", path)).ShouldMatch("nothing was imported: .*its checksum is wrong");
        await File.WriteAllBytesAsync(path, whole[..(whole.Length / 2)]);
        (await cluster.ExpectAsync(2, "import", path)).ShouldContain("nothing was imported: it is truncated");
        (int code, string text) = await ChildProcess.RunAsync(["sh", "-c", "cat \"$0\" | \"$@\"", path, .. cluster.Akkakv("import", "-")], cluster.Work.Path);
        code.ShouldBe(2, text);
        text.ShouldContain("it is truncated");
        (await cluster.ExpectAsync(2, "import", redis.File)).ShouldContain("add --partial");
        ours.Ask("zrange big 0 5").ShouldBe("*1 $old");

        (await cluster.ExpectAsync(7, "import", redis.File, "--partial")).ShouldContain("AkkaKv has only 32 databases");
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task Joined_snapshots_are_all_imported_and_other_bytes_are_named() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync();
        redis.Run("mset first 1 both old", "save", "flushdb", "mset second 2 both new");
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());

        await PipeAsync(cluster, 0, $"cat {redis.File}; redis-cli -p {redis.Port} --rdb -");

        ours.Ask("mget first second both").ShouldBe("*3 $1 $2 $new");
        (await PipeAsync(cluster, 2, $"cat {redis.File}; printf text")).ShouldContain("the last 4 bytes");
        (await PipeAsync(cluster, 7, $"cat {redis.File}; printf text", "--partial")).ShouldContain("the last 4 bytes");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task Append_only_files_and_directories_are_refused_with_a_remedy() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync(settings: ["--appendonly", "yes"]);
        string work = Path.GetDirectoryName(redis.File)!, logs = Path.Combine(work, "appendonlydir");
        await cluster.ExpectAsync(0, "import", Directory.GetFiles(logs, "*.base.rdb").Single());
        redis.Run("set later 1", "save");

        foreach (string path in Directory.GetFiles(logs).Append(logs))
            (await cluster.ExpectAsync(2, "import", path)).ShouldMatch("append-only.*redis-cli --rdb");
        (await PipeAsync(cluster, 2, $"cat {logs}/*.base.rdb")).ShouldContain("lacks their writes");
        (await cluster.ExpectAsync(2, "import", work)).ShouldMatch(@"is a directory.*\*\.rdb \| akkakv import -");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task A_stream_with_a_wrong_length_is_named_and_the_other_keys_are_imported() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync(settings: ["--rdbchecksum", "no", "--rdbcompression", "no"]);
        redis.Run("eval \"for i = 1, 50 do redis.call('xadd', 'large', i, 'f', string.rep('v', 9000)) redis.call('xadd', 'small', i, 'f', 1) end\" 0");
        redis.Run("set before 1", "select 1", "set after 2", "save");

        // The end of the last block, the length, and the last id.
        byte[] bytes = await File.ReadAllBytesAsync(redis.File), counts = [0xFF, 50, 50, 0];
        while (bytes.AsSpan().IndexOf(counts) is >= 0 and var at)
            bytes[at + 1] = 49;
        await File.WriteAllBytesAsync(redis.File, bytes);
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Ask("set large old");

        string[] texts =
        [
            await cluster.ExpectAsync(7, "import", redis.File, "--partial", "--dry-run"), await PipeAsync(cluster, 2, $"cat {redis.File}"),
            await cluster.ExpectAsync(7, "import", redis.File, "--partial"),
        ];

        Array.ForEach(texts, text => text.ShouldMatch(@"(?s)(?=.*large\S* cannot be restored).*small\S* cannot be restored: .*counts of a stream"));
        ours.Pipeline("mget before large", "exists small", "select 1", "get after").ShouldBe(["*2 $1 $old", ":0", "+OK", "$2"]);
    });

    [Fact]
    public Task An_export_warns_only_of_databases_that_it_has() => shared.RunAsync(output, async cluster =>
    {
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Pipeline("select 16", "set k 1", "flushdb", "select 17", "set k 1", "del k", "select 18", "set k 1");

        string text = await ExportAsync(cluster, cluster.Work.Of("flushed.rdb"));

        text.ShouldContain("database 18");
        text.ShouldNotMatch("database 1[67]");
    });

    // Other tests leave buckets of their own in the shared cluster.
    private static async Task<string> ExportAsync(ProcessCluster cluster, params string[] arguments)
    {
        (int code, string text) = await ChildProcess.RunAsync(cluster.Akkakv(["export", .. arguments]), cluster.Work.Path);
        code.ShouldBe(text.Contains("is no database of Redis", StringComparison.Ordinal) ? 7 : 0, text);
        return text;
    }

    private static async Task<string> PipeAsync(ProcessCluster cluster, int exitCode, string producer, params string[] flags)
    {
        (int code, string text) = await ChildProcess.RunAsync(["sh", "-c", $"({producer}) | \"$@\"", "sh", .. cluster.Akkakv(["import", "-", .. flags])], cluster.Work.Path);
        code.ShouldBe(exitCode, text);
        return text;
    }

    private async Task ForEachServerAsync(Func<ProcessCluster, RealRedis, string, Task> test)
    {
        foreach (string program in RealRedis.Programs)
        {
            output.WriteLine(program);
            await using var redis = new RealRedis();
            await redis.StartAsync(program);
            await shared.RunAsync(output, cluster => test(cluster, redis, program));
        }
    }
}
