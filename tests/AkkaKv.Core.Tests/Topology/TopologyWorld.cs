using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Virtual;

namespace AkkaKv.Core.Tests.Topology;

/// <summary>
/// Nodes with real topology, acceptor and proposal actors over a network with seeded loss and delay. Rings, transfers,
/// memberships and disks are simulated and always answer correctly. Checks the invariants of every configuration written.
/// </summary>
internal sealed class TopologyWorld : IVirtualWorld
{
    private readonly VirtualRuntime _runtime;
    private readonly SortedDictionary<NodeId, NodeLifecycle> _lives = [];
    private readonly SortedDictionary<NodeId, NodeDisk> _disks = [];
    private readonly List<(NodeId, NodeId)> _cuts = [];
    private readonly Dictionary<ulong, Message> _answers = [];
    private readonly TopologyOptions _options;
    private readonly bool _proposesSecrets;
    private NodeLifecycle? _copy;

    /// <param name="workers">The number of worker numbers; 0 for a cluster without ids.</param>
    /// <param name="formats">The level that the nodes allow.</param>
    public TopologyWorld(
        ulong seed, int nodes = 3, double losses = 0, int workers = 0, FormatLevel formats = FormatLevels.Newest, bool proposesSecrets = false)
    {
        (_runtime, _proposesSecrets) = (new VirtualRuntime(this), proposesSecrets);
        _options = new TopologyOptions
        {
            FormatsMax = formats,
            WorkerLease = TimeSpan.FromMinutes(1),
            Workers = workers > 0 ? new WorkerSettings(workers, "bits", null) : null,
        };
        Random = new RandomSource(seed);
        Losses = losses;
        Settings = new RingTopology(1, 16, 3, [.. Enumerable.Range(1, nodes).Select(i => new RingMember(new NodeId($"node-{i}")))]);
        foreach (RingMember member in Settings.Members)
            Start(member.Node);
    }

    public RandomSource Random { get; }

    public double Losses { get; set; }

    public TimeSpan Now => _runtime.Now;

    public RingTopology Settings { get; }

    /// <summary>Every configuration that any node has adopted, by epoch.</summary>
    public SortedDictionary<long, ClusterConfiguration> History { get; } = [];

    /// <summary>The newest epoch that each node has entered, over all its processes.</summary>
    public SortedDictionary<NodeId, long> Entered { get; } = [];

    /// <summary>Epochs whose work a node has done.</summary>
    public HashSet<(NodeId, long)> Done { get; } = [];

    /// <summary>The last <see cref="PeersWanted"/> of each node.</summary>
    public SortedDictionary<NodeId, PeersWanted> Wanted { get; } = [];

    /// <summary>Nodes whose requests never end, so that they confirm no ring.</summary>
    public HashSet<NodeId> Busy { get; } = [];

    /// <summary>Nodes whose work never ends.</summary>
    public HashSet<NodeId> Idle { get; } = [];

    /// <summary>The last members that each node's membership received.</summary>
    public SortedDictionary<NodeId, IReadOnlyList<NodeId>> Members { get; } = [];

    /// <summary>By how much each node's wall clock is ahead.</summary>
    public SortedDictionary<NodeId, TimeSpan> Clocks { get; } = [];

    /// <summary>The worker settings of nodes that differ from the default.</summary>
    public SortedDictionary<NodeId, WorkerSettings?> Settled { get; } = [];

    /// <summary>Every lease that was ever decided.</summary>
    public LeaseHistory Leases { get; } = new();

    public IEnumerable<NodeId> Alive => _lives.Keys;

    public RingSnapshot RingOf(NodeId node) => _lives[node].Ring;

    public NodeDisk DiskOf(NodeId node) => _disks[node];

    public static NodeId Named(int number) => new($"node-{number}");

    public static RingMember Joiner(int number) => new(Named(number)) { Endpoint = $"host-{number}:7000" };

