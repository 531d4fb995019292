using AkkaKv.Api;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Node;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transfer;
using AkkaKv.Core.Watching;
using AkkaKv.Simulation.Virtual;

namespace AkkaKv.Core.Tests.Harness;

/// <summary>
/// A cluster of real actors with one message queue and a manual clock. It has no faults of its own: each test decides which
/// messages are lost and which writes are held or fail.
/// </summary>
internal sealed class TestWorld : IVirtualWorld
{
    private readonly VirtualRuntime _runtime;
    private readonly Dictionary<NodeId, VirtualProcess> _processes = [];
    private readonly Dictionary<ulong, Message> _replies = [];
    private readonly Dictionary<NodeId, ClusterConfiguration?> _adopted = [];
    private readonly HashSet<(NodeId, NodeId)> _apart = [];
    private readonly Func<NodeId, NodeOptions> _options;
    private readonly RandomSource _sweepRandom = new(3);
    private readonly bool _votes;
    private bool _isCollecting;

    public TestWorld(
        int nodes = 3,
        int n = 3,
        GatewayOptions? gateway = null,
        ReplicaOptions? replica = null,
        int partitions = 8,
        HintOptions? hints = null,
        AntiEntropyOptions? antiEntropy = null,
        ReapOptions? reaping = null,
        TimeSpan? expiryInterval = null,
        TransferOptions? transfer = null, bool votes = false,
        WatchOptions? watches = null,
        bool isFounded = false)
    {
        _runtime = new VirtualRuntime(this);
        Nodes = Enumerable.Range(1, nodes).Select(i => new NodeId($"node-{i}")).ToArray();
        Topology = new RingTopology(1, partitions, n, Nodes.Select(node => new RingMember(node)).ToArray()) { Generation = 1 };
        Ring = RingSnapshot.Of(Topology);
        GatewayOptions options = gateway ?? new GatewayOptions { ContextSecret = "test"u8.ToArray(), Places = [] };
        _votes = votes;
        Configuration = isFounded ? Founded with { Generation = 1 } : null;
        _options = node => new NodeOptions(node, Topology, options, replica ?? new ReplicaOptions())
        {
            Hints = hints ?? new HintOptions(),
            AntiEntropy = antiEntropy ?? OnCommand,
            Reaping = reaping ?? ReapOptions.Default,
            ExpiryInterval = expiryInterval,
            Transfer = transfer ?? new TransferOptions(),
            Votes = votes,
            Configuration = _adopted.GetValueOrDefault(node, Configuration),
            Watches = watches,
        };
        foreach (NodeId node in Nodes)
        {
            Stores[node] = new TestStore(this, node, (ulong)(Array.IndexOf(Nodes, node) + 1));
            StartNode(node);
        }

        foreach (NodeId node in Nodes)
            Introduce(node);
        Run();
        Trace.Clear();
    }

    // Scheduled comparisons would appear in every test: their window is at noon, and these worlds begin at midnight.
    private static AntiEntropyOptions OnCommand { get; } = new() { Window = new DailyWindow(new TimeOnly(12, 0), new TimeOnly(13, 0)) };

    public NodeId[] Nodes { get; }

    public RingTopology Topology { get; }

    /// <summary>That of a world that begins as founded; else null.</summary>
    public ClusterConfiguration? Configuration { get; }

    public RingSnapshot Ring { get; }

    public Dictionary<NodeId, TestStore> Stores { get; } = [];

    public TimeSpan Now => _runtime.Now;

    public DateTimeOffset WallNow { get; set; } = DateTimeOffset.UnixEpoch.AddYears(50);

    /// <summary>Gives each node a wall clock of its own, instead of <see cref="WallNow"/>.</summary>
    public Func<NodeId, DateTimeOffset>? ClockOf { get; set; }

    public RandomSource Random { get; } = new(1);

    /// <summary>The randomness of the membership actors, separate so that their ticks do not change the draws of requests.</summary>
    public RandomSource GossipRandom { get; } = new(2);

    /// <summary>All delivered messages in order.</summary>
    public List<(Address From, Address To, Message Message)> Trace { get; } = [];

    /// <summary>The counters of the actors.</summary>
    public Dictionary<Counter, long> Counted { get; } = [];

    /// <summary>The number of messages to unknown addresses.</summary>
    public int Unknown { get; private set; }

    /// <summary>Decides which messages are lost.</summary>
    public Func<Address, Address, Message, bool> Loses { get; set; } = (_, _, _) => false;

