using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;
using AkkaKv.Api;
using AkkaKv.Node.Events;
using AkkaKv.Node.Members;
using AkkaKv.Node.Pbm;
using AkkaKv.Node.Remoting;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Hosting;

/// <summary>
/// The actor system of a stand-alone node. When the Akka cluster has downed the member, which shuts its
/// actor system down, a new one starts and joins again (<see cref="AkkaJoining"/>). The store serves meanwhile.
/// After a leave, the new one waits for <c>akkakv pbm cluster join</c>.
/// </summary>
internal sealed class StandaloneActorSystem(
    NodeSettings settings, KvNode node, IAkkaKvNode api, INodePersistence? persistence, Action<NodeEvent> log) : IAsyncDisposable
{
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(3);
    private static readonly Task<Address?> OwnSeeds = Task.FromResult<Address?>(null);

    private readonly CancellationTokenSource _stop = new();
    private volatile ActorSystem _system = null!;
    private volatile TaskCompletionSource<Task<Address?>> _rejoin = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CommandHost? _commands;
    private Task _running = Task.CompletedTask;
    private Task _joining = Task.CompletedTask;

    /// <summary>Starts the actor system and the node's actors in it. It joins the Akka cluster in the background.</summary>
    /// <param name="persistence">Keeps the shards' state in a database where the settings ask for it; null for none.</param>
    /// <exception cref="AkkaKvConfigurationException">The settings of Akka.NET cannot be used.</exception>
    /// <exception cref="SocketException">The port of Akka.Remote is taken.</exception>
    public static async Task<StandaloneActorSystem> StartAsync(
        NodeSettings settings, KvNode node, IAkkaKvNode api, INodePersistence? persistence, Action<NodeEvent> log)
    {
        var standalone = new StandaloneActorSystem(settings, node, api, persistence, log);
        await standalone.StartSystemAsync(await standalone.CreateAsync(), OwnSeeds);
        standalone._running = standalone.ReplaceWhenDownedAsync();
        var target = new CommandTarget(api, node.Tls, () => standalone._system, TimeProvider.System)
        {
            Backups = () => node.Backups,
            Loops = () => node.Loops,
            Rejoin = seed => standalone._rejoin.TrySetResult(seed),
            StagesLeaves = MemberRules.OfServer(settings.Akka).LeavesOnCommand,
        };
        standalone._commands = CommandHost.Start(settings.Akka.CommandPortOfServer(settings.Node.PeerListen!.Port), target, log);
        return standalone;
    }

    /// <summary>
    /// Leaves the Akka cluster and ends the actor system, without waiting long for members that stop at the same time. The node
    /// itself runs until its owner ends it.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        await _joining;
        Task shutdown = CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance);
        if (await Task.WhenAny(shutdown, Task.Delay(StopTimeout, CancellationToken.None)) != shutdown)
            await _system.Terminate();
        if (_commands is not null)
            await _commands.DisposeAsync();
        _stop.Dispose();
    }

    private async Task<ActorSystem> CreateAsync()
    {
        try
        {
            return await CreateAsync(settings.AkkaPort);
        }
        catch (Exception failure) when (SocketFailure(failure) is { } taken)
        {
            if (taken.SocketErrorCode != SocketError.AddressAlreadyInUse || settings.Akka.Port is not null)
                ExceptionDispatchInfo.Throw(taken);

            // The default port is derived from the peer port, so another program may use it.
            log(new NodeEvent(
                NodeEventId.AkkaPortTaken,
                NodeEventLevel.Warning,
                $"Akka.Remote uses a random port, because another program uses {settings.AkkaPort}, the peer port plus 100. "
                + "Other members cannot reach its actor system there. Set Akka:Port, and Akka:Seeds on every member."));
            return await CreateAsync(port: 0);
        }
    }

    private async Task<ActorSystem> CreateAsync(int port)
    {
        ClusterStatus? known = (await api.StatusAsync(CancellationToken.None)).ValueOrDefault;
        Config shardState = persistence?.ShardStateOf(settings) ?? Config.Empty;
        ActorSystemSetup setup = BootstrapSetup.Create()
            .WithConfig(StandaloneHocon.Of(settings, port, AkkaSeeds.IsFounder(settings, known)).WithFallback(shardState))
            .And(new NodeLogSetup(log));
        return ActorSystem.Create(settings.Akka.System, node.Tls is { } tls ? setup.And(new AkkaKvTlsSetup(tls)) : setup);
    }

    // A system whose actors cannot start is ended, so that its port is free for the next attempt.
    private async Task StartSystemAsync(ActorSystem system, Task<Address?> seed)
    {
        _system = system;
        try
        {
            await NodeActors.StartAsync(system, node, api, settings, MemberRules.OfServer(settings.Akka), log);
        }
        catch
        {
            await system.Terminate();
            throw;
        }

        _rejoin = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _joining = JoinAsync(system, seed);
    }

    private async Task JoinAsync(ActorSystem system, Task<Address?> seed)
    {
        await ((Task)seed).WaitAsync(_stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_stop.IsCancellationRequested)
            return;
        if (await seed is { } address)
            Cluster.Get(system).JoinSeedNodes([address]);
        else
            await AkkaJoining.JoinAsync(system, settings, node, _stop.Token);
    }

    private async Task ReplaceWhenDownedAsync()
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration registration = _stop.Token.Register(() => stopping.TrySetResult());
        while (true)
        {
            await Task.WhenAny(_system.WhenTerminated, stopping.Task);
            if (_stop.IsCancellationRequested)
                return;
            if (CoordinatedShutdown.Get(_system).ShutdownReason is CoordinatedShutdown.ClusterLeavingReason)
            {
                await StayOutAsync(stopping.Task);
                continue;
            }

            log(new NodeEvent(
                NodeEventId.AkkaMemberRemoved,
                NodeEventLevel.Warning,
                "The Akka cluster has removed this member, so its actor system has ended. The store continues to serve. A new actor system "
                    + "joins as soon as the store reaches a majority of the members."));
            await ReplaceAsync(OwnSeeds);
        }
    }

    private async Task StayOutAsync(Task stopping)
    {
        log(new NodeEvent(
            NodeEventId.AkkaMemberLeft,
            NodeEventLevel.Information,
            "This member has left the Akka cluster. The store continues to serve. To return, restart or run 'akkakv pbm cluster join'."));
        if (await Task.WhenAny(stopping, _rejoin.Task) != stopping)
            await ReplaceAsync(await _rejoin.Task);
    }

    private async Task ReplaceAsync(Task<Address?> seed)
    {
        await _joining;
        int port = ((ExtendedActorSystem)_system).Provider.DefaultAddress.Port ?? settings.AkkaPort;
        while (true)
        {
            await Task.Delay(RestartPause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_stop.IsCancellationRequested)
                return;
            try
            {
                // At the same port as before: the other members know this one by it.
                await StartSystemAsync(await CreateAsync(port), seed);
                return;
            }
            catch (Exception failure) when (SocketFailure(failure) is { } taken)
            {
                Retry(NodeEventId.AkkaPortTaken, $"Akka.Remote cannot listen at port {port}: {taken.Message}.");
            }
            catch (Exception failure) when (failure is AkkaKvConfigurationException or AskTimeoutException or TimeoutException)
            {
                Retry(NodeEventId.AkkaWarning, $"The new actor system did not start: {failure.Message}");
            }
        }

        void Retry(NodeEventId id, string why) => log(new NodeEvent(id, NodeEventLevel.Warning, $"{why} It retries every second."));
    }

    private static SocketException? SocketFailure(Exception failure) => failure switch
    {
        SocketException socket => socket,
        AggregateException many => many.InnerExceptions.Select(SocketFailure).FirstOrDefault(socket => socket is not null),
        { InnerException: { } inner } => SocketFailure(inner),
        _ => null,
    };
}
