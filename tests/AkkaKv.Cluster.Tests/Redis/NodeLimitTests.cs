using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>The limits of one node, as Redis clients meet them.</summary>
public sealed class NodeLimitTests(ITestOutputHelper output)
{
    [Fact]
    public Task Redis_clients_see_the_limits_of_the_settings() => RunAsync(["--Store:MemoryBytesMax=8000000", "--Limits:ScriptTimeoutMillis=100"], port =>
    {
        using var redis = new RawClient(port);
        redis.Ask("set k v");
        string info = redis.Ask("info memory");

        info.ShouldContain("\nmaxmemory:8000000\r");
        long.Parse(Regex.Match(info, @"(?<=used_memory:)\d+").Value, CultureInfo.InvariantCulture).ShouldBeInRange(1, 4_000_000);
        redis.Ask("config get maxmemory").ShouldEndWith("$8000000");
        redis.Ask("eval 'while true do end' 0").ShouldContain("more than 100 ms (Limits:ScriptTimeoutMillis)");
    });

    [ToolFact("test $(ulimit -Hn) -ge 8000")]
    [Trait(Tier.Name, Tier.Full)]
    public Task Five_thousand_clients_stay_connected_and_one_script_deletes_their_keys() => RunAsync(["--Limits:ScriptTimeoutMillis=60000"], port =>
    {
        var clients = new List<RawClient>();
        try
        {
            for (int number = 0; number < 5000; number++)
            {
                clients.Add(new RawClient(port));
                clients[^1].Ask($"set k{number} v").ShouldBe("+OK");
            }

            clients.Count(client => client.Ask("ping") == "+PONG").ShouldBe(5000);
            clients[0].Ask("""eval "local n = 0 for _, k in ipairs(redis.call('keys', '*')) do n = n + redis.call('del', k) end return n" 0""")
                .ShouldBe(":5000");
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    });

    private Task RunAsync(string[] settings, Action<int> test) => ProcessCluster.RunAsync(
        output,
        RedisCluster.Shape with
        {
            Nodes = 1, HasLongTimeout = true, Settings = ["--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1", .. settings],
        },
        cluster =>
        {
            test(cluster.Nodes[0].ClientPort());
            return Task.CompletedTask;
        });
}
