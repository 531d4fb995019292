using System.Buffers;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Simulation.Virtual;
using AkkaKv.Simulation.World;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Frames;

namespace AkkaKv.Simulation.Membership;

/// <summary>The behaviour of the network and the nodes of a membership world.</summary>
/// <param name="Seed">Determines everything random.</param>
/// <param name="Nodes">The number of nodes; all know each other from the start.</param>
/// <param name="Loss">The probability that a message is lost, 0 to 1.</param>
internal sealed record MembershipShape(ulong Seed, int Nodes, double Loss)
{
    /// <summary>The shortest latency of a message; each takes from this to three times as long.</summary>
    public TimeSpan Latency { get; init; } = TimeSpan.FromMilliseconds(1);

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
    private static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly VirtualRuntime _runtime;
    private readonly RandomSource _network;
    private readonly MeasuredMember[] _nodes;
    private readonly ArrayBufferWriter<byte> _buffer = new();

    public MembershipWorld(MembershipShape shape)
    {
        Shape = shape;
        var streams = new SeedStreams(shape.Seed);
        _network = streams.Of("network");
        Draws = streams.Of("measurement");
        Members = [.. Enumerable.Range(1, shape.Nodes).Select(i => new NodeId($"node-{i}")).Order()];
        _runtime = new VirtualRuntime(this);
        _nodes = new MeasuredMember[shape.Nodes];
        for (int i = 0; i < _nodes.Length; i++)
            _nodes[i] = new MeasuredMember(i, new VirtualProcess(_runtime, Members[i]), streams.Of("node", i));
        foreach (MeasuredMember node in _nodes)
            At((long)(shape.Options.Tick.Ticks * Draws.NextDouble()), () => Start(node));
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

    public void At(long due, Action run) => _runtime.At(due, run);

    public void Run(TimeSpan length) => _runtime.Advance(length);

    public void Kill(int node) => _nodes[node].Process.End();

    public bool IsAlive(int node) => !_nodes[node].Process.IsOver;

    public void Post(int node, Message message) => _nodes[node].Deliver(message);

    public IReadOnlyList<MemberStatus> Ask(int node)
    {
        MeasuredMember asked = _nodes[node];
        asked.Told = null;
        asked.Deliver(new MembershipStatusRequest(new Address(Members[node], ActorRole.Caller, 0)));
        return asked.Told!.Members;
    }

    DateTimeOffset IVirtualWorld.WallOf(NodeId node) => Epoch.AddTicks(Now);

    RandomSource IVirtualWorld.RandomOf(Address actor) => NodeOf(actor.Node).Random;

    void IVirtualWorld.Send(VirtualProcess process, Address from, Address to, Message message)
    {
        MeasuredMember sender = NodeOf(from.Node);
        if (to.Role != ActorRole.Caller)
            Travel(sender, to, message);
        else if (message is MembershipStatusResponse told)
            sender.Told = told;
        else if (message is ReachabilityChanged changed)
            OpinionChanged(sender.Index, changed.Snapshot);
    }

    private void Travel(MeasuredMember from, Address to, Message message)
    {
        Messages++;
        NodeId sender = Members[from.Index];
        if (Shape.CountsBytes)
        {
            _buffer.ResetWrittenCount();
            WireCodec.Instance.Encode(sender, to.Role, to.Number, message, _buffer);
            Bytes += FrameCodec.HeaderBytes + _buffer.WrittenCount;
        }

        if (from.IsConnecting || _network.Chance(Shape.Loss))
            return;
        if (Shape.CountsBytes)
        {
            WireCodec.Instance.TryDecode(sender, _buffer.WrittenSpan, out Received received);
            message = received.Message;
        }

        MeasuredMember target = NodeOf(to.Node);
        At(Now + (long)(Shape.Latency.Ticks * (1 + (2 * _network.NextDouble()))), () => target.Deliver(message));
    }

    private MeasuredMember NodeOf(NodeId id) => _nodes[Array.BinarySearch(Members, id)];

    // At the start every node greets every other at once. That is not what is measured, so those messages are lost.
    private void Start(MeasuredMember node)
    {
        node.IsConnecting = true;
        node.Start(Shape.Make(Members, Shape.Options), Shape.AgeTicks);
        foreach (NodeId peer in Members)
        {
            if (peer != Members[node.Index])
                node.Deliver(new PeerConnected(peer));
        }

        node.IsConnecting = false;
        node.Deliver(new SubscribeReachability(new Address(Members[node.Index], ActorRole.Caller, 0)));
        Messages = Bytes = 0;
    }
}
