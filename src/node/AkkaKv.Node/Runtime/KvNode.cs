using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Eviction;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Node;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Watching;
using AkkaKv.Node.Backups;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Events;
using AkkaKv.Node.Loops;
using AkkaKv.Node.Options;
using AkkaKv.Node.Overview;
using AkkaKv.Node.PeerCalls;
using AkkaKv.Node.Purging;
using AkkaKv.Node.Services;
using AkkaKv.Node.Stores;
using AkkaKv.Node.Watching;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Overview;
using AkkaKv.Storage;
using AkkaKv.Storage.Log;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Runtime;

/// <summary>One node: store, event loops, connections and actors together, behind the API.</summary>
/// <remarks>
/// Call <see cref="Open(KvNodePlan, TimeProvider)"/>, <see cref="Bind"/> if the port must be known before the start,
/// <see cref="Start"/>, <see cref="DisposeAsync"/>. A node needs no actor system; one that is given a node's loops
/// (<see cref="Loops"/>) can run its own actors on them.
/// </remarks>
internal sealed class KvNode : NodeService, IObservedNode, ILocalNode, IBackupRelay, IPurger, IAsyncDisposable
{
    private const int ResponseShareOfEvents = 8;

    private static readonly TimeSpan FirstReportWait = TimeSpan.FromSeconds(2);

    private readonly INodeStore _store;
    private readonly bool _evictsFromAll;
    private readonly bool _votes;
    private readonly INodeStoreLayer? _layer;
    private readonly NodeRuntime _runtime;
    private readonly BackupRelay _backups;
    private readonly PurgeRelay _purges;
    private readonly Lazy<ClusterObserver> _observer;

    private KvNode(KvNodePlan plan, NodeStore store, NodeRuntime runtime, IReadOnlyList<ActorPlan> actors, TimeProvider clock)
        : base(plan.Node, store, runtime, new EventLog(runtime, plan.Runtime.Self, runtime.PostAlways), clock)
    {
        Self = plan.Runtime.Self;
        Partitions = plan.Node.Actors.Topology.Partitions;
        Tls = plan.Node.Security?.Tls;
        _store = store.Store;
        _evictsFromAll = plan.Node.Actors.Eviction == EvictionScope.AllBuckets;
        _layer = plan.Layer;
        _runtime = runtime;
        foreach (ActorPlan actor in actors)
            _runtime.Spawn(actor.Role, actor.Number, actor.Make);
        _votes = plan.Node.Actors.Votes;
        BucketCatalog stored = (_votes ? plan.Node.Actors.Configuration?.Buckets : null) ?? BucketCatalog.Empty;
        var peers = new NodePeers(runtime, plan.Node.Actors, Gateways, () => Ring, runtime.Fail)
        {
            Commands = new CommandService(
                runtime, Gateways, plan.Node.Actors.CompleteGateway().With(stored), () => _votes ? Ring : null, Events, Traffic)
            {
                Programs = Programs,
            },
        };
        Peers = peers;
        _runtime.Spawn(ActorRole.PeerCalls, 0, () => new PeerCallActor(peers));
        Feed = new EventFeed(runtime, Self);
        _runtime.Watches = (Events, Feed);
        _runtime.OnExpired = expired => peers.Facade?.NoteExpiry(expired.Key, expired.AtMillis);
        _runtime.OnUnwatchedChange = change => peers.Facade?.NoteUnwatchedChange(change.Key);
        _ = Feed.EndWithNodeAsync();
        var purges = new MemberPurges(new PurgeScope(plan.Node, _store, Gateways, () => Ring, peers.Reaches, clock)
        {
            ReportOfAsync = ReportOfAsync,
            ClockCorrection = () => Loops[0].ClockCorrection,
            HasHintsInDatabase = _layer is not null,
        });
        Member = new MemberService(this, plan.Node, _store, Gateways, clock.GetUtcNow()) { Ring = () => Ring, Purges = purges };
        var calls = new MemberCalls(peers, Member);
        _purges = new PurgeRelay(this, calls);
        peers.ServeOverview = calls.ServeAsync;
        _backups = new BackupRelay(calls, plan.Node.Actors.Gateway, () => Ring, clock);
        _observer = new(() => new ClusterObserver(
            this, calls, new OverviewBuilder(this, Gateways, calls, plan.Node, plan.Runtime.Cluster, clock), () => Ring, clock)
        {
            Refounder = new RefoundService(Gateways, plan.Node, clock),
        });
    }

