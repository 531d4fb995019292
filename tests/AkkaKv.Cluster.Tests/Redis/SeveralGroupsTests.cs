using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>On five nodes the transactions of several clients share a commit, and none of them can tell.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class SeveralGroupsTests(ITestOutputHelper output)
{
    private const int Rounds = 12;
    private const string Keys = "4 n a b c";
    private const string Count = $"""eval "for at = 2, 4 do redis.call('incr', KEYS[at]) end return redis.call('incr', KEYS[1])" {Keys}""";

    private static readonly (string Command, string Reply)[] Odd =
    [
        ($"""eval "redis.call('incr', KEYS[1]) string.rep('x', 2^40)" {Keys}""", "of memory"),
        ($"""eval "redis.call('lpush', 'text', 1) redis.call('incr', KEYS[1])" {Keys}""", "WRONGTYPE"),
        ("sort n store a", "WRONGTYPE"),
        ("lmove a b left left", "WRONGTYPE"),
    ];

    [Fact]
    public Task A_failure_concerns_only_its_own_client_and_each_script_runs_once() => ProcessCluster.RunAsync(
        output, RedisCluster.Shape with { Nodes = 5 }, cluster => Task.Run(() => Run(cluster)));

    private static void Run(ProcessCluster cluster)
    {
        RawClient[] clients = [.. Enumerable.Range(0, Rounds).Select(at => new RawClient(cluster.Nodes[at % 5].ClientPort()))];
        clients[0].Ask("set text a");
        List<string> counts = [clients[0].Ask(Count)];
        for (int round = 0; round < Rounds; round++)
        {
            (string command, string error) = Odd[round % Odd.Length];
            foreach ((int at, RawClient client) in clients.Index())
                client.Send(at == round ? command : Count);
            clients[round].Read().ShouldContain(error);
            counts.AddRange(clients.Where((_, at) => at != round).Select(client => client.Read()));
        }

        counts.ShouldBe(Enumerable.Range(1, counts.Count).Select(count => $":{count}"), ignoreOrder: true);
        clients[0].Ask("mget n a b c").ShouldBe($"*4{string.Concat(Enumerable.Repeat($" ${counts.Count}", 4))}");
        Array.ForEach(clients, client => client.Dispose());
    }
}
