using System.Buffers;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Simulation.Virtual;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Frames;

namespace AkkaKv.Simulation.Membership;

/// <summary>The behaviour of the network and the nodes of a membership world.</summary>
/// <param name="Seed">Determines everything random.</param>
/// <param name="Nodes">The number of nodes; all know each other from the start.</param>
/// <param name="Loss">The probability that a message is lost, 0 to 1.</param>
internal sealed record MembershipShape(ulong Seed, int Nodes, double Loss)
{
    /// <summary>Messages go through the real codec and are counted as bytes.</summary>
    public bool CountsBytes { get; init; }

    /// <summary>The age of each node at the start, in ticks: counters of old processes take more bytes.</summary>
    public int AgeTicks { get; init; }

    public MembershipOptions Options { get; init; } = new();

    /// <summary>The actor that runs on each node.</summary>
    public Func<IReadOnlyList<NodeId>, MembershipOptions, Actor> Make { get; init; } =
        (members, options) => new MembershipActor(members, options);
}

/// <summary>
/// Many nodes on virtual time with nothing but their real membership actors. No connection ever breaks: nodes learn of
/// each other by gossip alone.
/// </summary>
internal sealed class MembershipWorld : IVirtualWorld
{
    // Each message takes from this to three times as long.
    private const long LatencyTicks = TimeSpan.TicksPerMillisecond;

    private static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly VirtualRuntime _runtime;
    private readonly RandomSource _network;
    private readonly VirtualProcess[] _processes;
    private readonly RandomSource[] _randoms;
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private MembershipStatusResponse? _told;
    private bool _isConnecting;

    public MembershipWorld(MembershipShape shape)
    {
        Shape = shape;
        var streams = new SeedStreams(shape.Seed);
        _network = streams.Of("network");
        Draws = streams.Of("measurement");
        Members = [.. Enumerable.Range(1, shape.Nodes).Select(i => new NodeId($"node-{i}")).Order()];
        _runtime = new VirtualRuntime(this);
        _processes = Array.ConvertAll(Members, member => new VirtualProcess(_runtime, member));
        _randoms = [.. Enumerable.Range(0, shape.Nodes).Select(node => streams.Of("node", node))];
        foreach (int node in Enumerable.Range(0, shape.Nodes))
            _runtime.At((long)(shape.Options.Tick.Ticks * Draws.NextDouble()), () => Start(node));
    }

    public MembershipShape Shape { get; }

    public NodeId[] Members { get; }

    /// <summary>Random numbers for the measurement itself.</summary>
    public RandomSource Draws { get; }

    public long Now => _runtime.NowTicks;

    /// <summary>Bytes sent by all nodes, frame headers included.</summary>
    public long Bytes { get; set; }

    public long Messages { get; set; }

    /// <summary>Called at each change of a node's opinion, with the index of that node.</summary>
    public Action<int, ReachabilitySnapshot> OpinionChanged { get; set; } = static (_, _) => { };

    public void Run(TimeSpan length) => _runtime.Advance(length);

    public void Kill(int node) => _processes[node].End();

    public bool IsAlive(int node) => !_processes[node].IsOver;

    public void Post(int node, Message message) =>
        _processes[node].TryDeliver(new Address(Members[node], ActorRole.Membership, 0), message);

    public IReadOnlyList<MemberStatus> Ask(int node)
    {
        _told = null;
        Post(node, new MembershipStatusRequest(new Address(Members[node], ActorRole.Caller, 0)));
        return _told!.Members;
    }

    DateTimeOffset IVirtualWorld.WallOf(NodeId node) => Epoch.AddTicks(Now);

    RandomSource IVirtualWorld.RandomOf(Address actor) => _randoms[IndexOf(actor.Node)];

    void IVirtualWorld.Send(VirtualProcess process, Address from, Address to, Message message)
    {
        if (to.Role != ActorRole.Caller)
            Travel(from.Node, to, message);
        else if (message is MembershipStatusResponse told)
            _told = told;
        else if (message is ReachabilityChanged changed)
            OpinionChanged(IndexOf(from.Node), changed.Snapshot);
    }

    private void Travel(NodeId sender, Address to, Message message)
    {
        Messages++;
        if (Shape.CountsBytes)
        {
            _buffer.ResetWrittenCount();
            WireCodec.Instance.Encode(sender, to.Role, to.Number, message, _buffer);
            Bytes += FrameCodec.HeaderBytes + _buffer.WrittenCount;
        }

        if (_isConnecting || _network.Chance(Shape.Loss))
            return;
        if (Shape.CountsBytes)
        {
            WireCodec.Instance.TryDecode(sender, _buffer.WrittenSpan, out Received received);
            message = received.Message;
        }

        _runtime.At(Now + (long)(LatencyTicks * (1 + (2 * _network.NextDouble()))), () => Post(IndexOf(to.Node), message));
    }

    private int IndexOf(NodeId id) => Array.BinarySearch(Members, id);

    // At the start every node greets every other at once. That is not what is measured, so those messages are lost.
    private void Start(int node)
    {
        _isConnecting = true;
        _processes[node].Start(ActorRole.Membership, 0, Shape.Make(Members, Shape.Options));
        _processes[node].FireAtOnce(Shape.AgeTicks);
        foreach (NodeId peer in Members.Where(peer => peer != Members[node]))
            Post(node, new PeerConnected(peer));
        _isConnecting = false;
        Post(node, new SubscribeReachability(new Address(Members[node], ActorRole.Caller, 0)));
        Messages = Bytes = 0;
    }
}