    /// <summary>Starts a process of the node with the contents of its disk.</summary>
    public void Start(NodeId node, ClusterConfiguration? joining = null, FormatLevel? formats = null)
    {
        if (!_disks.ContainsKey(node))
            _disks[node] = new NodeDisk { StoreId = Random.NextUInt64() | 1 };
        NodeDisk disk = _disks[node];
        ClusterConfiguration? known = joining;
        if (disk.Facts.TryGetValue(ConfigurationFact, out ReadOnlyMemory<byte> bytes))
            ConfigurationCodec.TryDecode(bytes, out known).ShouldBeTrue();
        ClusterConfiguration first = known ?? TopologyActor.FirstOf(Settings);
        if (known is null)
            History.TryAdd(1, first);
        var life = new NodeLifecycle(new VirtualProcess(_runtime, node), disk, RingSnapshot.Of(first.Ring));
        _lives[node] = life;
        TopologyOptions options = _options with
        {
            Workers = Settled.GetValueOrDefault(node, _options.Workers),
            FormatsMax = formats ?? _options.FormatsMax,
            Secret = _proposesSecrets ? new ClusterSecret(disk.StoreId, 1) : null,
        };
        life.Process.Start(ActorRole.Agreement, 0, new AcceptorActor(disk.StoreId, new ConfigurationDecisions(first)));
        life.Process.Start(ActorRole.Topology, 0, new TopologyActor(options, first, known is null, disk.StoreId));
        PushReachable();
    }

    public void Crash(NodeId node)
    {
        _lives[node].Process.End();
        _lives.Remove(node);
        PushReachable();
    }

    /// <summary>
    /// Starts another process on a copy of a running node's disk. It sends as that node; messages to the node reach the original.
    /// </summary>
    public void StartCopy(NodeId node)
    {
        NodeLifecycle original = _lives[node];
        _disks[node] = original.Disk.Copy();
        Start(node);
        _copy = _lives[node];
        (_lives[node], _disks[node]) = (original, original.Disk);
    }

    /// <summary>Messages to the node reach the copy from now on, and the original becomes the copy.</summary>
    public void SwapCopy()
    {
        NodeLifecycle copy = _copy.ShouldNotBeNull();
        (_copy, _lives[copy.Node], _disks[copy.Node]) = (_lives[copy.Node], copy, copy.Disk);
        PushReachable();
    }

    public TAnswer AskCopy<TAnswer>(Func<Address, Message> ask)
        where TAnswer : Message
    {
        ulong call = _runtime.Numbers.Draw();
        Deliver(_copy, TopologyOf(_copy!.Node), ask(new Address(_copy.Node, ActorRole.Caller, call)), TimeSpan.Zero);
        Advance(TimeSpan.FromSeconds(1));
        return Answer<TAnswer>(call).ShouldNotBeNull();
    }

    public void Wipe(NodeId node) => _disks.Remove(node);

    public void Cut(NodeId a, NodeId b)
    {
        _cuts.AddRange([(a, b), (b, a)]);
        PushReachable();
    }

    public void Heal()
    {
        _cuts.Clear();
        PushReachable();
    }

    public void Advance(TimeSpan by) => _runtime.Advance(by);

    /// <summary>Runs until the condition holds; fails after ten minutes.</summary>
    public void Until(Func<bool> isSo, string what)
    {
        for (int i = 0; i < 6_000 && !isSo(); i++)
            Advance(TimeSpan.FromMilliseconds(100));
        isSo().ShouldBeTrue($"{what}; {string.Join("; ", _lives.Keys.Select(StateOf))}");

        string StateOf(NodeId node)
        {
            TopologyViewResponse view = View(node);
            return $"{node}: {view.Configuration.Epoch} {view.Configuration.Phase} {view.Waiting}";
        }
    }

    public bool IsSettled(long beyond = 0)
    {
        ClusterConfiguration newest = History.Values.Last();
        return newest is { ClusterId: not 0, Phase: TopologyPhase.Settled } && newest.Epoch > beyond
            && newest.Everyone.All(member => Entered.GetValueOrDefault(member.Node) >= newest.Epoch || !_lives.ContainsKey(member.Node));
    }

    public DateTimeOffset WallOf(NodeId node) => DateTimeOffset.UnixEpoch.AddYears(56) + Now + Clocks.GetValueOrDefault(node);

    public ulong Ask(NodeId node, Func<Address, Message> ask)
    {
        ulong call = _runtime.Numbers.Draw();
        Deliver(new Address(node, ActorRole.Topology, 0), ask(new Address(node, ActorRole.Caller, call)), TimeSpan.Zero);
        return call;
    }

    public TAnswer? Answer<TAnswer>(ulong call)
        where TAnswer : Message => (TAnswer?)_answers.GetValueOrDefault(call);