    private protected override RingSnapshot? RingOfTransactions => Ring;

    internal IFacadeHost Peers { get; }

    /// <summary>This node's name.</summary>
    public NodeId Self { get; }

    /// <summary>Q of the cluster's ring.</summary>
    public int Partitions { get; }

    /// <summary>The newest ring that the node has adopted; null before the first.</summary>
    internal RingSnapshot? Ring => _runtime.Ring;

    internal NodeRuntime Host => _runtime;

    /// <summary>Null without TLS.</summary>
    internal NodeTls? Tls { get; }

    /// <summary>The node's event loops.</summary>
    internal IReadOnlyList<EventLoop> Loops => _runtime.Loops;

    /// <inheritdoc cref="NodeRuntime.Poller"/>
    internal ISocketPoller Poller => _runtime.Poller;

    internal MemberService Member { get; }

    KvResult<IClusterObserver> IObservedNode.Observer => _observer.Value;

    KvResult<ICommandStore> IObservedNode.Commands => KvResult<ICommandStore>.Success(Peers.Commands);

    TimeSpan ILocalNode.ClockCorrection => Loops[0].ClockCorrection;

    bool ILocalNode.SyncsWrites => _store.Status.Durability == Durability.Always;

    long ILocalNode.KeysEvicted => _runtime.CountedByActors[(int)Counter.KeysEvicted];

    (long Used, long Max)? ILocalNode.StoreMemory => _store.Status.Memory is { } memory ? (memory.UsedBytes, memory.BytesMax) : null;

    long ILocalNode.KeysExpired => _runtime.CountedByActors[(int)Counter.KeysExpired];

    private protected override EventFeed Feed { get; }

    /// <summary>Opens the store: about a second for three million keys.</summary>
    /// <exception cref="Storage.Disk.StoreOpenException">The directory cannot be used.</exception>
    public static KvNode Open(KvNodePlan plan, TimeProvider clock) => Open(plan, NodeStore.Open(plan.Node), clock);

    /// <summary>Makes the node with an opened store, which the node closes at its end.</summary>
    public static KvNode Open(KvNodePlan plan, NodeStore store, TimeProvider clock)
    {
        Invariant.Require(plan.Node.Loops == plan.Runtime.Loops, "the store is divided by the loops of the runtime", plan.Runtime.Loops);
        try
        {
            KvNodePlan known = plan.With(store);
            NodeStore layered = known.Layer is { } layer ? store.Around(layer.Around) : store;
            return new KvNode(known, layered, RuntimeOf(known, layered.Store, clock), ActorsOf(known.Node.Actors), clock);
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>Listens on the peer port. Optional: <see cref="Start"/> does it otherwise.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">The port is taken.</exception>
    public IPEndPoint Bind() => _runtime.Bind();

    /// <summary>Sets the new port of a peer.</summary>
    public void SetPeerEndpoint(NodeId peer, string host, int port) => _runtime.SetPeerEndpoint(peer, host, port);

    /// <summary>Starts the loops and the connections.</summary>
    public void Start()
    {
        _layer?.Start(_runtime.PostAlways, _runtime.Fail);
        _runtime.PostAlways(new Address(Self, ActorRole.RingManager, 0), new RingSubscribe(new Address(Self, ActorRole.Network, 0)));
        _runtime.Start();
        _ = Task.Run(() => Member.Purges.RunAsync(Stopped));
        if (_votes)
            _ = Programs.ServeAsync(new Address(Self, ActorRole.Groups, 0));
    }

    /// <summary>Waits until the peers have checked the data directory, or until none has answered in time.</summary>
    /// <param name="waits">Receives what an outdated node waits for.</param>
    /// <returns>True when the node has stopped, and must be opened again.</returns>
    internal async Task<bool> NeedsReopeningAsync(Action<string> waits, CancellationToken cancellation)
    {
        using var unanswered = new CancellationTokenSource(FirstReportWait);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (await Gateways.DirectoryAsync() is { IsAdmitting: false } status)
        {
            if (status.Stage >= DirectoryStage.Outdated)
                waits(DirectoryEvents.WaitText(status.Awaited));
            else if (unanswered.IsCancellationRequested)
                break;
            await ticks.WaitForNextTickAsync(cancellation);
        }

        // The last response has arrived on an event loop, which must not run the rest of the start.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        cancellation.ThrowIfCancellationRequested();
        return Stopped.IsCompleted && await Stopped is { NeedsReopening: true };
    }

    /// <summary>Stops the node. When it returns, no actor runs, and the store is closed.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _runtime.DisposeAsync();
            if (_layer is not null)
                await _layer.StopAsync();
        }
        finally
        {
            _store.Dispose();
        }
    }

