using System.Net;
using System.Net.Sockets;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.AspNetCore;
using AkkaKv.Node.Events;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Members;
using AkkaKv.Node.Metrics;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Security;
using AkkaKv.Node.Services;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Redis;
using AkkaKv.Server.Metrics;
using AkkaKv.Server.Routes;
using AkkaKv.Serving;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Server.Launch;

/// <summary>
/// Runs one node. It starts HTTP first, so that /alive and /ready respond while the store opens, then the host. It stops in the
/// opposite order: clients move to other nodes, new requests are refused, pending ones finish, and the host closes its store.
/// </summary>
internal sealed class NodeRunner(NodeSettings options, NodeHostFactory factory, TextWriter errors)
{
    private readonly RedisFacade _redis = new(options.Node.RedisClusterEndpoint)
    {
        ScriptTimeout = TimeSpan.FromMilliseconds(options.Limits.ScriptTimeoutMillis),
        Version = options.Node.RedisVersion,
        Sentinel = options.Node is { RedisEndpoint: { } own } node
            ? new(own.Host, own.Port, node.SentinelListen?.Port ?? 0, node.SentinelNames.Split(',', StringSplitOptions.TrimEntries))
            : null,
    };


    private readonly SystemdService? _systemd = SystemdService.OfProcess(errors);
    private volatile IFacadeHost? _peers;
    private volatile ISocketPoller? _poller;

    /// <summary>The run has ended because the data directory is outdated. Another run corrects that.</summary>
    public bool MustRunAgain { get; private set; }

    /// <summary>Runs until a signal, or until <paramref name="parentGone"/> completes.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(Task parentGone)
    {
        var service = new InProcessNode();
        service.Lifecycle.Configure(options.Node.Name!, SettingsPlan.LimitsOf(options), SettingsPlan.FactsOf(options));
        using var signals = new StopSignals();
        try
        {
            if (NodeBudget.OfProcess.Refusal is { } refusal)
                throw new NodeStartException(ExitCodes.BadConfiguration, refusal);
            await using NodeSecurity security = OpenSecurity(service);
            service.Lifecycle.Access = security.Access;
            PrepareDirectory();
            using var metrics = new NodeMetrics(service, options.Node.Name!, TimeProvider.System);
            SecurityMetrics.Add(metrics.Meter, security, TimeProvider.System);
            await using var app = HttpFacade.Build(FacadeOptions(metrics, security), service, TimeProvider.System);
            security.Start(LogOf(app));
            await StartHttpAsync(app);
            await using var export = options.Metrics.OtlpEndpoint is { } collector
                ? OtlpExport.Start(
                    metrics,
                    new OtlpTarget(collector, options.Metrics.OtlpInterval, options.Node.Name!, options.Metrics.OtlpTracesPerMillion),
                    TimeProvider.System)
                : null;
            app.Lifetime.ApplicationStopping.Register(service.Lifecycle.Close);
            return await RunHostAsync(app, service, security, signals, parentGone);
        }
        catch (NodeStartException refused)
        {
            await WriteErrorAsync(refused.Message);
            return refused.ExitCode;
        }
        catch (Exception failure)
        {
            await WriteErrorAsync($"Node {options.Node.Name} failed unexpectedly and stops: {failure}");
            return ExitCodes.Failed;
        }
    }

    // These texts may have several lines: reasons, or a stack trace. The writer would escape their line breaks.
    private async Task WriteErrorAsync(string text)
    {
        foreach (string line in VisibleText.OfLines(text).Split('\n'))
            await errors.TryWriteLineAsync(line);
    }

    private async Task<int> RunHostAsync(
        WebApplication app, InProcessNode service, NodeSecurity security, StopSignals signals, Task parentGone)
    {
        var stopping = app.Lifetime.ApplicationStopping;
        Action<NodeEvent> log = LogOf(app);
        log(NodeOpening.BudgetOf(options));
        var host = factory(options, service, security, log);
        service.Lifecycle.StartsWith(() => host.Waiting);
        Task ending = EndWhenAskedAsync(signals, parentGone, app, service, log);
        Task zoning = Task.CompletedTask;
        try
        {
            await host.StartAsync(stopping);
            _poller = (host.Node as KvNode)?.Poller;
            if (ClientPorts().Any())
                _redis.Open(host.Node, host.Peers, app.Services, TimeProvider.System);
            _peers = host.Peers;
            service.Lifecycle.Open(host.Node);
            if (stopping.IsCancellationRequested)
                service.Lifecycle.Close();
            else if (_systemd is not null)
                await _systemd.NotifyReadyAsync();
            var self = new ClusterMember(options.Node.Name!, Zone: options.Node.Zone);
            zoning = OwnZone.StageAsync(new AuditedAdmin(service, "own zone"), self, TimeProvider.System, stopping);
            Task shutdown = app.WaitForShutdownAsync(CancellationToken.None);
            if (await Task.WhenAny(shutdown, host.Failed) == shutdown)
                return ExitCodes.Ok;
            service.Lifecycle.Close();

            // The node has logged the reason. It must not continue, because the fault could spread.
            return ExitCodes.Failed;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The process was stopped during its start, so no client uses it yet.
            return ExitCodes.Ok;
        }
        finally
        {
            await app.StopAsync(CancellationToken.None);
            await Task.WhenAll(ending, zoning);
            MustRunAgain = host is StandaloneNodeHost { NeedsReopening: true } && !signals.First.IsCompleted && !parentGone.IsCompleted;
            await host.DisposeAsync();
        }
    }

