using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Random transactions and blocked clients on several nodes get the same replies as from one redis-server.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class TransactionsAsInRedisTests(ITestOutputHelper output, SharedCluster shared)
{
    private const string Tool = "redis-server --version | grep v=7.0";

    // Each capital letter is drawn from its choices.
    private static readonly string[] Forms = """
        set K V|get K|incr K|append K V|mset K V K V|msetnx K V K V|mget K K K|del K K|exists K K|rename K K|renamenx K K|copy K K db D
        move K D|select D|expireat K 4000000000|expiretime K|persist K|type K|rpush L V V|lpop L|lrange L 0 -1|lmove L L left right
        rpoplpush L L|lmpop 2 L L right count 2|rename L L|sadd S V V|srem S V|smove S S V|sunionstore S S S|sinterstore S S S|scard S
        sintercard 2 S S|zunionstore z 2 S z|zrange z 0 -1 withscores|zadd z 1 V|sort L alpha store L|bitop or K K K|lcs K K|hincrby h V 1
        ping|echo V|publish c V|unwatch|eval "redis.call('rpush', 'l1', 'x') return redis.pcall('incr', 'a')" 1 K
        eval "return {redis.pcall('lmove', 'l1', 'l2', 'left', 'left'), redis.pcall('rename', 'b', 'a'), redis.pcall('get', 'a')}" 2 L K
        """.Split('|', '\n');

    private static readonly string[] Waits =
    [
        "blpop Q 0", "brpop Q Q 0", "blmove Q out left right 0", "brpoplpush q1 q3 0", "blpop q3 Q 0", "blmpop 0 2 Q Q left count 2", "bzpopmin z 0",
        "blmove Q Q left right 0", "brpoplpush Q Q 0",
    ];

    private static readonly string[] Pushes =
    [
        "rpush Q V", "lpush Q V V V", "zadd z 1 V 2 V", "lpop Q", "del Q z", "rpush new V V;rename new Q", "multi;rpush q1 V;lpop q1;exec",
        "multi;incr n;rpush Q V;exec", "eval \"return redis.call('rpush', 'Q', 'x')\" 0", "set z text;del z",
        "multi;rpush Q V V;lpush Q V;exec",
    ];

    private static readonly Dictionary<string, string[]> Choices = new(StringComparer.Ordinal)
    {
        ["K"] = ["a", "b", "{t}a", "{t}b"],
        ["L"] = ["l1", "l1", "l2", "l2", "{t}l", "b"],
        ["S"] = ["s1", "s1", "s2", "s2", "{t}s", "{t}b"],
        ["V"] = ["1", "-7", "x", "9223372036854775807"],
        ["D"] = ["0", "0", "16", "16", "99"],
        ["Q"] = ["q1", "q2"],
    };

    [ToolFact(Tool)]
    public Task Transactions_on_ordinary_and_strong_keys_have_the_same_replies() => RunAsync((random, connect) =>
    {
        using Twin first = connect(0), second = connect(1);
        second.Redis.Ask("hello 3");
        second.Ours.Ask("hello 3");
        for (int round = 0; round < 600; round++)
        {
            (Twin one, Twin other) = round % 2 == 0 ? (first, second) : (second, first);
            one.Compare(Draw(random, ["watch K", "watch L S", "ping", "ping"]));
            other.Compare(Draw(random, Forms));
            IEnumerable<string> queued = Enumerable.Range(0, random.Next(7))
                .Select(_ => Draw(random, random.Next(20) > 0 ? Forms : ["blpop L L 0", "blmove L L left left 0", "get", "multi", "flushdb"]));
            one.Compare(["multi", .. queued, random.Next(10) > 0 ? "exec" : "discard"]);
        }
    });

    [ToolFact(Tool)]
    public Task Blocked_clients_are_served_in_the_same_order() => RunAsync((random, connect) =>
    {
        Twin[] writers = [connect(0), connect(1), connect(2)], workers = [.. Enumerable.Range(0, 6).Select(at => connect(at % 3))];
        HashSet<Twin> blocked = [];
        for (int round = 0; round < 600; round++)
        {
            (Twin worker, Twin writer) = (workers[random.Next(6)], writers[random.Next(3)]);
            if (blocked.Add(worker))
                worker.Send(Draw(random, Waits));
            else
                writer.Compare(Draw(random, Pushes).Split(';'));

            // Redis has run the earlier commands of all connections when it answers a second one.
            writer.Redis.Ask("ping");
            blocked.RemoveWhere(one => !writer.Redis.Ask($"client list id {one.Id}").Contains("flags=b", StringComparison.Ordinal) && one.CompareReply());
            for (int node = 0; node < 3; node++)
                AtomicCommandTests.AwaitBlocked(writers[node].Ours, workers.Where((one, at) => at % 3 == node && blocked.Contains(one)).Count());
            writer.Compare("lrange q1 0 -1", "lrange q2 0 -1", "lpop q3 9", "lpop out 9");
        }

        Array.ForEach([.. writers, .. workers], twin => twin.Dispose());
    });

    private static string Draw(Random random, string[] forms) => SameAsRedisTests.Draw(random, forms, Choices);

    private Task RunAsync(Action<Random, Func<int, Twin>> test) => shared.RunAsync(output, async cluster =>
    {
        (int port, int seed) = (FreePorts.Take(1)[0], 1);
        await using var server = ChildProcess.Start(["redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--databases", "32", "--save", ""], cluster.Work.Path);
        await server.WaitForTextAsync("Ready to accept");
        output.WriteLine($"seed {seed}");
        List<string> sent = [];
        test(new Random(seed), node => new Twin(new(port), new(cluster.Nodes[node].ClientPort()), sent));
    });

    private sealed record Twin(RawClient Redis, RawClient Ours, List<string> Sent) : IDisposable
    {
        public string Id { get; } = Redis.Ask("client id")[1..];

        public void Send(params string[] commands)
        {
            Sent.Add($"{Id}: {string.Join("; ", commands)}");
            Redis.Send(commands);
            Ours.Send(commands);
        }

        public void Compare(params string[] commands)
        {
            Send(commands);
            Array.ForEach(commands, _ => CompareReply());
        }

        public bool CompareReply()
        {
            Ours.Read().ShouldBe(Redis.Read(), $"after {Sent.Count} lines:\n{string.Join('\n', Sent.TakeLast(8))}");
            return true;
        }

        public void Dispose()
        {
            Redis.Dispose();
            Ours.Dispose();
        }
    }
}