    long? ILocalNode.EvictionSizeOf(string bucket) => Ring?.Buckets.Find(bucket)?.Settings?.EvictAboveBytes
        ?? (_evictsFromAll && !StrongNames.IsStrong(bucket) ? _store.Status.Memory?.BytesMax : null);

    Task<KvResult<BackupReceipt>> IBackupRelay.SendAsync(BackupOrder order, CancellationToken cancellationToken) =>
        _backups.SendAsync(order).WaitAsync(cancellationToken);

    Task<KvResult<PurgeStatus>> IPurger.StartPurgeAsync(CancellationToken cancellationToken) =>
        _purges.StartAsync().WaitAsync(cancellationToken);

    Task<KvResult<PurgeStatus>> IPurger.PurgeStatusAsync(string? id, CancellationToken cancellationToken) =>
        _purges.StatusAsync(id).WaitAsync(cancellationToken);

    private Task<NodeReport?> ReportOfAsync(NodeId member) => _purges.ReportOfAsync(member.Name);

    private static IReadOnlyList<ActorPlan> ActorsOf(NodeOptions options)
    {
        KvLimits limits = options.Gateway.Limits;
        var watches = new WatchOptions(limits.ResponseBytesInFlightMax / ResponseShareOfEvents, limits.RequestTimeout);
        return NodeBuilder.Of(options with { Watches = options.Watches ?? watches });
    }

    private static NodeRuntime RuntimeOf(KvNodePlan plan, INodeStore store, TimeProvider clock)
    {
        NodeRuntime? runtime = null;
        var topology = new TopologyEvents(plan.Node.Actors.Configuration, plan.Node.Log);
        bool isChecked = plan.Node.Actors.Directories is not null;
        var connections = new Address(plan.Runtime.Self, isChecked ? ActorRole.Directories : ActorRole.Membership, 0);
        var hooks = new RuntimeHooks
        {
            MakeStore = port => new StoreService(store, port) { WritingFact = LogTopology },
            PeerConnected = peer => TellConnection(new PeerConnected(peer)),
            PeerDisconnected = peer => TellConnection(new PeerDisconnected(peer)),
            RemovalChanged = TellGateways,
            Log = plan.Node.Log,
            Tls = plan.Node.Security?.Tls,
        };
        return runtime = new NodeRuntime(plan.Runtime, hooks, WireCodec.Instance, clock, NodeRuntime.DrawSeed());

        // Called only after the start of the node, so the runtime is known.
        void TellConnection(Message message) => runtime!.PostAlways(connections, message);

        void TellGateways(bool isRemoved)
        {
            for (int loop = 0; loop < plan.Node.Loops; loop++)
                runtime!.PostAlways(new Address(plan.Runtime.Self, ActorRole.Gateway, (ulong)loop), new RemovalChanged(isRemoved));
        }

        // The topology's actor stores each decided configuration. The ring alone would show neither an abort nor the end of a change.
        void LogTopology(FactWriteRequest fact)
        {
            if (fact.Name == NodeStore.ConfigurationFact && ConfigurationCodec.TryDecode(fact.Value, out ClusterConfiguration? decided))
                topology.Observe(decided);
        }
    }
}
