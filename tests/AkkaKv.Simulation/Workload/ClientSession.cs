using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Simulation.Workload;

/// <summary>One client: one operation after another, at any node, with the contexts that it received.</summary>
internal sealed class ClientSession(SimWorld world, WorkloadPlan plan, ClientPool clients, History history, int number, int operations)
{
    private readonly RandomSource _random = world.Streams.Of("session", number);
    private readonly Operation?[] _seen = new Operation?[plan.Keys.Count];
    private readonly Operation?[] _seenBefore = new Operation?[plan.Keys.Count];
    private int _invoked;
    private int? _nodeOfBatch;

    public bool IsOver { get; private set; }

    public void Start() => world.After(_random.Micros(10, 2_000), RunQuiet);

    /// <summary>Continues after the fault-free start.</summary>
    public void StartBusy() => Think();

    private void RunQuiet()
    {
        WorkloadKey key = plan.Keys[plan.Keys.Count - plan.Sessions + number];
        OperationKind kind = _invoked == WorkloadPlan.QuietDelete ? OperationKind.Delete
            : _invoked % 2 == 0 ? OperationKind.Get : OperationKind.Put;
        int replicas = ReplicasOf(key);
        int majority = (replicas / 2) + 1;

        // All replicas acknowledge the delete, so that the next write meets its tombstone wherever it is coordinated.
        int w = kind == OperationKind.Delete ? replicas : majority;
        Operation? source = _invoked == WorkloadPlan.QuietDelete + 1 ? null : _seen[key.Index];
        Operation operation = Make(key, kind, (replicas, majority, w), strict: true, quiet: true, source: source);
        _invoked++;
        clients.Invoke(operation, 8, done =>
        {
            Remember(done);
            if (_invoked < WorkloadPlan.QuietOperations)
                world.After(_random.Micros(10, 1_000), RunQuiet);
        });
    }

    private void Think()
    {
        if (_invoked >= operations)
        {
            IsOver = true;
            return;
        }

        world.After((long)(plan.ThinkTicks * 2 * _random.NextDouble()), world.Shape.Batches ? RunBatch : RunOne);
    }

    private void RunOne()
    {
        WorkloadKey key = DrawKey();
        Operation operation = DrawOperation(key);
        int filler = DrawFiller();
        _invoked++;
        clients.Invoke(operation, filler, done =>
        {
            Remember(done);
            Think();
        });
    }

    // Its keys differ, so the session still has one operation at a time for each. It counts as one, so that the run lasts as long.
    private void RunBatch()
    {
        WorkloadKey[] keys = [.. Enumerable.Range(0, _random.Of(1, 1, 3, 6)).Select(_ => DrawKey()).DistinctBy(static key => key.Index)];
        int open = keys.Length;
        _nodeOfBatch = DrawNode();
        _invoked++;
        foreach (WorkloadKey key in keys)
        {
            clients.Add(DrawOperation(key), DrawFiller(), done =>
            {
                Remember(done);
                if (--open == 0)
                    Think();
            });
        }

        _nodeOfBatch = null;
        clients.Send();
    }

    // Some values fill much of a segment; a few are sent in the class of large objects.
    private int DrawFiller() => _random.Next(1_000) switch
    {
        0 => WireCodec.BulkObjectBytes + 100,
        < 20 => _random.Between(1_000, 6_000),
        _ => _random.Between(0, 60),
    };

    private WorkloadKey DrawKey()
    {
        int shared = plan.Keys.Count - plan.Sessions;
        return plan.Keys[_random.Chance(plan.Hot) ? 0 : _random.Next(shared)];
    }

    private Operation DrawOperation(WorkloadKey key)
    {
        int n = ReplicasOf(key);
        (int N, int R, int W) quorum = DrawQuorum(key.Varies ? _random.Between(1, n) : n);
        bool strict = _random.Chance(plan.Strict);
        if (_random.Chance(plan.Reads))
            return Make(key, OperationKind.Get, quorum, strict);
        Operation? source = _random.Chance(plan.Blind) ? null : _random.Chance(0.1) ? _seenBefore[key.Index] : _seen[key.Index];
        bool delete = _random.Chance(plan.Deletes);

        // Writes that replace unread values use keys of their own, so that on other keys every loss is a fault.
        if (delete && source is null && !key.IsLoose)
            return Make(key, OperationKind.Get, quorum, strict);
        bool isLoose = !delete && key.IsLoose && _random.Chance(0.3);
        return Make(key, delete ? OperationKind.Delete : OperationKind.Put, quorum, strict, source: source, isLoose: isLoose);
    }

