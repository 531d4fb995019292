using AkkaKv.Cluster.Tests.Processes;
using static AkkaKv.Cluster.Tests.Redis.RawClient;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Ordinary sizes work, and a limit that Redis does not have never leaves half a transaction.</summary>
public sealed class SizeTests(ITestOutputHelper output, DefaultSizeCluster nodes) : IClassFixture<DefaultSizeCluster>
{
    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public Task A_refusal_that_Redis_would_not_make_aborts_the_transaction_or_the_script(int database) => RunAsync(database, client =>
    {
        string[] refused =
        [
            "setrange text 400000000 x", "srandmember jobs -1000000000", $"xgroup create s {new string('g', 9000)} 0 mkstream",
            $"sscan jobs 0 match {new string('p', 50_000)}", $"publish {new string('c', 50_000)} m", "migrate localhost 0 jobs 0 1",
        ];
        client.Ask("sadd jobs a b").ShouldBe(":2");
        foreach (string command in refused)
        {
            client.Pipeline("multi", "srem jobs a", command, "del jobs", "exec")[^1].ShouldStartWith("-E");
            client.Ask($"eval \"redis.call('spop','jobs') redis.pcall(unpack(ARGV)) return 1\" 1 jobs {command}").ShouldStartWith("-ERR");
            client.Ask($"eval \"redis.call('spop','jobs') pcall(redis.call,unpack(ARGV)) return 1\" 0 {command}").ShouldStartWith("-ERR");
            client.Ask("scard jobs").ShouldBe(":2", command[..8]);
        }

        client.Ask("eval \"redis.call('spop','jobs') redis.pcall('zadd','z',1,string.rep('j',17000000))\" 2 jobs z").ShouldStartWith("-ERR");
        client.Pipeline("multi", "incr jobs", "srem jobs a b", "exec")[^1].ShouldMatch(@"^\*2 -WRONGTYPE .* :2$");
    });

    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public Task A_backlog_is_read_and_renamed_in_a_transaction(int database) => RunAsync(database, client =>
    {
        string[] jobs = [.. Enumerable.Range(0, 3200).Select(number => $"{number}".PadLeft(1000, 'j'))];
        client.Pipeline([.. jobs.Chunk(50).Select(some => $"rpush l {string.Join(' ', some)}"), "set live v"])[^2].ShouldBe(":3200");

        client.Pipeline("multi", "del live", "rename l live", "exec")[^1].ShouldBe("*2 :1 +OK");

        RequireEqual(client.Pipeline("multi", "lrange live 0 -1", "del live", "exec")[^1], $"*2 *3200 ${string.Join(" $", jobs)} :1");
    });

    [Theory]
    [InlineData(0, 'j')]
    [InlineData(0, '\xff')]
    [InlineData(16, '\xff')]
    public Task Members_and_fields_have_more_than_a_mebibyte_of_any_bytes(int database, char letter) => RunAsync(database, client =>
    {
        foreach (string job in new[] { 3055, 4082, 100_000, 1_200_000 }.Select(bytes => new string(letter, bytes)))
        {
            client.Pipeline(Resp("rpush", "q", job), Resp("sadd", "s", job), Resp("hset", "h", job, job)).ShouldBe([":1", ":1", ":1"]);
            client.Ask("eval \"return redis.call('zadd',KEYS[2],1,redis.call('lpop',KEYS[1]))\" 2 q z").ShouldBe(":1");
            RequireEqual(client.Ask("zrangebyscore z 0 1"), $"*1 ${job}");
            RequireEqual(client.Ask("hgetall h"), $"*2 ${job} ${job}");
            RequireEqual(client.Ask("spop s"), $"${job}");
            client.Pipeline(Resp("zrem", "z", job), Resp("hdel", "h", job)).ShouldBe([":1", ":1"]);
        }

        client.Ask(Resp("sadd", "s", new string(letter, (16 << 20) + 1))).ShouldContain("at most 16777216 bytes");
    });

