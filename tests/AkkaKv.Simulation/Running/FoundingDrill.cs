using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>The ways in which a <see cref="FoundingDrill"/> founds its cluster.</summary>
internal enum FoundingFault
{
    /// <summary>A founder is missing while clients work, and then comes.</summary>
    LateFounder,

    /// <summary>A founder never comes, and an operator founds the cluster without it.</summary>
    LostFounder,

    /// <summary>A founder is slow, and another one dies as soon as all are ready.</summary>
    SlowFounder,
}

/// <summary>The first seconds of a cluster of its own, with three or five founders and N = 3.</summary>
internal sealed class FoundingDrill
{
    public const string GetsReady = "the founders become ready once all have met, or an operator has given up the missing one";
    public const string ReadyMeansReady = "once all founders are ready, commands are served without any one of them";

    private const int SetsAfterDeath = 30;

    private readonly FoundingFault _fault;
    private readonly RandomSource _random;
    private readonly DrillCluster _cluster;
    private readonly FoundingClients _clients;
    private readonly SimNode _odd;

    public FoundingDrill(ulong seed, FoundingFault fault, WorldSeams seams)
    {
        (_fault, _random) = (fault, new RandomSource(seed));
        int founders = _random.Of(3, 5);
        int odd = _random.Next(founders);
        _cluster = new DrillCluster(seed, founders, ShapeOf, seams, world => Prepare(world, world.Nodes[odd]));
        _odd = World.Nodes[odd];
        _clients = new FoundingClients(World);
    }

    private SimWorld World => _cluster.World;

    private SimNode[] Running => Array.FindAll(World.Nodes, static node => node.IsUp);

    public Violation? Run()
    {
        if (_fault == FoundingFault.SlowFounder)
            KillOneWhenReady();
        else
            WorkWithoutFounder();
        return World.Violation;
    }

    // A slow founder needs many partitions to be still catching up when the others are done.
    private WorldShape ShapeOf(WorldShape shape) => shape.WithResets() with
    {
        Formats = FormatScenario.Newest,
        FreesExpired = true,
        Refuses = _fault == FoundingFault.SlowFounder || _random.Chance(0.5),
        Partitions = _fault == FoundingFault.SlowFounder ? 128 : 8,
        SegmentBytes = 64 << 10,
    };

    private void Prepare(SimWorld world, SimNode odd)
    {
        world.Observers.Add(new FoundingChecker(world));
        odd.IsDeployed = _fault == FoundingFault.SlowFounder;
        if (odd.IsDeployed)
            (odd.SlowUntil, odd.DiskSlowUntil) = (_random.Between(1, 15) * Second, _random.Between(0, 15) * Second);
    }

    private void WorkWithoutFounder()
    {
        _clients.Start(missing: _odd.Id);
        World.Wait(_random.Micros(500_000, 2_000_000));
        if (Running.FirstOrDefault(IsReady) is { } early)
            World.Fail(ReadyMeansReady, $"{early.Id} is ready without the founder {_odd.Id}");
        _clients.ExpectFounding();
        if (_fault == FoundingFault.LostFounder)
            Refound();
        else
            Deploy(_odd);
        AwaitReadiness();
        World.Wait(Second);
        _clients.StopAndCheck();
    }

    private void Deploy(SimNode node)
    {
        node.IsDeployed = true;
        World.Boot(node);
    }

    // The other survivors may learn of the plan from the first one, before the operator reaches them.
    private void Refound()
    {
        if (Ask<TopologyViewResponse>(Running[0], ActorRole.Topology, static to => new TopologyViewRequest(to)) is not { } view)
            return;
        ConfigurationStep step = Refounding.Plan(view, Running[0].ClusterNow.ToUnixTimeMilliseconds());
        if (step.Configuration is not { } plan)
        {
            World.Fail(GetsReady, $"there is no plan: {step.Problem}");
            return;
        }

        foreach (SimNode node in Running)
        {
            if (Ask<TopologyChangeResponse>(node, ActorRole.Topology, to => new RefoundRequest(plan, to)) is { IsDone: false } refused)
                World.Fail(GetsReady, $"{node.Id} refuses the plan: {refused.Detail}");
            World.Wait(_random.Micros(10, 1_500_000));
        }
    }

    private void KillOneWhenReady()
    {
        AwaitReadiness();
        World.Crash(_random.Of<SimNode>([.. World.Nodes.Where(node => node != _odd)]), losesPower: false);

        // A request that is on its way to the dead node has an unknown outcome. So the clients begin when the others have noticed.
        (_odd.SlowUntil, _odd.DiskSlowUntil) = (0, 0);
        World.Wait(3 * Second);
        for (int number = 0; number < SetsAfterDeath && World.Violation is null; number++)
        {
            if (_clients.Set($"set-{number}") is { } error)
                World.Fail(ReadyMeansReady, $"SET {number + 1} of {SetsAfterDeath} failed: {error.Detail}");
        }
    }

    private void AwaitReadiness()
    {
        List<SimNode> waiting = [.. Running];
        for (long deadline = World.Now + (120 * Second); World.Violation is null && waiting.Count > 0; World.Wait(Second / 100))
        {
            waiting.RemoveAll(IsReady);
            if (World.Now > deadline && waiting is [var late, ..])
                World.Fail(GetsReady, $"{late.Id} is not ready after two minutes");
        }
    }

    // As a node's health report decides.
    private bool IsReady(SimNode node) =>
        Ask<RecoveryStatusResponse>(node, ActorRole.Recovery, static to => new RecoveryStatusRequest(to)) is { Votes: true }
        && Ask<GatewayTrialResponse>(node, ActorRole.Gateway, static to => new GatewayTrialRequest(true, to)) is { Failure: null };

    private TResponse? Ask<TResponse>(SimNode node, ActorRole role, Func<Address, Message> request)
        where TResponse : Message =>
        World.Await<Message?>(done => World.Calls.Ask(node, new Address(node.Id, role, 0), request, 60 * Second, done)) as TResponse;
}
