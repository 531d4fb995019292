using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Clients cannot tell that transactions share a commit, or that a script has not waited for a write.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class SharedCommitTests(ITestOutputHelper output, SharedCluster shared)
{
    private const int Rounds = 10;
    private const string Count = """eval "redis.call('incr', 'twin') return redis.call('incr', KEYS[1])" 1 n""";
    private const string Stopped = """eval "redis.call('incr', KEYS[1]) string.rep('x', 2^40)" 1 n""";
    private const string Failing = """eval "redis.call('lpush', 'text', 1) redis.call('incr', KEYS[1])" 1 n""";

    [Theory]
    [InlineData("redis.call('incr', KEYS[1]) redis.call('lpush', 'text', 1) redis.call('incr', KEYS[1])", "^-WRONGTYPE")]
    [InlineData("local c = redis.call c('incr', KEYS[1]) c('lpush', KEYS[2], 1) c('incr', KEYS[1])", "^-WRONGTYPE")]
    [InlineData("if not pcall(function() redis.call('incr', KEYS[2]) end) then return redis.call('incr', KEYS[1]) end", "^:1$")]
    [InlineData("local t = {redis.call('incr', KEYS[1]); redis.call('incrby', 'other', 5)} return t", "^.2 :1 :5$")]
    [InlineData("redis.call('incr', KEYS[1]) redis.call('append', KEYS[2], 'x') return redis.call('strlen', KEYS[2])", "^:5002$")]
    public Task A_write_whose_reply_is_dropped_has_its_effect_or_its_error_in_its_place(string script, string expected) => RunAsync(clients =>
    {
        clients[0].Pipeline("set text a", "setrange large 5000 a");

        clients[0].Ask($"eval \"{script}\" 2 n large").ShouldMatch(expected);

        clients[1].Ask("get n").ShouldBe("$1");
    });

    [Fact]
    public Task A_failure_concerns_only_its_own_script_and_each_other_one_runs_once_in_its_order() => RunAsync(clients =>
    {
        clients[0].Ask("set text a");
        List<string> counts = [];
        for (int round = 0; round < Rounds; round++)
        {
            (string odd, string error) = round % 2 == 0 ? (Stopped, "of memory") : (Failing, "WRONGTYPE");
            foreach ((int at, RawClient client) in clients.Index())
                client.Send(at == round ? [Count, odd, Count] : [Count, Count]);
            foreach ((int at, RawClient client) in clients.Index())
            {
                counts.Add(client.Read().PadLeft(5));
                if (at == round)
                    client.Read().ShouldContain(error);
                counts.Add(client.Read().PadLeft(5));
                counts[^2..].ShouldBeInOrder(SortDirection.Ascending, StringComparer.Ordinal);
            }
        }

        counts.ShouldBe(Enumerable.Range(1, counts.Count).Select(count => $":{count}".PadLeft(5)), ignoreOrder: true);
        clients[0].Ask("mget n twin").ShouldBe($"*2 ${counts.Count} ${counts.Count}");
    });

    [Fact]
    public Task A_blocked_client_is_served_between_two_pipelined_scripts() => RunAsync(clients =>
    {
        for (int round = 0; round < Rounds; round++)
        {
            clients[0].Send("blpop q 0");
            AtomicCommandTests.AwaitBlocked(clients[3], 1);

            // Only in every other round does the first script declare its key.
            string keys = round % 2 == 0 ? "1 q" : "1 n";
            clients[1].Pipeline($"eval \"redis.call('get', KEYS[1]) redis.call('rpush', 'q', 'x')\" {keys}", "eval \"return redis.call('lpop', 'q')\" 0")
                .ShouldBe(["$-1", "$-1"]);

            clients[0].Read().ShouldEndWith("$x");
        }
    });

    [Fact]
    public Task A_listing_in_a_script_has_the_keys_of_the_script_before_it() => RunAsync(clients =>
        clients[0].Pipeline(Count, """eval "return redis.call('keys', 'twi*')" 0""").ShouldBe([":1", "*1 $twin"]));

    [Fact]
    public Task The_scripts_of_one_node_publish_in_the_order_of_their_writes() => RunAsync(clients =>
    {
        RawClient[] writers = [.. clients.Where((_, at) => at % 3 == 0)];
        clients[1].Ask("subscribe counts");
        for (int round = 0; round < Rounds; round++)
        {
            Array.ForEach(writers, one => one.Send("""eval "redis.call('publish', 'counts', redis.call('incr', KEYS[1]))" 1 n"""));
            Array.ForEach(writers, one => one.Read().ShouldBe("$-1"));
        }

        for (int count = 1; count <= Rounds * writers.Length; count++)
            clients[1].Read().ShouldEndWith($"${count}");
    });

    private Task RunAsync(Action<RawClient[]> test) => shared.RunAsync(output, cluster =>
    {
        RawClient[] clients = [.. Enumerable.Range(0, 12).Select(at => new RawClient(cluster.Nodes[at % 3].ClientPort()))];
        try
        {
            test(clients);
            return Task.CompletedTask;
        }
        finally
        {
            Array.ForEach(clients, client => client.Dispose());
        }
    });
}
