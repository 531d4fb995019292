using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Ring;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Server.Tests.Backups;

public sealed class BucketTests
{
    [Fact]
    public async Task Settings_and_emptyings_survive_a_restart_and_a_restore()
    {
        using var files = new ScratchDirectory();
        await using LocalCluster old = await LocalCluster.StartAsync();
        await using LocalCluster fresh = await LocalCluster.StartAsync();
        await old.RedisAsync("set gone 1", "set kept 1");
        (await old.TryAsync("bucket", "empty", "db0")).Error.ShouldContain("all keys of db0 (2)");
        (await old.RunAsync("bucket", "empty", "db0", "--yes")).Trim().ShouldBe("emptied db0");
        await old.RedisAsync("set kept 2");
        await old.RunAsync("bucket", "set", "db0", "--ttl", "90m", "--evict-above", "1.5GiB", "--history", "2h");
        await old.RunAsync("bucket", "set", "db0", "--lww", "true");
        await old.RunAsync("bucket", "set", "unused");

        await old.RunAsync("backup", "create", "--to", files.File("backups"));
        await old.RestartAsync();
        await fresh.RunAsync("restore", files.File("backups"));

        foreach (LocalCluster cluster in new[] { old, fresh })
        {
            (await cluster.RedisAsync("get gone", "get kept", "ttl kept", "keys *")).ShouldBe("$-1 $1 2 :-1 *1 $4 kept +OK ");
            (await cluster.RunAsync("bucket", "list")).ShouldMatch(@"db0 +1 +\S+ B +1 +1 +1 +last write wins +90m +1.5 GiB +2h\s+unused +0");
            (await cluster.RedisAsync("config get maxmemory-policy", "select 1", "info memory")).ShouldMatch("allkeys-lru.*noeviction");
            await cluster.RunAsync("bucket", "set", "db0", "--evict-above", "none");
            (await cluster.RedisAsync("config get maxmemory-policy")).ShouldContain("noeviction");
            await cluster.RunAsync("bucket", "reset", "db0");
            JsonNode.Parse(await cluster.RunAsync("bucket", "show", "db0", "-o", "json"))!["settings"].ShouldBeNull();
        }
    }

    [Fact]
    public async Task Each_flush_empties_its_databases()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await cluster.RedisAsync("set a 1", "select 1", "rpush a 1");
        (await cluster.Node.PutAsync(EntryKey.FromText("strong:db16", "a"), new PutRequest("1"u8.ToArray()))).Error.ShouldBeNull();

        (await cluster.RedisAsync("flushdb", "dbsize", "incr a", "select 1", "llen a", "flushall")).ShouldBe("+OK :0 :1 +OK :1 +OK +OK ");
        (await cluster.MemcachedAsync("set m 0 0 1", "x", "flush_all", "get m")).ShouldBe("STORED OK END ");

        (await cluster.Node.Buckets.ListAsync()).Value.ShouldBeEmpty();
        cluster.Node.Ring!.Buckets.IsRetired("db15").ShouldBeTrue();
    }

    [Theory]
    [InlineData("db0", 0)]
    [InlineData("strong:db16", 16)]
    public async Task A_write_without_an_expiry_gets_the_default_and_an_update_keeps_a_named_one(string bucket, int database)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        await cluster.RunAsync("bucket", "set", bucket, "--ttl", "1h");
        PutRequest update = new Update().Increment("/n", 1).ToPut();

        await cluster.RedisAsync(
            $"select {database}", "set set v", "hset hash f v", "set named 1 ex 7200", "incr named", "rpush lasting v", "persist lasting",
            "mset one v other v");
        await PutAsync("put", new PutRequest("v"u8.ToArray()));
        await PutAsync("updated", update);
        await PutAsync("kept", update with { ExpiresAt = DateTimeOffset.UtcNow.AddHours(3) });
        await PutAsync("kept", update);
        await PutAsync("freed", update);
        await PutAsync("freed", new PutRequest("""[{"op":"expire","path":"","ttl":null}]"""u8.ToArray(), ContentTypes.Update));

        string[] names = ["set", "hash", "one", "other", "put", "updated", "named", "kept", "lasting", "freed"];
        var reads = await ((IAkkaKvNode)cluster.Node).GetManyAsync([.. names.Select(name => EntryKey.FromText(bucket, name))]);
        reads.Select(read => (int)Math.Round((read.Value.Siblings[0].ExpiresAt - DateTimeOffset.UtcNow)?.TotalHours ?? -1))
            .ShouldBe([1, 1, 1, 1, 1, 1, 2, 3, -1, -1]);

        async Task PutAsync(string name, PutRequest put) => (await cluster.Node.PutAsync(EntryKey.FromText(bucket, name), put)).Error.ShouldBeNull();
    }

    [Fact]
    public async Task Commands_and_other_flushes_succeed_while_a_database_is_flushed()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(nodes: 3);
        Task<KvError?[][]> flushes = Task.WhenAll(cluster.Nodes.Select(async node =>
            new[] { (await node.Buckets.EmptyAsync("db0")).Error, (await node.Buckets.EmptyAsync("db0")).Error }));

        while (!flushes.IsCompleted)
            (await cluster.RedisAsync("incr a", "get a", "mset b 1 c 1", "rpush d 1", "dbsize")).ShouldNotMatch("-[A-Z]");

        (await flushes).SelectMany(errors => errors).ShouldAllBe(error => error == null);
    }

    [Theory]
    [InlineData("b --w 2", "W")]
    [InlineData("strong:b --r 1", "majorities")]
    [InlineData("b~1", "must consist of")]
    [InlineData("..", "bucket")]
    [InlineData("b --ttl 0.1ms", "1 ms")]
    [InlineData("strong:b --evict-above 1GB", "cannot evict")]
    [InlineData("b --history 31d", "30 days")]
    [InlineData("b --history 999ms", "1 second")]
    [InlineData("b --evict-above 100", "a size with its unit")]
    [InlineData("b --evict-above 0.1B", "a size with its unit")]
    [InlineData("b --evict-above 99999999TB", "a size with its unit")]
    [InlineData("strong:_akkakv", "_akkakv")]
    public async Task Invalid_settings_are_refused_with_their_cause(string arguments, string cause)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();

        CliRun run = await cluster.TryAsync(["bucket", "set", .. arguments.Split(' ')]);

        run.Error.ShouldContain(cause, Case.Sensitive);
        (await cluster.Node.Buckets.ListAsync()).Value.ShouldBeEmpty();
    }
}
