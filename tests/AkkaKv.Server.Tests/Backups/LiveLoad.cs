using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using AkkaKv.Persistence;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Payments among accounts, and persistent actors that count. Any failed request fails the test when the load ends.</summary>
internal sealed class LiveLoad : IAsyncDisposable
{
    private const int Accounts = 100;
    private const int Balance = 1000;
    private const int Actors = 8;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly string[] Names = [.. Enumerable.Range(0, Accounts).Select(account => $"account{account}")];

    private readonly LocalCluster _cluster;
    private readonly ActorSystem _system;
    private readonly int[] _persisted = new int[Actors];
    private readonly Task _running;
    private volatile bool _isStopping;

    private LiveLoad(LocalCluster cluster, int seed)
    {
        (_cluster, _system) = (cluster, SystemOf(cluster));
        _running = Task.WhenAll([.. Enumerable.Range(0, 4).Select(client => PayAsync(new Random(seed ^ client))), .. Enumerable.Range(0, Actors).Select(CountAsync)]);
    }

    /// <summary>The acknowledged events of each actor.</summary>
    public int[] Persisted => [.. _persisted];

    public static async Task<LiveLoad> StartAsync(LocalCluster cluster, int seed)
    {
        (await cluster.RedisAsync($"MSET {string.Join(' ', Names.Select(name => $"{name} {Balance}"))}")).ShouldBe("+OK +OK ");
        return new LiveLoad(cluster, seed);
    }

    /// <summary>Checks the total, and that each actor recovers a prefix of its history.</summary>
    /// <param name="before">The events that were acknowledged before the copy began.</param>
    public static async Task CheckAsync(LocalCluster copy, int[] before)
    {
        int[] balances = [.. (await copy.RedisAsync($"MGET {string.Join(' ', Names)}")).Split(' ').Where(part => int.TryParse(part, out _)).Select(int.Parse)];
        (balances.Length, balances.Sum()).ShouldBe((Accounts, Accounts * Balance));
        balances.ShouldContain(balance => balance != Balance);
        ActorSystem system = SystemOf(copy);
        try
        {
            foreach ((int actor, int least) in before.Index())
            {
                int[] history = await system.ActorOf(Props.Create(() => new Counting(actor))).Ask<int[]>("history", Patience);
                Assert.Equal(Enumerable.Range(1, Math.Max(least, history.Length)), history);
            }
        }
        finally
        {
            await system.Terminate();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        try
        {
            await _running;
        }
        finally
        {
            await _system.Terminate();
        }
    }

    private static ActorSystem SystemOf(LocalCluster cluster) => ActorSystem.Create("load", BootstrapSetup.Create()
        .WithConfig(ConfigurationFactory.ParseString("akka.loglevel = warning").WithFallback(new AkkaKvPersistenceOptions().ToConfig()))
        .And(new AkkaKvPersistenceSetup(_ => cluster.Node)));

    private async Task PayAsync(Random random)
    {
        while (!_isStopping)
        {
            string[] payments = [.. Enumerable.Range(0, 10).SelectMany(_ =>
                new[] { "MULTI", $"DECR {Names[random.Next(Accounts)]}", $"INCR {Names[random.Next(Accounts)]}", "EXEC" })];
            (await _cluster.RedisAsync(payments)).ShouldNotContain("-");
        }
    }

    private async Task CountAsync(int number)
    {
        IActorRef actor = _system.ActorOf(Props.Create(() => new Counting(number)));
        while (!_isStopping)
            _persisted[number] = await actor.Ask<int>(_persisted[number] + 1, Patience);
    }

    private sealed class Counting : ReceivePersistentActor
    {
        public Counting(int number)
        {
            (PersistenceId, var recovered) = ($"actor{number}", new List<int>());
            Recover<string>(text => recovered.Add(int.Parse(text)));
            Command<int>(next => Persist($"{next}", _ => Sender.Tell(next)));
            Command<string>(_ => Sender.Tell(recovered.ToArray()));
        }

        public override string PersistenceId { get; }
    }
}
