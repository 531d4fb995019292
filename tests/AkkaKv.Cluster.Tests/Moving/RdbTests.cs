using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using Xunit.Abstractions;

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
        string[] flags = info.Contains("valkey_version", StringComparison.Ordinal) ? ["--rdb-version=80"]
            : redis.MajorVersion < 7 ? ["--rdb-version=9"]
            : program == RealRedis.Programs[0] ? ["--instant", "--rdb-version=10"] : [];
        await using var back = new RealRedis();
        await cluster.ExpectAsync(0, ["export", back.File, .. flags]);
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
        ours.Ask("zrange big 0 5").ShouldBe("*1 $old");

        (await cluster.ExpectAsync(7, "import", redis.File)).ShouldContain("AkkaKv has only 32 databases");
        redis.ShouldEqual(cluster.Nodes[0].ClientPort());
    });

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