    // A request's N is at most the number of members, which this client knows approximately.
    private int ReplicasOf(WorkloadKey key) => Math.Min(key.Replicas, world.Ring.MembersInOrder.Count);

    private (int N, int R, int W) DrawQuorum(int n)
    {
        if (!_random.Chance(plan.Overlapping))
            return (n, _random.Between(1, n), _random.Between(1, n));
        int r = _random.Chance(0.7) ? (n / 2) + 1 : _random.Between(1, n);
        int w = _random.Chance(0.7) ? n - r + 1 : _random.Between(n - r + 1, n);
        return (n, r, w);
    }

    private Operation Make(
        WorkloadKey key, OperationKind kind, (int N, int R, int W) quorum, bool strict,
        bool quiet = false, Operation? source = null, bool isLoose = false)
    {
        int node = _nodeOfBatch ?? DrawNode();
        int? namedW = quiet ? null : DrawNamedW(key, world.Nodes[node]);
        bool isDefault = world.Shape.Resizes && !quiet && namedW is null;
        quorum = namedW is not null ? (RingTopology.ReplicaCountMax, 1, 1) : isDefault ? (1, 1, 1) : quorum;
        return new Operation
        {
            Number = history.NextNumber,
            Session = number,
            Kind = kind,
            Key = key,
            Node = node,
            N = quorum.N,
            R = quorum.R,
            W = quorum.W,
            Strict = strict,
            Timeout = quiet ? TimeSpan.FromSeconds(2) : TimeSpan.FromMilliseconds(_random.Of(50, 200, 500, 2_000)),
            InvokedAt = world.Now,
            IsQuiet = quiet,
            RingEpoch = world.Line.EnteredBy(world.Nodes[node])?.RingEpoch ?? 0,
            HasDefaultQuorum = isDefault,
            NamedW = namedW,
            Source = kind == OperationKind.Get ? null : source,
            LastWriteWins = isLoose,
            ExpiresAtMillis = quiet || kind != OperationKind.Put ? 0 : DrawExpiry(node),
        };
    }

    // Only a member knows its datacenter.
    private int? DrawNamedW(WorkloadKey key, SimNode node) =>
        world.Shape.Datacenters is not null && key.Replicas == world.Shape.Replicas && _random.Chance(0.6)
        && world.Ring.IsMember(node.Id) && world.Line.EnteredBy(node)?.Ring.Members.Any(member => member.Node == node.Id) is true
            ? _random.Of(Quorums.Local, Quorums.Local, Quorums.Each)
            : null;

    // Clients do not know which nodes are declared dead: many keep asking them, otherwise such a world would show
    // little.
    private int DrawNode()
    {
        SimNode[] deployed = [.. world.Deployed];
        if (world.Shape.DeclaresLiving && Array.FindAll(deployed, world.LivingDead.Has) is { Length: > 0 } dead && _random.Chance(0.5))
            return dead[_random.Next(dead.Length)].Index;
        return deployed[_random.Next(deployed.Length)].Index;
    }

    // By the clock of the node that is asked: within the run, or beyond any clock jump.
    private long DrawExpiry(int node)
    {
        if (!_random.Chance(plan.Expiring))
            return 0;
        DateTimeOffset now = world.Nodes[node].ClusterNow;
        DateTimeOffset expiry = _random.Chance(0.8) ? now.AddTicks(_random.Micros(1_000, 4_000_000)) : now.AddDays(30);
        return expiry.ToUnixTimeMilliseconds();
    }

    private void Remember(Operation done)
    {
        // A read that found no write has no context; a write without one must be followed by a read.
        if (done.Outcome != OperationOutcome.Ok)
            return;
        _seenBefore[done.Key.Index] = _seen[done.Key.Index];
        _seen[done.Key.Index] = done.Context is null ? null : done;
    }
}
