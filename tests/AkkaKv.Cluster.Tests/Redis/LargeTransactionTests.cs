using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Transactions up to the limits are atomic, and larger ones are refused whole.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class LargeTransactionTests(ITestOutputHelper output)
{
    // The runtime takes three quarters of a container.
    private const long HeapOf4GiB = 3L << 30;

    private static readonly string Value = new('v', 100);

    [Fact]
    public Task A_command_on_10001_keys_is_never_seen_half_done() => RunAsync(HeapOf4GiB, async (cluster, writer) =>
    {
        string[] keys = KeysOf("k", 10_001);
        using RawClient reader = Connect(cluster, 1);
        reader.Ask(RawClient.Resp(["rpush", "names", .. keys]));
        Task writes = Task.Run(() =>
        {
            for (int round = 0; round < 3; round++)
            {
                writer.Ask(WriteOf("msetnx", keys, $"first{round}")).ShouldBe(":1");
                writer.Ask(WriteOf("mset", keys, $"second{round}")).ShouldBe("+OK");
                writer.Ask(RawClient.Resp(["del", .. keys])).ShouldBe(":10001");
            }
        });

        for (int read = 0; read < 4 || !writes.IsCompleted; read++)
        {
            string[] reply = reader.Ask(read % 2 == 0 ? RawClient.Resp(["mget", .. keys]) : "sort names by nosort get *").Split(' ');
            (reply[0], reply.Skip(1).Distinct().Count()).ShouldBe(("*10001", 1), reply[1]);
        }

        await writes;
    });

    [Fact]
    public Task The_bulk_writes_of_clients_run() => RunAsync(HeapOf4GiB, (_, client) =>
    {
        string[] cached = KeysOf("cached", 10_001);
        string fields = string.Join(' ', Enumerable.Range(0, 40).Select(field => $"f{field} 1"));

        Exec(client, KeysOf("k", 50_000).Select(key => $"set {key} {Value}")).ShouldBe(Repeated("+OK", 50_000));
        Exec(client, [WriteOf("mset", cached, Value), .. cached.Select(key => $"expire {key} 300")]).ShouldStartWith("*10002 +OK :1 :1");
        Exec(client, KeysOf("job", 9500).Select(key => $"hset {key} {fields}")).ShouldBe(Repeated(":40", 9500));
        Exec(client, Enumerable.Range(0, 35_000).Select(at => $"rpush queue {at}")).ShouldEndWith(" :34999 :35000");
        client.Ask(RawClient.Resp("set", "bits", new string('\xff', 1 << 20)));
        Exec(client, Enumerable.Range(0, 300).Select(at => $"getbit bits {at * 27_000}")).ShouldBe(Repeated(":1", 300));

        client.Pipeline("dbsize", "hlen job9499", "lindex queue -1").ShouldBe([":69503", ":40", "$34999"]);
        return Task.CompletedTask;
    });

    [Fact]
    public Task A_million_commands_run_on_one_key() => RunMillionCommandsAsync(keys: 1);

    [Fact]
    public Task A_million_commands_run_on_200000_keys() => RunMillionCommandsAsync(keys: 200_000);

    private Task RunMillionCommandsAsync(int keys) => RunAsync(HeapOf4GiB, (_, client) =>
    {
        Exec(client, Enumerable.Range(0, 1_000_000).Select(at => $"rpush k{at % keys} {at:d56}")).ShouldEndWith($" :{1_000_000 / keys}");

        client.Pipeline("dbsize", $"lindex k{keys - 1} -1").ShouldBe([$":{keys}", $"${999_999:d56}"]);
        return Task.CompletedTask;
    });

    [Theory]
    [InlineData("set", 64, ":64")]
    [InlineData("set", 1, ":1")]
    [InlineData("rpush", 1, ":1")]
    public Task Values_of_64_MiB_run_however_they_are_spread(string command, int keys, string size) => RunAsync(HeapOf4GiB, (_, client) =>
    {
        string replies = Exec(client, Enumerable.Range(0, 64).Select(at => RawClient.Resp(command, $"k{at % keys}", new('v', 1 << 20))));

        replies.ShouldEndWith(command == "set" ? " +OK" : " :64");
        client.Ask("dbsize").ShouldBe(size);
        return Task.CompletedTask;
    });

    [Fact]
    public Task A_MULTI_of_200000_SETs_is_whole_or_absent_after_a_kill_of_its_coordinator_or_of_all_nodes() =>
        KillDuringMultiAsync([[0], [0, 1, 2]]);

    [Fact]
    public Task A_MULTI_of_200000_SETs_is_whole_or_absent_after_a_kill_of_another_node() => KillDuringMultiAsync([[1], [2]]);

    /// <param name="kills">The indexes of the nodes that each round kills. Node 0 coordinates, and any node may be the primary.</param>
    private Task KillDuringMultiAsync(int[][] kills) => RunAsync(HeapOf4GiB, async (cluster, first) =>
    {
        (int seed, string[] keys) = (Random.Shared.Next(), KeysOf("k", 200_000));
        var random = new Random(seed);
        Exec(first, keys.Select(key => $"set {key} 0")).ShouldBe(Repeated("+OK", keys.Length));
        (long whole, string before) = (await CommitsAsync(), "$0");

        for (int round = 1; round <= kills.Length; round++)
        {
            NodeProcess[] victims = [.. kills[round - 1].Select(index => cluster.Nodes[index])];
            (long start, long commits) = (await CommitsAsync(), random.NextInt64(whole));
            output.WriteLine($"seed {seed}, round {round}: the kill comes after {commits} of about {whole} commits of a store");
            using RawClient client = Connect(cluster, 0);
            Task<string> exec = Task.Run(() => Exec(client, keys.Select(key => $"set {key} {round}")));
            await Wait.UntilAsync("the kill is due", async () => exec.IsCompleted || await CommitsAsync() - start >= commits);
            await Task.WhenAll(victims.Select(static node => node.KillAsync()));
            await Task.WhenAll(victims.Select(static node => node.RestartAsync()));
            await ((Task)exec).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

            string found = (await ReadAllAsync(cluster, keys)).ShouldHaveSingleItem();
            string reply = exec.IsCompletedSuccessfully ? await exec : "-INDETERMINATE";
            string[] allowed = reply[0] == '*' ? [$"${round}"] : reply.StartsWith("-INDETERMINATE", StringComparison.Ordinal) ? [before, $"${round}"] : [before];
            output.WriteLine($"EXEC: {reply[..Math.Min(reply.Length, 14)]}; all keys: {found}");
            (before = found).ShouldBeOneOf(allowed);
        }

        async Task<long> CommitsAsync() => (await cluster.Nodes[1].MetricAsync("akkakv_store_commits")).Single();
    });

    [Fact]
    public Task Just_above_each_limit_a_small_node_refuses_and_keeps_serving() => RunAsync(512 << 20, (_, client) =>
    {
        const int KeysMax = 43_690, CommandsMax = 174_762, BytesMax = 44_739_242;
        string large = RawClient.Resp("set", "k", new('v', 1 << 20));

        RefusalOf(KeysOf("k", KeysMax + 1).Select(key => $"set {key} 1")).ShouldContain($"at most {KeysMax} keys");
        RefusalOf(Enumerable.Repeat("incr k", CommandsMax + 1)).ShouldContain($"at most {CommandsMax} commands");
        RefusalOf(Enumerable.Repeat(large, (BytesMax >> 20) + 1)).ShouldContain($"at most {BytesMax} bytes");
        client.Ask(WriteOf("mset", KeysOf("k", KeysMax + 1), "1")).ShouldStartWith($"-ERR a transaction must have at most {KeysMax} keys");
        client.Ask(RawClient.Resp(["watch", .. KeysOf("k", KeysMax + 1)])).ShouldContain($"at most {KeysMax} keys");
        client.Pipeline("unwatch", "dbsize").ShouldBe(["+OK", ":0"]);

        Exec(client, KeysOf("k", KeysMax).Select(key => $"set {key} {Value}")).ShouldBe(Repeated("+OK", KeysMax));
        Exec(client, Enumerable.Repeat("incr k", CommandsMax)).ShouldEndWith($" :{CommandsMax}");
        return Task.CompletedTask;

        string RefusalOf(IEnumerable<string> commands)
        {
            string refusal = Queue(client, commands).ShouldHaveSingleItem();
            client.Ask("exec").ShouldStartWith("-EXECABORT");
            refusal.ShouldStartWith("-ERR ");
            refusal.ShouldNotContain("retry");
            return refusal;
        }
    });

    private static string[] KeysOf(string prefix, int count) => [.. Enumerable.Range(0, count).Select(at => $"{prefix}{at}")];

    private static string WriteOf(string command, string[] keys, string value) =>
        RawClient.Resp([command, .. keys.SelectMany(key => new[] { key, value })]);

    private static string Repeated(string reply, int count) => $"*{count} {string.Join(' ', Enumerable.Repeat(reply, count))}";

    private static RawClient Connect(ProcessCluster cluster, int node) => new(cluster.Nodes[node].ClientPort(), timeout: 5 * Wait.Long);

    /// <returns>The refusals.</returns>
    private static string[] Queue(RawClient client, IEnumerable<string> commands) =>
        [.. commands.Prepend("multi").Chunk(1000).SelectMany(client.Pipeline).Where(static reply => reply[0] != '+')];

    private static string Exec(RawClient client, IEnumerable<string> commands)
    {
        Queue(client, commands).ShouldBeEmpty();
        return client.Ask("exec");
    }

    /// <returns>The distinct values.</returns>
    private static async Task<string[]> ReadAllAsync(ProcessCluster cluster, string[] keys)
    {
        await cluster.WaitWholeAsync();
        using RawClient reader = Connect(cluster, 1);
        string reply = await Wait.ForAsync(
            "all keys are read",
            () => Task.FromResult(reader.Ask(RawClient.Resp(["mget", .. keys])) is ['*', ..] all ? all : null),
            5 * Wait.Long);
        return [.. reply.Split(' ').Skip(1).Distinct()];
    }

    private Task RunAsync(long heapBytes, Func<ProcessCluster, RawClient, Task> test) => ProcessCluster.RunAsync(
        output,
        RedisCluster.Shape with { Settings = [], Wrapper = (_, _) => ["env", $"DOTNET_GCHeapHardLimit=0x{heapBytes:x}"] },
        async cluster =>
        {
            using RawClient client = Connect(cluster, 0);
            await test(cluster, client);
        });
}