    public int RequestsUnderWay => _processes.Values.Sum(static process => process.CountOf(ActorRole.Request));

    /// <summary>The number of timers of requests, without those of long-lived actors.</summary>
    public int TimersUnderWay => _processes.Values.Sum(static process => process.TimersOf(ActorRole.Request));

    private ClusterConfiguration Founded => ConfigurationSteps.Found(TopologyActor.FirstOf(Topology), clusterId: 1, static _ => 0);

    /// <summary>The owners of a key in order of preference.</summary>
    public NodeId[] OwnersOf(EntryKey key) =>
        [.. Ring.OwnersOf(Ring.PartitionOf(StoreKey.Of(key.Bucket, key.Name.Span)))];

    /// <summary>The owners of a key in the order in which they try to lead its log.</summary>
    public NodeId[] CandidatesOf(EntryKey key) => LeaderOrder.Of(OwnersOf(key));

    public long PageMemoryOf(NodeId node) => _processes[node].Shared<Core.Pages.PageStore>().Sum(static pages => pages.MemoryBytes);

    public void Post(Address to, Message message) => Enqueue(to, to, message);

    public void Disconnect(NodeId a, NodeId b)
    {
        Post(new Address(a, ActorRole.Membership, 0), new PeerDisconnected(b));
        Post(new Address(b, ActorRole.Membership, 0), new PeerDisconnected(a));
        _apart.UnionWith([(a, b), (b, a)]);
        Run();
    }

    public void Connect(NodeId a, NodeId b)
    {
        Post(new Address(a, ActorRole.Membership, 0), new PeerConnected(b));
        Post(new Address(b, ActorRole.Membership, 0), new PeerConnected(a));
        _apart.ExceptWith([(a, b), (b, a)]);
        Run();
    }

    /// <summary>Restarts a node's process. Everything that was not durable is lost.</summary>
    public void Restart(NodeId node)
    {
        Stores[node].Crash();
        StartNode(node);
        Introduce(node);
        Run();
    }

    /// <summary>Restarts only the membership actor of a node.</summary>
    public void RestartMembership(NodeId node)
    {
        _processes[node].Stop(MembershipOf(node));
        _processes[node].Start(ActorRole.Membership, 0, new MembershipActor(Nodes, new MembershipOptions()));
    }

    /// <summary>A node's view of the members, in their order.</summary>
    public IReadOnlyList<MemberStatus> AskMembers(NodeId node)
    {
        ulong call = _runtime.Numbers.Draw();
        Post(MembershipOf(node), new MembershipStatusRequest(new Address(node, ActorRole.Caller, call)));
        Run();
        return Reply<MembershipStatusResponse>(call)!.Members;
    }

    /// <summary>Delivers messages until the queue is empty.</summary>
    public void Run() => _runtime.Run();

    /// <summary>Advances the clock and fires the timers that become due.</summary>
    public void Advance(TimeSpan by) => _runtime.Advance(by);

    public ulong Ask(NodeId node, Func<Address, Message> request) => Ask(new Address(node, ActorRole.Gateway, 0), request);

    /// <summary>Sends a request to an actor, with a caller at its node for the reply.</summary>
    public ulong Ask(Address to, Func<Address, Message> request)
    {
        ulong call = _runtime.Numbers.Draw();
        Post(to, request(new Address(to.Node, ActorRole.Caller, call)));
        if (!_isCollecting)
            Run();
        return call;
    }

    /// <summary>Lets all requests that a function asks arrive before any is handled.</summary>
    public T AtOnce<T>(Func<T> ask)
    {
        _isCollecting = true;
        T calls = ask();
        _isCollecting = false;
        Run();
        return calls;
    }

    public TReply? Reply<TReply>(ulong call)
        where TReply : Message => (TReply?)_replies.GetValueOrDefault(call);

    /// <summary>Takes the reply, so that the same caller can be used again.</summary>
    public TReply TakeReply<TReply>(ulong call)
        where TReply : Message
    {
        _replies.Remove(call, out Message? reply).ShouldBeTrue();
        return (TReply)reply!;
    }

    public KvResult<EntrySnapshot> Get(NodeId node, EntryKey key, RequestOptions? options = null) =>
        Reply<GetResponse>(Ask(node, caller => new GatewayGetRequest(key, options ?? RequestOptions.Default, caller)))!.Result;

    public KvResult<WriteReceipt> Put(NodeId node, EntryKey key, string value, CausalContext? context = null, RequestOptions? options = null) =>
        Reply<PutResponse>(StartPut(node, key, value, context, options))!.Result;