    /// <summary>Delivers a message that no correct node sends.</summary>
    public void Forge(NodeId to, ActorRole role, Message message)
    {
        Deliver(new Address(to, role, 0), message, TimeSpan.Zero);
        Advance(TimeSpan.FromMilliseconds(100));
    }

    /// <summary>Sends a request and runs until the response, which must arrive within the time limit.</summary>
    public TAnswer AskNow<TAnswer>(NodeId node, Func<Address, Message> ask)
        where TAnswer : Message
    {
        ulong call = Ask(node, ask);
        for (int i = 0; i < 60 && !_answers.ContainsKey(call); i++)
            Advance(TimeSpan.FromMilliseconds(100));
        return Answer<TAnswer>(call).ShouldNotBeNull("every request is answered in time");
    }

    public TopologyViewResponse View(NodeId node) => AskNow<TopologyViewResponse>(node, to => new TopologyViewRequest(to));

    public TopologyChangeResponse Stage(NodeId at, StagedChange change) =>
        AskNow<TopologyChangeResponse>(at, to => new TopologyStageRequest(change, false, to));

    public TopologyChangeResponse Commit(NodeId at)
    {
        TopologyPlanResponse told = AskNow<TopologyPlanResponse>(at, to => new TopologyPlanRequest(to));
        return told.Plan is { } plan
            ? AskNow<TopologyChangeResponse>(at, to => new TopologyCommitRequest(plan.Epoch, to))
            : new TopologyChangeResponse(false, told.Problem, 0);
    }

    public TopologyChangeResponse Abort(NodeId at, params NodeId[] dead) =>
        AskNow<TopologyChangeResponse>(at, to => new TopologyAbortRequest(dead, to));

    private const string ConfigurationFact = "topology";

    DateTimeOffset IVirtualWorld.WallOf(NodeId node) => WallOf(node);

    RandomSource IVirtualWorld.RandomOf(Address actor) => Random;

    void IVirtualWorld.Send(VirtualProcess process, Address sender, Address to, Message message)
    {
        NodeId from = process.Node;
        if (to.Node == from)
        {
            Deliver(_copy?.Process == process ? _copy : _lives.GetValueOrDefault(from), to, message, TimeSpan.FromTicks(10));
            return;
        }

        if (IsCut(from, to.Node) || Random.NextDouble() < Losses)
            return;
        Deliver(to, message, TimeSpan.FromMilliseconds(0.2 + (Random.NextDouble() * 20)));
    }

    private void Deliver(Address to, Message message, TimeSpan delay) =>
        Deliver(_lives.GetValueOrDefault(to.Node), to, message, delay);

    private void Deliver(NodeLifecycle? life, Address to, Message message, TimeSpan delay) => Enqueue(life, delay, () =>
    {
        if (to.Role == ActorRole.Caller)
            _answers[to.Number] = message;
        else if (life is not null)
            Take(life, to, message);
    });

    private void Enqueue(NodeLifecycle? life, TimeSpan delay, Action deliver)
    {
        if (life is null)
            _runtime.After(delay, deliver);
        else
            life.Process.After(delay, deliver);
    }

    private bool IsCut(NodeId a, NodeId b) => _cuts.Contains((a, b)) || !_lives.ContainsKey(b);

    private void PushReachable()
    {
        foreach (NodeLifecycle life in _lives.Values)
            Deliver(TopologyOf(life.Node), ReachableFrom(life.Node), TimeSpan.FromMilliseconds(1));
    }

    private ReachabilityChanged ReachableFrom(NodeId node) =>
        new(new ReachabilitySnapshot((long)_runtime.Numbers.Draw(), new HashSet<NodeId>(_lives.Keys.Where(other => other == node || !IsCut(node, other)))));

    private static Address TopologyOf(NodeId node) => new(node, ActorRole.Topology, 0);

    private void Take(NodeLifecycle life, Address to, Message message)
    {
        Address topology = TopologyOf(life.Node);
        switch (to.Role)
        {
            case ActorRole.Store: OnStore(life, message); break;
            case ActorRole.Network: Wanted[life.Node] = (PeersWanted)message; break;
            case ActorRole.RingManager: OnRing(life, message); break;
            case ActorRole.Membership when message is SubscribeReachability:
                Deliver(life, topology, ReachableFrom(life.Node), TimeSpan.Zero);
                break;
            case ActorRole.Membership: Members[life.Node] = ((MembersChanged)message).Members; break;
            case ActorRole.Transfer: OnTransfer(life, message); break;
            default:
                life.Process.TryDeliver(to, message);
                break;
        }
    }

