using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Core.Ring;
using static AkkaKv.Server.Tests.Backups.LocalCluster;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Whatever the store has accepted is restored exactly, and a key that cannot be restored stays as it is.</summary>
public sealed class LargeValueTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string[] Buckets = ["db0", "strong:db16"];

    private readonly ScratchDirectory _files = new();

    private string Backups => _files.File("backups");

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public async Task A_hash_with_a_large_binary_field_is_restored_in_place_and_in_a_new_cluster(int database)
    {
        await using LocalCluster old = await StartAsync();
        (await old.RedisAsync($"SELECT {database}", CommandOf("HSET", "k", "f", BytesOf(new Random(1), 800_000)))).ShouldBe("+OK :1 +OK ");

        await CheckCopiesAsync(old, ["k"]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public async Task A_permanent_hash_does_not_get_the_default_lifetime_of_its_bucket(int database)
    {
        await using LocalCluster old = await StartAsync();
        await old.RedisAsync($"SELECT {database}", FieldsOf("k", 5000));
        await old.RunAsync("bucket", "set", Buckets[database / 16], "--ttl", "20s");

        await CheckCopiesAsync(old, ["k"]);

        (await old.RedisAsync($"SELECT {database}", "TTL k", "HLEN k")).ShouldBe("+OK :-1 :5000 +OK ");
    }

    [Theory]
    [InlineData(5000, 1000)]
    [InlineData(130_000, 0)]
    public async Task An_export_of_an_earlier_release_may_have_a_large_hash_in_one_line(int fields, int bytes)
    {
        await using LocalCluster cluster = await StartAsync();
        string value = JsonSerializer.Serialize(Enumerable.Range(0, fields).ToDictionary(field => $"f{field}", _ => new string('v', bytes)));
        var line = new { bucket = "db0", key = "k", siblings = new[] { new { value, contentType = ContentTypes.Structured, writtenAt = "2026-01-01T00:00:00Z" } } };

        await cluster.RunAsync("import", _files.Write("old.jsonl", JsonSerializer.Serialize(line)));

        (await cluster.RedisAsync("HLEN k", "HSTRLEN k f4999")).ShouldBe($":{fields} :{bytes} +OK ");
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(16, false)]
    [InlineData(16, true)]
    public async Task A_truncated_export_leaves_its_last_key_as_it_was(int database, bool isPiped)
    {
        await using LocalCluster cluster = await StartAsync();
        await cluster.RedisAsync($"SELECT {database}", FieldsOf("k", 5000));
        await cluster.RunAsync("export", _files.File("all"));
        string cut = string.Join('\n', (await File.ReadAllLinesAsync(_files.File("all")))[..4]);

        CliRun run = await CliRun.RunAsync(
            ["import", isPiped ? "-" : _files.Write("cut", cut), "-e", cluster.Url], Encoding.UTF8.GetBytes(cut), time: TimeProvider.System);

        run.Error.ShouldContain("piece 3 of");
        (run.Code, await cluster.RedisAsync($"SELECT {database}", "HLEN k")).ShouldBe((2, "+OK :5000 +OK "));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Readers_of_a_large_strong_value_see_the_old_one_or_the_restored_one()
    {
        await using LocalCluster cluster = await StartAsync(nodes: 3);
        var fenced = new StrongStep(StepKind.Put, "k"u8.ToArray()) { Value = "[0]"u8.ToArray(), ContentType = ContentTypes.Structured };
        await cluster.Node.ExecuteAsync(new StrongRequest(Buckets[1], [fenced with { FencingToken = 5 }]));
        string push = CommandOf(["RPUSH", "k", .. Enumerable.Repeat(new string('v', 500), 1000)]);
        await cluster.RedisAsync(["SELECT 16", .. Enumerable.Repeat(push, 12)]);
        await cluster.RunAsync("backup", "create", "--to", Backups);
        await cluster.RedisAsync(["SELECT 16", "DEL k", .. Enumerable.Repeat(push, 8)]);

        (Task restore, HashSet<string> lengths) = (cluster.RunAsync("restore", Backups), []);
        for (bool isOver = false; !isOver;)
        {
            isOver = restore.IsCompleted;
            lengths.Add(await cluster.RedisAsync("SELECT 16", "LLEN k"));
        }

        await restore;
        lengths.ShouldBe(["+OK :8000 +OK ", "+OK :12001 +OK "], ignoreOrder: true);
        (await cluster.Node.ExecuteAsync(new StrongRequest(Buckets[1], [fenced with { FencingToken = 4 }]))).Value.Succeeded.ShouldBeFalse();
        await cluster.RestartAsync();
        (await cluster.RedisAsync("SELECT 16", "RPUSH k last", "DBSIZE")).ShouldBe("+OK :12002 :1 +OK ");
    }

    [Fact]
    public async Task A_dry_run_names_the_changes_and_the_keys_that_the_cluster_cannot_take()
    {
        await using LocalCluster cluster = await StartAsync();
        await cluster.RedisAsync("MSET same 1 changed 1 deleted 1", $"SET large {new string('v', 5000)}");
        await cluster.RunAsync("backup", "create", "--to", Backups);
        await cluster.RedisAsync("MSET changed 2 later 2 large 2", "DEL deleted");
        await cluster.RestartAsync(new KvLimits(ValueBytesMax: 4096));

        CliRun refused = await cluster.TryAsync("restore", Backups, "--delete-others");
        CliRun dry = await cluster.TryAsync("restore", Backups, "--delete-others", "--partial", "--dry-run");

        refused.Code.ShouldBe(2);
        refused.Error.ShouldMatch("(?s)db0/large cannot be restored.*add --partial.*Nothing was changed");
        dry.Out.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ShouldBe(
            ["replace db0/changed", "add db0/deleted", "delete db0/later", "would restore 3 keys; 1 would fail; 0 have expired; 1 others would be deleted"],
            ignoreOrder: true);
        dry.Error.ShouldContain("db0/large cannot be restored: A value must have at most 4096 bytes");
        (dry.Code, await cluster.RedisAsync("MGET changed later deleted")).ShouldBe((7, "*3 $1 2 $1 2 $-1 +OK "));
        (await cluster.TryAsync("restore", Backups, "--delete-others", "--partial")).Code.ShouldBe(7);
        (await cluster.RedisAsync("MGET changed later large")).ShouldBe("*3 $1 1 $-1 $1 2 +OK ");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Values_of_all_sizes_up_to_their_limits_are_copied_under_any_settings_of_their_buckets()
    {
        int seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        await using LocalCluster old = await StartAsync(nodes: 3);
        KvLimits limits = old.Node.Limits;
        string[] names = ["hash", "list", "sorted", "fenced", "siblings", new('k', Size(limits.KeyBytesMax))];
        foreach ((int index, string bucket) in Buckets.Index())
        {
            (await old.RedisAsync(
                $"SELECT {16 * index}",
                FieldsOf("hash", Size(5000)),
                CommandOf("HSET", "hash", "binary", BytesOf(random, Size(limits.ValueBytesMax - 64))),
                CommandOf("RPUSH", "list", BytesOf(random, Size(limits.ValueBytesMax - 64)), "last"),
                CommandOf(["ZADD", "sorted", .. Enumerable.Range(0, Size(15_000)).SelectMany(member => new[] { $"{random.Next()}", $"m{member}" })]),
                CommandOf("SET", names[^1], BytesOf(random, Size(limits.ValueBytesMax))),
                $"EXPIRE {names[random.Next(3)]} 90000")).ShouldNotContain("-");
            for (int sibling = Size(limits.SiblingsMax); sibling > 0; sibling--)
                (await old.Node.PutAsync(EntryKey.FromText(bucket, "siblings"), new PutRequest(new byte[sibling]))).Error.ShouldBeNull();
        }

        var fenced = new StrongStep(StepKind.Put, "fenced"u8.ToArray()) { Value = new byte[limits.ValueBytesMax], FencingToken = 5 };
        (await old.Node.ExecuteAsync(new StrongRequest(Buckets[1], [fenced]))).Value.Succeeded.ShouldBeTrue();
        var lifetime = new BucketSettings { DefaultTtl = TimeSpan.FromSeconds(Size(1000)) };
        (await old.Node.Buckets.ConfigureAsync(Buckets[0], lifetime with { LastWriteWins = random.Next(2) == 0, W = random.Next(2, 4) })).Error.ShouldBeNull();
        (await old.Node.Buckets.ConfigureAsync(Buckets[1], lifetime)).Error.ShouldBeNull();

        await CheckCopiesAsync(old, names, nodes: 3);

        // Half are at their limit, and the others are of any magnitude below it.
        int Size(int max) => random.Next(2) == 0 ? max : (int)Math.Pow(max, random.NextDouble());
    }

    private static string BytesOf(Random random, int count) => new([.. Enumerable.Range(0, count).Select(_ => (char)random.Next(256))]);

    private static string FieldsOf(string key, int fields) =>
        CommandOf(["HSET", key, .. Enumerable.Range(0, fields).SelectMany(field => new[] { $"f{field}", new string('v', 100) })]);

    private static async Task<List<string>> ReadAsync(LocalCluster cluster, string[] names)
    {
        var values = new List<string>();
        foreach (EntryKey key in Buckets.SelectMany(bucket => names.Select(name => EntryKey.FromText(bucket, name))))
        {
            values.AddRange((await cluster.Node.GetAsync(key)).Value.Siblings.Select(one =>
                $"{key} {Convert.ToHexString(SHA256.HashData(one.Value.Span))[..8]} {one.ContentType} {one.WrittenAt:O} {one.ExpiresAt:O}").Order());
        }

        return values;
    }

    private async Task CheckCopiesAsync(LocalCluster old, string[] names, int nodes = 1)
    {
        List<string> before = await ReadAsync(old, names);
        before.ShouldNotBeEmpty();
        await old.RunAsync("backup", "create", "--to", Backups);
        await old.RunAsync("export", _files.File("all"), "--key-by-key");
        await old.RunAsync("export", _files.File("instant"));
        await using LocalCluster fresh = await StartAsync(nodes);
        foreach (var (cluster, command, source) in new[]
        {
            (old, "restore", "backups"), (old, "import", "all"), (fresh, "restore", "backups"), (fresh, "import", "instant"),
        })
        {
            await cluster.RunAsync(command, _files.File(source));
            List<string> after = await ReadAsync(cluster, names);
            after.Except(before).Concat(before.Except(after)).ShouldBeEmpty($"{command} {source}");
            after.Count.ShouldBe(before.Count);
        }
    }
}