    private async Task EndWhenAskedAsync(
        StopSignals signals, Task parentGone, WebApplication app, InProcessNode service, Action<NodeEvent> log)
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = app.Lifetime.ApplicationStopping.Register(() => stopping.TrySetResult());
        await Task.WhenAny(signals.First, parentGone, stopping.Task);
        if (_systemd is not null)
            await _systemd.NotifyStoppingAsync();
        using var atOnce = CancellationTokenSource.CreateLinkedTokenSource(signals.Second, app.Lifetime.ApplicationStopping);
        try
        {
            await _redis.MoveClientsAsync(atOnce.Token);
            if (signals.First.IsCompleted && options.Node.LeaveOnStop && service.Lifecycle.IsOpen)
                await LeaveAsync(service, log, atOnce.Token);
            if (service.Lifecycle.IsOpen && !stopping.Task.IsCompleted)
            {
                service.Lifecycle.AnnounceStop();
                await ForwardDrain.DeclineAsync(_peers, untilIdle: false, atOnce.Token);
                await _redis.HandOverAsync().WaitAsync(atOnce.Token);
                await app.Services.GetRequiredService<ConnectionDrain>().DrainAsync(atOnce.Token);
                await ForwardDrain.DeclineAsync(_peers, untilIdle: true, atOnce.Token);
            }
        }
        catch (OperationCanceledException) when (atOnce.IsCancellationRequested)
        {
            // After a second signal or a failure of the host, open connections are closed without a drain.
        }

        app.Lifetime.StopApplication();
    }

    private async Task LeaveAsync(InProcessNode service, Action<NodeEvent> log, CancellationToken cancellation)
    {
        try
        {
            var admin = new AuditedAdmin(service, "leave on stop");
            await new Leaving(admin, options.Node.Name!, TimeProvider.System, Say).LeaveAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            Say($"{options.Node.Name} stops before it has left. After a restart the change continues; to abort it, run "
                + "'akkakv cluster abort'.");
            throw;
        }

        void Say(string text) => log(new NodeEvent(NodeEventId.Leaving, NodeEventLevel.Information, text));
    }

    private static Action<NodeEvent> LogOf(WebApplication app) => NodeLog.Of(app.Services.GetRequiredService<ILoggerFactory>());

    private NodeSecurity OpenSecurity(IAkkaKvNode store)
    {
        try
        {
            return NodeOpening.OpenSecurity(options, store, StandaloneHocon.ExposureOf(options));
        }
        catch (AkkaKvConfigurationException refused)
        {
            throw new NodeStartException(ExitCodes.BadConfiguration, refused.Message, refused);
        }
    }

    private async Task StartHttpAsync(WebApplication app)
    {
        try
        {
            await app.StartAsync();
        }
        catch (IOException failure) when (failure.InnerException is SocketException or AddressInUseException)
        {
            // Only the text of the error names the address.
            string text = ClientPorts().Where(port => failure.Message.Contains($"{port.Address}:", StringComparison.Ordinal))
                .Select(static port => PortText.InUse(port.Address, port.Clients, port.Setting))
                .FirstOrDefault(PortText.InUse(options.Node.HttpListen!, "HTTP", "the member's Http, or Node:HttpListen"));
            throw new NodeStartException(ExitCodes.PortInUse, text, failure);
        }
        catch (SocketException failure)
        {
            throw new NodeStartException(
                ExitCodes.Failed,
                $"HTTP cannot listen on {options.Node.HttpListen}: {failure.Message}. Choose an address of this machine with "
                + "Node:HttpListen."
                + string.Concat(ClientPorts().Select(static port => $" The cause may also be {port.Setting}, {port.Address}.")),
                failure);
        }
    }

    private void PrepareDirectory()
    {
        if (options.Store.Kind == StoreKind.Memory)
            return;
        try
        {
            DataPermissions.CreateDirectory(options.Node.DataDirectory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException(
                ExitCodes.DataDirectoryUnusable,
                $"The data directory {options.Node.DataDirectory} must be a directory that this process can write to; "
                + $"{failure.Message} Choose another one with --data.",
                failure);
        }
    }

    private IEnumerable<(IPEndPoint Address, ConnectionDelegate Serve, string Protocol, string Clients, string Setting)> ClientPorts()
    {
        if (options.Node.RedisListen is { } redis)
            yield return (redis, _redis.ServeAsync, "redis", "Redis clients", "Node:RedisListen");
        if (options.Node.SentinelListen is { } sentinel)
            yield return (sentinel, _redis.ServeAsync, "redis", "Sentinel clients", "Node:SentinelListen");
        if (options.Node.MemcachedListen is { } memcached)
            yield return (memcached, _redis.ServeMemcachedAsync, "memcached", "memcached clients", "Node:MemcachedListen");
    }

    private HttpFacadeOptions FacadeOptions(NodeMetrics metrics, NodeSecurity security) => new()
    {
        Listen = options.Node.HttpListen!,
        OtherProtocols = [.. ClientPorts().Select(static port => (port.Address, port.Serve, port.Protocol))],
        Certificates = security.Certificates,
        UseMoreRoutes = OptionalRoutes.Use,
        Poller = () => _poller,
        ConnectionsMax = options.Limits.ConnectionsMax,
        DescriptorMax = NodeBudget.OfProcess.ClientDescriptorMax,
        MapOperatorRoutes = routes => MetricsRoute.Map(routes, metrics),
        Log = log => NodeLog.Configure(log, options.LogLevel, options.Node.Name!),
    };
}