    private void OnStore(NodeLifecycle life, Message message)
    {
        NodeDisk disk = life.Disk;
        if (message is FactReadRequest read)
        {
            Deliver(life, read.ReplyTo, new FactReadResponse(read.Ticket, disk.Facts.GetValueOrDefault(read.Name)),
                TimeSpan.FromMilliseconds(0.1));
            return;
        }

        if (message is FactListRequest list)
        {
            string[] names = [.. disk.Facts.Keys.Where(name => name.StartsWith(list.Prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
            Deliver(list.ReplyTo, new FactListResponse(names), TimeSpan.FromMilliseconds(0.1));
            return;
        }

        var write = (FactWriteRequest)message;
        bool isDone = !disk.Fails;
        Enqueue(life, TimeSpan.FromMilliseconds(0.5 + (Random.NextDouble() * 5)), () =>
        {
            if (isDone)
                disk.Write(write);
            if (isDone && write.Name == ConfigurationFact)
                OnAdopted(write.Value);
            Deliver(life, write.ReplyTo, new FactWriteResponse(write.Ticket, isDone), TimeSpan.Zero);
        });
    }

    // One configuration for each epoch, each a valid successor of the one before.
    private void OnAdopted(ReadOnlyMemory<byte> bytes)
    {
        ConfigurationCodec.TryDecode(bytes, out ClusterConfiguration? adopted).ShouldBeTrue();
        if (History.TryGetValue(adopted!.Epoch, out ClusterConfiguration? known))
        {
            ConfigurationRules.AreEqual(known, adopted).ShouldBeTrue($"epoch {adopted.Epoch} is one configuration");
            return;
        }

        History.Add(adopted.Epoch, adopted);
        Leases.Take(adopted);
        if (!History.TryGetValue(adopted.Epoch - 1, out ClusterConfiguration? before))
            return;
        ConfigurationRules.WhyNot(before, adopted).ShouldBeNull();
        bool isThroughNeeded = adopted.Phase != before.Phase && before.Phase != TopologyPhase.Settled
            && (before.IsTakenBack || before.Phase == TopologyPhase.WriteNew || (adopted.Phase > before.Phase && !adopted.IsTakenBack));
        if (!isThroughNeeded)
            return;
        foreach (RingMember member in before.Everyone)
        {
            Entered.GetValueOrDefault(member.Node)
                .ShouldBeGreaterThanOrEqualTo(before.WorkEpoch, $"{member.Node} had entered {before.WorkEpoch} before {adopted.Phase}");
            if (before.HasWork)
                Done.ShouldContain((member.Node, before.WorkEpoch));
        }
    }

    private void OnRing(NodeLifecycle life, Message message)
    {
        if (message is RingTopologyAdopted adopted && adopted.Topology.Revision > life.Ring.Revision)
            life.Ring = RingSnapshot.Of(adopted.Topology);
        RingSnapshot ring = life.Ring;
        Deliver(life, TopologyOf(life.Node), new RingChanged(ring), TimeSpan.Zero);
        Enqueue(life, TimeSpan.FromMilliseconds(1 + (Random.NextDouble() * 50)), () => Confirm(life, ring.Revision));
    }

    private void Confirm(NodeLifecycle life, long epoch)
    {
        if (!Busy.Contains(life.Node))
            Deliver(life, TopologyOf(life.Node), new RingAdoptedByAll(epoch), TimeSpan.Zero);
        else
            Enqueue(life, TimeSpan.FromSeconds(1), () => Confirm(life, epoch));
    }

    private void OnTransfer(NodeLifecycle life, Message message)
    {
        if (message is EpochEntered entered)
        {
            life.Entered = entered;
            Entered[life.Node] = Math.Max(Entered.GetValueOrDefault(life.Node), entered.Configuration.Epoch);
        }

        if (life.Entered is not { } told || Idle.Contains(life.Node))
            return;
        long epoch = told.Configuration.WorkEpoch;
        bool isDone = told.AllEntered || !told.Configuration.HasWork;
        if (isDone)
            Done.Add((life.Node, epoch));
        Deliver(life, TopologyOf(life.Node), new EpochWorkResponse(new EpochWork(epoch, isDone, isDone ? 4 : 0, 4, 0, 0, 0, Reason.None)), TimeSpan.Zero);
    }
}
