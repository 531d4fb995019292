using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Blocks clients of several nodes on one list or consumer group of a healed cluster, and adds an element for each.</summary>
internal sealed class BlockedClientsDrill(SimWorld world, Bank bank) : IWorldObserver
{
    public const string InTurn = "blocked clients get one element each, in the order in which they came";

    private const int Clients = 3;

    // Longer than a wait needs to reach its leader. The first client renews its wait before the elements come.
    private const long GapTicks = 400 * TimeSpan.TicksPerMillisecond;

    private readonly RandomSource _random = world.Streams.Of("blocked-clients");

    private string? _excuse;

    private SimNode AnyNode => _random.Of<SimNode>([.. world.Members]);

    // A new leader learns of each blocked client only with its next renewal.
    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (message is LeaderChanged)
            _excuse ??= "a leader changed";
    }

    public void Run()
    {
        bool isStream = _random.Chance(0.5);
        var queue = new Account(0, EntryKey.FromText(Bank.Bucket, "jobs"), isStream ? AccountKind.Stream : AccountKind.List);
        SimNode[] nodes = [.. Enumerable.Range(0, Clients).Select(_ => AnyNode)];

        // Each node finds the leader first, because a client comes when its wait arrives there.
        Array.ForEach(nodes, node => Send(node, queue, isStream ? "xgroup create jobs workers 0 mkstream" : "lpop"));
        world.Wait(GapTicks / 4);
        world.Observers.Add(this);
        int[]?[] taken = new int[Clients][];
        foreach ((int client, SimNode node) in nodes.Index())
        {
            var take = queue.CommandOf(isStream ? $"kv.xreadgroup workers worker-{client} > 1 0" : "lpop");
            RequestOptions options = bank.Options with { Timeout = null };
            bank.Transactions.RunBlocking(node, queue.Key, take, options, reply => taken[client] = Account.StatementOf(reply));
            world.Wait(GapTicks);
        }

        string[] additions = isStream ? ["xadd * job (1)", "xadd * job (2)", "xadd * job (3)"] : ["rpush (1) (2) (3)"];
        Array.ForEach(additions, addition => Send(AnyNode, queue, addition));
        world.RunUntil(() => Array.TrueForAll(taken, static one => one is not null), long.MaxValue);
        string found = string.Join(", ", taken.Select(static one => string.Join(' ', one ?? [])));
        if (world.Excuses.Checks("queues of blocked clients", _excuse) && found != "1, 2, 3")
            world.Fail(InTurn, $"the clients of a {queue.Kind} at {string.Join(", ", nodes.Select(static one => one.Id))} got [{found}]");
    }

    private void Send(SimNode node, Account queue, string command)
    {
        var outcome = world.Await<OperationOutcome>(done => bank.Send(node, queue, queue.CommandOf(command), (ended, _) => done(ended)));
        _excuse ??= outcome == OperationOutcome.Ok ? null : "a write of the queue failed";
    }
}
