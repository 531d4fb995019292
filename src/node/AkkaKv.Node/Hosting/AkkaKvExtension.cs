using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Events;
using AkkaKv.Node.Members;
using AkkaKv.Node.Metrics;
using AkkaKv.Node.Pbm;
using AkkaKv.Node.Remoting;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Security;
using AkkaKv.Node.Services;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Hosting;

/// <summary>AkkaKv in a program's actor system: one node, its API and its gateway.</summary>
#pragma warning disable CA1001 // The token source has no timer and no wait handle, so there is nothing to dispose of.
public sealed class AkkaKvExtension : IExtension
#pragma warning restore CA1001
{
    /// <summary>A large store opens in the background after this time, so that the program can answer its liveness probes.</summary>
    private static readonly TimeSpan OpeningWaitMax = TimeSpan.FromSeconds(10);

    private readonly ExtendedActorSystem _system;
    private readonly InProcessNode _api = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _startOrStop = new();
    private Task<KvNode>? _opening;
    private NodeSecurity? _security;
    private int _isStarted;

    internal AkkaKvExtension(ExtendedActorSystem system) => (_system, Client) = (system, InProcessNode.ClientOf(_api));

    /// <summary>The client for the program's own calls. They wait up to 10 s while the node starts or is busy.</summary>
    public IAkkaKvClient Client { get; }

    /// <summary>The node's API. Before the node runs and after it has stopped it answers "not ready".</summary>
    public IAkkaKvNode Api => _api;

    /// <summary>The node; null before it runs.</summary>
    internal KvNode? Node { get; private set; }

    /// <summary>Answers requests of actors. Before the node runs it answers "not ready".</summary>
    public IActorRef Gateway { get; private set; } = ActorRefs.Nobody;

    /// <summary>The shard region of the replicas. An empty reference before the node runs, and outside of an Akka cluster.</summary>
    public IActorRef Region { get; private set; } = ActorRefs.Nobody;

    /// <summary>Completes when the node serves; fails with the reason when it cannot start.</summary>
    public Task Started => _started.Task;

    /// <summary>The certificates of Akka.Remote, or else those of the node; null without TLS.</summary>
    internal NodeTls? Tls => AkkaKvTlsSetup.Of(_system)?.Started ?? _security?.Tls;

    private NodeLifecycle Lifecycle => _api.Lifecycle;

    /// <summary>The one of an actor system.</summary>
    public static AkkaKvExtension Of(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return system.WithExtension<AkkaKvExtension, Provider>();
    }

    /// <summary>
    /// Opens the store and starts the node; completes when the API may be used. The node ends with the actor system's coordinated
    /// shutdown, in the phase <c>service-stop</c>, before the member leaves the Akka cluster.
    /// </summary>
    /// <exception cref="AkkaKvConfigurationException">The settings do not fit the actor system, or the cluster.</exception>
    /// <exception cref="Storage.Disk.StoreOpenException">The data directory cannot be used.</exception>
    public async Task StartAsync(AkkaKvOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        Begin(options);
        await Started;
    }

    /// <summary>Fails if the settings do not fit the data directory, which only the opening shows.</summary>
    internal async Task CheckOpeningAsync()
    {
        // A taken port is no invalid setting. The program runs, and its health checks report the failure.
        Task first = await Task.WhenAny(_opening!, Task.Delay(OpeningWaitMax, CancellationToken.None));
        if (first.Exception?.InnerException is not SocketException)
            await first;
    }

    /// <summary>Reports "not ready" from now on, so that clients turn to other nodes. Requests are still served.</summary>
    internal void AnnounceStop() => Lifecycle.AnnounceStop();

    /// <summary>Serves another node, which its owner starts and stops, through the API and the gateway.</summary>
    internal void Use(StandInNode node)
    {
        Invariant.Require(Interlocked.Exchange(ref _isStarted, 1) == 0, "an actor system hosts one AkkaKv node");
        Region = Gateway = NodeActors.StartGateway(_system, node.Open(_api), node.Settings);
        _started.TrySetResult();
    }

    /// <summary>Starts the gateway now and the node in the background; <see cref="Started"/> tells how it ends.</summary>
    internal void Begin(AkkaKvOptions options)
    {
        Invariant.Require(Interlocked.Exchange(ref _isStarted, 1) == 0, "an actor system hosts one AkkaKv node");
        if (options.Settings.Node.Join.Count > 0)
            throw new AkkaKvConfigurationException(["Node:Join is for AkkaKv's server; in an actor system a node joins with "
                + "Akka:Join. Set that to true and leave Node:Join out."]);
        if (options.Settings.Store.RepairDamaged)
            throw new AkkaKvConfigurationException(["Store:RepairDamaged is for AkkaKv's server. In an actor system, move a damaged data "
                + "directory away and start the node with Akka:Join."]);
        if (options.Settings.Self?.Datacenter is { } datacenter && DatacenterDowning.EndangersStores(_system.Settings.Config, datacenter))
            _system.Log.Warning("A long cut between datacenters would down one side of this Akka cluster, and stop its stores. Call "
                + "WithAkkaKv after WithClustering, or add the HOCON of docs/operating/datacenters.md.");
        options = WithPersistence(options);
        Action<NodeEvent> log = options.Log ?? Write;
        _security = OpenSecurity(options.Settings);
        Lifecycle.Access = _security.Access;
        log(NodeOpening.BudgetOf(options.Settings));
        _security.Start(log);
        Lifecycle.Configure(options.Settings.Node.Name!, SettingsPlan.LimitsOf(options.Settings), SettingsPlan.FactsOf(options.Settings));
        var metrics = new NodeMetrics(_api, options.Settings.Node.Name!, TimeProvider.System);
        SecurityMetrics.Add(metrics.Meter, _security, TimeProvider.System);
        _system.RegisterOnTermination(metrics.Dispose);
        Gateway = NodeActors.StartGateway(_system, _api, options.Settings);
        var target = new CommandTarget(_api, _security.Tls, () => _system, TimeProvider.System)
        {
            Backups = () => Node?.Backups ?? [],
            Loops = () => Node?.Loops ?? [],
        };
        CommandHost.Start(options.Settings.Akka.CommandPort ?? 0, target, log)?.StopWith(_system);
        var admission = new ProgramAdmission(_system, options.Settings, log, reason => Lifecycle.StartsWith(() => reason));
        admission.StartAnswering();
        Task<KvNode> OpenAsync() => NodeOpening.OpenAsync(
            options.Settings,
            _security,
            options.Persistence,
            NodeOpening.WithProgress(log, progress => Lifecycle.StartsWith(() => progress)),
            isInProgram: true,
            store => AdmitAsync(options, store, admission));
        _opening = OpenAsync();
        string phase = DrainSetup.IsIn(_system) ? CoordinatedShutdown.PhaseClusterShutdown : CoordinatedShutdown.PhaseServiceStop;
        CoordinatedShutdown.Get(_system).AddTask(phase, "akkakv", StopAsync);
        _ = RunAsync(options, log, OpenAsync);
    }

    private NodeSecurity OpenSecurity(NodeSettings settings)
    {
        bool hasCertificates = settings.Tls is not null || AkkaKvTlsSetup.Of(_system)?.Started is not null;
        string? exposure = PlainRemoting.ExposureOf(_system) ?? ManagementSetup.Of(_system)?.ExposureOf(hasCertificates);
        if (exposure is not null && !settings.Security.Insecure)
        {
            throw new AkkaKvConfigurationException(
                [$"{exposure} Call WithAkkaKvTls(directory, name), or accept the risk with {SecuritySettings.Insecure}."]);
        }

        NodeSecurity security = NodeOpening.OpenSecurity(settings, _api, exposure);
        if (security.Tls is { } tls)
            AkkaKvTlsSetup.Of(_system)?.Attach(tls);
        return security;
    }

    // Plugins of Akka.Persistence are looked up in the system's HOCON: behind the program's own, before the region starts.
    private AkkaKvOptions WithPersistence(AkkaKvOptions options)
    {
        INodePersistence? persistence = options.Persistence
            ?? (_system.Settings.Setup.Get<NodePersistenceSetup>() is { HasValue: true } setup ? setup.Value.Persistence : null);
        NodeOpening.RequirePackage(options.Settings, persistence);
        if (persistence?.ShardStateOf(options.Settings) is { IsEmpty: false } shardState)
            _system.Settings.InjectTopLevelFallback(shardState);
        return options with { Persistence = persistence };
    }

    private async Task RunAsync(AkkaKvOptions options, Action<NodeEvent> log, Func<Task<KvNode>> open)
    {
        try
        {
            KvNode node = Node = await StartNodeAsync(open);
            Region = await NodeActors.StartAsync(
                _system, node, _api, options.Settings, MemberRules.OfProgram(options.Settings.Akka), log, Gateway) ?? ActorRefs.Nobody;
            await node.KnowsRingAsync();
            Lifecycle.Open(node);
            _started.TrySetResult();
        }
        catch (OperationCanceledException stopped) when (_stopping.IsCancellationRequested)
        {
            _started.TrySetException(stopped);
        }
        catch (Exception cause)
        {
            // Nothing is swallowed: the start fails with it, the log and the health check say so.
            Lifecycle.FailStart(cause.Message);
            log(new NodeEvent(NodeEventId.Failed, NodeEventLevel.Error, $"AkkaKv cannot start: {cause.Message}"));
            _started.TrySetException(cause);
        }
    }

    // The actors are bound to their node, so an outdated directory is corrected before they start.
    private async Task<KvNode> StartNodeAsync(Func<Task<KvNode>> open)
    {
        while (true)
        {
            KvNode node = await _opening!;
            node.Member.Attach(RequestGate.Of(_api));
            UnlessStopping(node.Start);
            if (!await node.NeedsReopeningAsync(reason => Lifecycle.StartsWith(() => reason), _stopping.Token))
                return node;
            UnlessStopping(() => _opening = ReopenAsync(node));
        }

        async Task<KvNode> ReopenAsync(KvNode outdated)
        {
            await outdated.DisposeAsync();
            return await open();
        }
    }

    private void UnlessStopping(Action step)
    {
        lock (_startOrStop)
        {
            _stopping.Token.ThrowIfCancellationRequested();
            step();
        }
    }

    private async Task<(ClusterConfiguration? Configuration, bool IsJoining)> AdmitAsync(
        AkkaKvOptions options, NodeStore store, ProgramAdmission admission)
    {
        Lifecycle.StartsWith(static () => "");
        NodeSettings settings = options.Settings;
        if (settings.IsSingle && store.Configuration is { } grown && grown.Everyone.Skip(1).Any())
            throw new AkkaKvConfigurationException([$"{settings.Node.DataDirectory} belongs to a cluster of several nodes, which a single "
                + "node cannot reach. Start it with WithAkkaKv and its Endpoint."]);
        if (store.Configuration is null && admission.IsNeeded
            && await admission.FindAsync(NodeOpening.FormerPeersOf(settings, _security!), _stopping.Token) is { } existing)
            return (existing, true);
        if (store.Configuration is null && !settings.Node.Bootstrap && settings.Cluster.Members.Count < settings.Cluster.N)
            throw new AkkaKvConfigurationException(
                [OptionsChecks.TooFewMembers(settings.Cluster) + " For one node, call WithAkkaKvSingleNode."]);
        return (store.Configuration, false);
    }

    private async Task<Akka.Done> StopAsync()
    {
        Lifecycle.Close();
        lock (_startOrStop)
            _stopping.Cancel();
        if (Node is { Stopped.IsCompleted: false } running)
            await ForwardDrain.DeclineAsync(running.Peers, untilIdle: true, CancellationToken.None);

        // If the node is still opening, its store must be closed too. If it failed to open, the reason was logged.
        Task<KvNode> opening = _opening!;
        await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (opening.IsCompletedSuccessfully)
            await (await opening).DisposeAsync();
        await _security!.DisposeAsync();
        return Akka.Done.Instance;
    }

    private void Write(NodeEvent happened)
    {
        LogLevel level = happened.Level switch
        {
            NodeEventLevel.Error => LogLevel.ErrorLevel,
            NodeEventLevel.Warning => LogLevel.WarningLevel,
            _ => LogLevel.InfoLevel,
        };
        _system.Log.Log(level, null, "{0}", $"{(int)happened.Id} {happened.Id}: {VisibleText.Of(happened.Text)}");
    }

    /// <summary>For Akka.NET.</summary>
    internal sealed class Provider : ExtensionIdProvider<AkkaKvExtension>
    {
        /// <inheritdoc/>
        public override AkkaKvExtension CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