    public ulong StartPut(NodeId node, EntryKey key, string value, CausalContext? context = null, RequestOptions? options = null) =>
        Ask(node, caller => new GatewayPutRequest(key, new PutRequest(System.Text.Encoding.UTF8.GetBytes(value), Context: context), options ?? RequestOptions.Default, caller));

    private void StartNode(NodeId node)
    {
        // Tests set the members directly; the topology actors are tested in TopologyWorld.
        if (_processes.TryGetValue(node, out VirtualProcess? before))
            before.End();
        var process = _processes[node] = new VirtualProcess(_runtime, node, _options(node).Gateway.Gateways) { Store = Stores[node] };
        foreach (ActorPlan plan in NodeBuilder.Of(_options(node)).Where(plan => plan.Role != ActorRole.Topology))
            process.Start(plan.Role, plan.Number, plan.Role == ActorRole.Agreement ? new AcceptorActor(0, AnyDecision.Rules) : plan.Make());
    }

    private void Introduce(NodeId node)
    {
        foreach (NodeId peer in Nodes.Where(peer => peer != node && !_apart.Contains((node, peer))))
            Post(new Address(node, ActorRole.Membership, 0), new PeerConnected(peer));
    }

    /// <summary>Adopts a topology on the given nodes, or on all, as if it had been decided.</summary>
    /// <remarks>A node that votes also keeps it through a restart. Its logs stay those of the first generation.</remarks>
    public void Adopt(RingTopology topology, params NodeId[] nodes)
    {
        foreach (NodeId node in nodes.Length == 0 ? Nodes : nodes)
        {
            if (_votes && topology.IsFounded)
                Post(new Address(node, ActorRole.Groups, 0), new ConfigurationResponse(_adopted[node] = ConfigurationOf(topology)));
            Post(new Address(node, ActorRole.RingManager, 0), new RingTopologyAdopted(topology));
        }

        Run();
    }

    /// <summary>A topology of some nodes, given by their numbers from 1.</summary>
    public RingTopology TopologyOf(long epoch, int[] members, int[]? second = null) => new(
        epoch, Topology.Partitions, Topology.ReplicaCount, [.. members.Select(number => new RingMember(Nodes[number - 1]))])
    {
        SecondMembers = second?.Select(number => new RingMember(Nodes[number - 1])).ToArray(),
        Generation = Topology.Generation,
    };

    public static Address MembershipOf(NodeId node) => new(node, ActorRole.Membership, 0);

    DateTimeOffset IVirtualWorld.WallOf(NodeId node) => ClockOf?.Invoke(node) ?? WallNow;

    RandomSource IVirtualWorld.RandomOf(Address actor) => actor.Role switch
    {
        ActorRole.Membership => GossipRandom,
        ActorRole.Reaper => _sweepRandom,
        _ => Random,
    };

    void IVirtualWorld.Send(VirtualProcess process, Address from, Address to, Message message) => Enqueue(from, to, message);

    void IVirtualWorld.Count(Counter counter, long amount) => Counted[counter] = Counted.GetValueOrDefault(counter) + amount;

    internal Address Spawn(NodeId node, ActorRole role, Actor actor) => _processes[node].Spawn(role, actor);

    // Lost with the process that it is sent to.
    internal void Enqueue(Address from, Address to, Message message)
    {
        VirtualProcess? target = _processes.GetValueOrDefault(to.Node);
        _runtime.Soon(() =>
        {
            if (target is not { IsOver: true } && !Loses(from, to, message))
                Deliver(from, to, message);
        });
    }

    private ClusterConfiguration ConfigurationOf(RingTopology ring) => Founded with
    {
        Epoch = ring.Revision,
        RingEpoch = ring.Epoch,
        Members = ring.Members,
        Datacenters = ring.Datacenters,
        Formats = new ClusterFormats(ring.Formats, ring.Formats, ring.Epoch, ring.OwnersEpoch),
        Floors = ring.Floors,
        Buckets = ring.Buckets,
        Generation = ring.Generation,
    };

    private void Deliver(Address from, Address to, Message message)
    {
        Trace.Add((from, to, message));
        if (to.Role == ActorRole.Caller)
            _replies.Add(to.Number, message);
        else if (to.Role == ActorRole.Store)
            Stores[to.Node].Receive(message);
        else if (_processes.GetValueOrDefault(to.Node)?.TryDeliver(to, message) is not true && to.Role != ActorRole.Topology)
            Unknown++;
    }
}
