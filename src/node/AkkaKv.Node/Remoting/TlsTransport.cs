using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;
using AkkaKv.Api.Sockets;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Remoting;

/// <summary>
/// Akka.Remote over mutual TLS with node certificates. It is compatible with Akka's own <c>ssl.tcp</c>. Akka.Remote sees a connection only
/// after its handshake. See docs/adr/0063.
/// </summary>
#pragma warning disable CA1001 // The token source has no timer and no wait handle, so there is nothing to dispose of.
internal sealed class TlsTransport : Transport
#pragma warning restore CA1001
{
    private const int Backlog = 512;

    private static readonly TlsOptions Accepted = new("akka");
    private static readonly TlsOptions Dialled = Accepted with { IsDialled = true };
    private static readonly TimeSpan AcceptPause = TimeSpan.FromSeconds(1);

    private readonly NodeTls _tls;
    private readonly AcceptedConnections<SocketConnection> _accepted;
    private readonly ILoggingAdapter _log;
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<Task, bool> _running = new();
    private Address _own = Address.AllSystems;

    /// <param name="system">Has an <see cref="AkkaKvTlsSetup"/>.</param>
    /// <param name="config">The section <c>akka.remote.dot-netty.tcp</c>.</param>
    public TlsTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "ssl.tcp";
        MaximumPayloadBytes = config.GetByteSize("maximum-frame-size")!.Value;
        _timeout = config.GetTimeSpan("connection-timeout");
        _log = Logging.GetLogger(system, GetType());
        _tls = AkkaKvTlsSetup.Of(system)?.Start(system)
            ?? throw new ConfigurationException($"Akka.Remote has no certificates. Add an {nameof(AkkaKvTlsSetup)} to the actor system.");
        _accepted = new AcceptedConnections<SocketConnection>(
            config.GetInt("connections-max", NodeBudget.OfProcess.AkkaConnections),
            config.GetInt("handshakes-max", NodeBudget.OfProcess.Handshakes));
    }

    /// <summary>The host at which a TCP transport listens, by Akka's rule.</summary>
    public static string HostOf(Config transport) => TextOf(transport, "hostname") ?? TextOf(transport, "public-hostname") ?? "0.0.0.0";

    public override async Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        string host = HostOf(Config);
        AddressFamily family = Config.GetBoolean("dns-use-ipv6") ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
        if (!IPAddress.TryParse(host, out IPAddress? address))
            address = (await Dns.GetHostAddressesAsync(host, family, _stop.Token).ConfigureAwait(false))[^1];
        var listener = new TcpListener(address, Config.GetInt("port"));
        _stop.Token.Register(listener.Dispose);
        if (address.Equals(IPAddress.IPv6Any))
            listener.Server.DualMode = true;
        listener.Start(Backlog);
        int port = Config.GetInt("public-port") is > 0 and var named ? named : ((IPEndPoint)listener.LocalEndpoint).Port;
        _own = AddressOf(TextOf(Config, "public-hostname") ?? host, port);
        var remoting = new TaskCompletionSource<IAssociationEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
        Run(() => AcceptAllAsync(listener, remoting.Task));
        return (_own, remoting);
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var opened = new TaskCompletionSource<AssociationHandle>(TaskCreationOptions.RunContinuationsAsynchronously);
        Run(() => DialAsync(remoteAddress, opened));
        return opened.Task;
    }

    public override async Task<bool> Shutdown()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_running.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return true;
    }

    private static string? TextOf(Config config, string path) => config.GetString(path) is { Length: > 0 } text ? text : null;

    private Address AddressOf(string host, int port) =>
        new(SchemeIdentifier, System.Name, host.Contains(':', StringComparison.Ordinal) ? $"[{host.Trim('[', ']')}]" : host, port);

    private void Run(Func<Task> work)
    {
        Task task = Task.Run(work, CancellationToken.None);
        _running[task] = true;
        _ = task.ContinueWith(OnEnded, TaskScheduler.Default);
    }

    private void OnEnded(Task task)
    {
        _running.TryRemove(task, out _);
        if (task.Exception?.InnerException is { } cause && !SocketConnection.IsEnd(cause) && !_stop.IsCancellationRequested)
            _log.Error(cause, "A connection has failed.");
    }

    private async Task AcceptAllAsync(TcpListener listener, Task<IAssociationEventListener> started)
    {
        IAssociationEventListener remoting = await started.WaitAsync(_stop.Token);
        while (true)
        {
            try
            {
                Admit(await listener.AcceptSocketAsync(_stop.Token), remoting);

                // A stream of new connections must not keep the thread that polls all sockets.
                await Task.Yield();
            }
            catch (SocketException cause) when (!_stop.IsCancellationRequested)
            {
                _log.Warning("A connection could not be accepted: {0}.", cause.Message);
                await Task.Delay(AcceptPause, _stop.Token);
            }
        }
    }

    private void Admit(Socket socket, IAssociationEventListener remoting)
    {
        var plain = new SocketConnection(socket);
        Address remote = AddressOf($"{plain.Address}", ((IPEndPoint)socket.RemoteEndPoint!).Port);
        if (!_accepted.TryAdd(plain, out SocketConnection? displaced))
        {
            _tls.Refuse(new(Accepted.Protocol, plain.Address), null, "Other actor systems use all connections. Raise the limit of open "
                + "files (ulimit -n), or akka.remote.dot-netty.tcp.connections-max.");
            plain.Close();
            return;
        }

        displaced?.Close();
        Run(async () =>
        {
            try
            {
                await ServeAsync(plain, Accepted, remote, association =>
                {
                    // Not earlier: it would throw for a socket that was displaced, which would then be neither counted nor audited.
                    socket.NoDelay = true;
                    _accepted.EndHandshake(plain);
                    remoting.Notify(new InboundAssociation(association));
                });
            }
            finally
            {
                plain.Close();
                _accepted.Remove(plain);
            }
        });
    }

    private async Task DialAsync(Address remote, TaskCompletionSource<AssociationHandle> opened)
    {
        try
        {
            using CancellationTokenSource deadline = Deadline();
            var target = new DnsEndPoint(remote.Host!.Trim('[', ']'), remote.Port!.Value);
            using Socket socket = await new SocketDialler(TimeProvider.System).ConnectAsync(target, deadline.Token);
            await ServeAsync(new SocketConnection(socket), Dialled, remote, opened.SetResult);
        }
        catch (Exception cause) when (!opened.Task.IsCompleted)
        {
            opened.SetException(new InvalidAssociationException($"No connection to {remote}: {cause.Message}", cause));
        }
    }

    private async Task ServeAsync(SocketConnection plain, TlsOptions options, Address remote, Action<AssociationHandle> opened)
    {
        using TlsConnection connection = _tls.Over(plain, options);
        using (CancellationTokenSource deadline = Deadline())
            await connection.OpenAsync(deadline.Token);
        var association = new TlsAssociation(_own, remote, connection, MaximumPayloadBytes);
        opened(association);
        await association.RunAsync(_stop.Token);
    }

    private CancellationTokenSource Deadline()
    {
        var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        deadline.CancelAfter(_timeout);
        return deadline;
    }
}