    [Theory]
    [Trait(Tier.Name, Tier.Full)]
    [InlineData(0, '\xff')]
    [InlineData(16, 'j')]
    public Task Members_of_16_MiB_are_copied_exported_and_read_after_a_restart(int database, char letter) => ProcessCluster.RunAsync(
        output, RedisCluster.Shape with { Settings = ["--Limits:RequestTimeoutMillis=30000"] }, async cluster =>
    {
        string[] jobs = [.. "ab".Select(first => first + new string(letter, (16 << 20) - 1))];
        using var client = new RawClient(cluster.Nodes[1].ClientPort());
        await cluster.Nodes[2].KillAsync();
        client.Ask($"select {database}");
        Array.ForEach(jobs, job => client.Ask(Resp("zadd", "z", "1", job)).ShouldBe(":1"));
        await cluster.Nodes[2].RestartAsync();
        await cluster.WaitWholeAsync();
        client.Ask("rename z retries").ShouldBe("+OK");
        await Moving.SameData.ExpectAsync(cluster, 0, "export", "all.jsonl");
        client.Ask("del retries").ShouldBe(":1");
        await Moving.SameData.ExpectAsync(cluster, 0, "import", "all.jsonl");
        await cluster.Nodes[0].KillAsync();

        RequireEqual(client.Ask("zrangebyscore retries 0 1 limit 0 1"), $"*1 ${jobs[0]}");
        client.Ask(Resp("zrem", "retries", jobs[0])).ShouldBe(":1");
        RequireEqual(client.Ask("zpopmin retries"), $"*2 ${jobs[1]} $1");
    });

    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public Task A_string_has_16_MiB_and_a_larger_one_keeps_its_connection(int database) => RunAsync(database, client =>
    {
        string value = new('v', 16 << 20);
        client.Ask(Resp("set", "k", value)).ShouldBe("+OK");
        client.Ask($"setrange k {(database == 0 ? 64 : 16) << 20} v").ShouldContain("Limits:ValueBytesMax");
        string[] replies = client.Pipeline("multi", "del k", Resp("set", "k", value + value, "nx"), "exec");
        (replies[2].Contains("Limits:ValueBytesMax", StringComparison.Ordinal), replies[3][..10]).ShouldBe((true, "-EXECABORT"));
        RequireEqual(client.Ask("get k"), $"${value}");
        client.Pipeline("setbit bits 100000000 1", "getbit bits 100000000").ShouldBe([":0", ":1"]);
    });

    [Theory]
    [InlineData(0, "db0")]
    [InlineData(16, "strong:db16")]
    public Task A_write_of_very_many_elements_is_refused_by_every_protocol(int database, string bucket) => RunAsync(database, client =>
    {
        string[] members = [.. Enumerable.Range(0, 270_000).Select(number => $"{number:D10}")];
        client.Ask(Resp(["rpush", "l", .. Enumerable.Repeat("1", 400_000)])).ShouldContain("arguments");
        using var http = new HttpClient();
        foreach (IEnumerable<string> values in new[] { members.Select(one => $"\"{one}\""), Enumerable.Repeat("1", 4_000_000) })
        {
            using var push = new HttpRequestMessage(HttpMethod.Post, new Uri(nodes.Cluster.Nodes[0].Url, $"/kv/{bucket}/l"));
            push.Content = new StringContent($$"""[{"op":"push","path":"","values":[{{string.Join(',', values)}}]}]""", null, "application/json");
            using HttpResponseMessage response = http.Send(push);
            using var problem = new StreamReader(response.Content.ReadAsStream());
            problem.ReadToEnd().ShouldContain("more than 262144 elements");
        }

        client.Ask("exists l").ShouldBe(":0");
    });

    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    public Task One_SADD_takes_70000_members(int database) => RunAsync(database, client =>
    {
        string[] members = [.. Enumerable.Range(0, 70_000).Select(number => $"{number * 2654435761L:D36}")];
        client.Pipeline(Resp(["sadd", "s", .. members]), "scard s", $"sismember s {members[777]}").ShouldBe([":70000", ":70000", ":1"]);
    });

    // Only this test depends on the speed of the machine.
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task The_largest_requests_end_within_the_default_timeout()
    {
        await using var defaults = new DefaultSizeCluster { Settings = [] };
        await defaults.InitializeAsync();
        var tests = new SizeTests(output, defaults);
        foreach (int database in new[] { 0, 16 })
        {
            await tests.A_backlog_is_read_and_renamed_in_a_transaction(database);
            await tests.Members_and_fields_have_more_than_a_mebibyte_of_any_bytes(database, '\xff');
            await tests.A_string_has_16_MiB_and_a_larger_one_keeps_its_connection(database);
            await tests.One_SADD_takes_70000_members(database);
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_reply_in_a_transaction_or_a_script_has_60_MiB() => RunAsync(0, client =>
    {
        for (int count = 1; count <= 60; count++)
            client.Ask(Resp("rpush", "l", new string('j', 1 << 20))).ShouldBe($":{count}");

        client.Pipeline("multi", "lrange l 0 -1", "exec")[^1].Count(letter => letter == 'j').ShouldBe(60 << 20);
        client.Ask("eval \"return redis.call('lrange',KEYS[1],0,-1)\" 1 l")[..7].ShouldBe("*60 $jj");
    });

    private static void RequireEqual(string reply, string expected) => (reply == expected).ShouldBeTrue(reply[..Math.Min(300, reply.Length)]);

    private Task RunAsync(int database, Action<RawClient> test) => nodes.Cluster.RunAsync(output, cluster =>
    {
        using var client = new RawClient(cluster.Nodes[1].ClientPort());
        client.Pipeline($"select {database}", "del l live q s h z k bits jobs").ShouldAllBe(reply => reply[0] != '-');
        test(client);
        return Task.CompletedTask;
    });
}

/// <summary>Three nodes with the default size of segments, and so with the default limit of values.</summary>
public sealed class DefaultSizeCluster : IAsyncLifetime
{
    internal ProcessCluster Cluster { get; private set; } = null!;

    internal string[] Settings { get; init; } = ["--Limits:RequestTimeoutMillis=30000"];

    public async ValueTask InitializeAsync() => Cluster = await ProcessCluster.StartAsync(RedisCluster.Shape with { Settings = Settings });

    public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
}
