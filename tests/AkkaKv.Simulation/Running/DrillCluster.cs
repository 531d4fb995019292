using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Running;

/// <summary>A small cluster in a world of its own. Each call runs the world until it has its result.</summary>
internal sealed class DrillCluster
{
    private readonly RandomSource _random;
    private readonly SimNetwork _network;

    /// <param name="prepare">Runs before the first node starts.</param>
    public DrillCluster(
        ulong seed, int nodes, Func<WorldShape, WorldShape>? reshape = null, WorldSeams? seams = null, Action<SimWorld>? prepare = null)
    {
        var streams = new SeedStreams(seed);
        _random = streams.Of("drill");
        WorldShape shape = WorldShape.Draw(_random, nodes) with
        {
            Replicas = Math.Min(nodes, 3),
            Durability = Durability.Always,
            SegmentBytes = 4096,
            PendingBytesMax = 1 << 20,
            UnderWayMax = 1024,
            SiblingsMax = new KvLimits().SiblingsMax,
            TreeLeaves = 32,
        };
        World = new SimWorld(streams, reshape?.Invoke(shape) ?? shape, seams ?? new WorldSeams());
        World.Network = _network = new SimNetwork(World);
        World.Reply = World.Calls.Answer;
        prepare?.Invoke(World);
        StartAll();
    }

    public SimWorld World { get; }

    /// <summary>The chance that a node crashes during a call, or loses its power within a call to its disk.</summary>
    public double CrashChance { get; set; }

    /// <summary>The options of a request that waits for all owners.</summary>
    public RequestOptions AllOwners => new(R: World.Shape.Replicas, W: World.Shape.Replicas, Mode: QuorumMode.Strict);

    /// <summary>Starts the nodes that are down, and waits until all are connected.</summary>
    public void StartAll()
    {
        World.Wait(Second / 10);
        foreach (SimNode node in World.Nodes)
        {
            node.Disk.CallsUntilPowerCut = 0;
            World.Boot(node);
        }

        World.RunUntil(() => _network.IsWhole, World.Now + (10 * Second));
        World.Wait(Second / 10);
    }

    public KvResult<EntrySnapshot> Get(EntryKey key, RequestOptions? options = null) =>
        Ask(replyTo => new GatewayGetRequest(key, options ?? RequestOptions.Default, replyTo)) is GetResponse done ? done.Result : Silence;

    public KvResult<OperationResult> Run(EntryKey key, CommandOperation command) =>
        Ask(to => new GatewayOperationRequest(key, command, RequestOptions.Default, to)) is GatewayOperationResponse done
            ? done.Result
            : Silence;

    public KvResult<WriteReceipt> Put(EntryKey key, PutRequest put, RequestOptions? options = null) =>
        Write(replyTo => new GatewayPutRequest(key, put, options ?? RequestOptions.Default, replyTo));

    public KvResult<WriteReceipt> Delete(EntryKey key, CausalContext? context, RequestOptions? options = null) =>
        Write(replyTo => new GatewayDeleteRequest(key, context, options ?? RequestOptions.Default, replyTo));

    private static KvError Silence => new(KvErrorCode.NotReady, "The node did not respond.", KvOutcome.Indeterminate);

    private KvResult<WriteReceipt> Write(Func<Address, Message> request) => Ask(request) is PutResponse done ? done.Result : Silence;

    /// <returns>Null when the chosen node gave no response.</returns>
    public Message? Ask(Func<Address, Message> request, ActorRole role = ActorRole.Gateway)
    {
        if (_random.Chance(CrashChance))
            PlanCrash(_random.Of<SimNode>(World.Nodes));
        if (Array.FindAll(World.Nodes, static node => node.IsUp) is not { Length: > 0 } up)
            return null;
        SimNode node = _random.Of<SimNode>(up);
        Message? reply = null;
        World.Calls.Ask(node, new Address(node.Id, role, 0), request, 3 * Second, message => reply = message);
        World.RunUntil(() => reply is not null || !node.IsUp, World.Now + (3 * Second));
        return reply;
    }

    private void PlanCrash(SimNode node)
    {
        if (_random.Chance(0.5))
            node.Disk.CallsUntilPowerCut = _random.Between(1, 4);
        else
            World.After(_random.Micros(10, 30_000), () => World.Crash(node, losesPower: _random.Chance(0.5)));
    }
}
