using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaKv.Api.Security;
using AkkaKv.Node.Events;
using AkkaKv.Node.Settings;
using AkkaKv.Security.Logins;

namespace AkkaKv.Node.Pbm;

/// <summary>Accepts the connections of <c>akkakv pbm</c> on loopback. See docs/using/management.md.</summary>
internal sealed class CommandHost(Socket listener, CommandTarget target) : IAsyncDisposable
{
    /// <summary>Connections without a permitted command. Another one evicts one, so silent clients block no operator.</summary>
    public static readonly int PendingMax = Math.Min(64, NodeBudget.OfProcess.Handshakes);

    /// <summary>Commands that change members, and again the others: forgotten tails must not block a preStop hook.</summary>
    public const int RunningMax = 4;

    /// <summary>Slows a flood, so that a client has time to log in before its connection is the oldest.</summary>
    public static readonly TimeSpan FloodPause = TimeSpan.FromMilliseconds(50);

    // A full queue drains within the 30 s that a client waits for the greeting.
    private const int Backlog = 400;

    // A local client can choose any loopback address. So the stage of a connection counts as its source.
    private const int BeforeRequest = 0;
    private const int InLogin = 1;

    private static readonly AuditEvent Eviction =
        new(CommandCaller.Source, User: null, "connection", "Too many connections have not logged in, so the node closed this one.")
        {
            IsRefusal = true,
        };

    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(200);

    // Less than the 5 s of a phase of Akka's coordinated shutdown.
    private static readonly TimeSpan LastResponseTimeout = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private readonly PendingLogins<Socket> _pending = new();
    private readonly Dictionary<Socket, (bool IsChange, Task Ended)> _running = [];
    private volatile bool _isClosed;
    private int _owedPauses;

    /// <returns>Null for port 0, and after a warning for a port that cannot be used: the store matters more than its commands.</returns>
    public static CommandHost? Start(int port, CommandTarget target, Action<NodeEvent> log)
    {
        if (port == 0)
            return null;
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(new IPEndPoint(IPAddress.Loopback, port));
            listener.Listen(Backlog);
        }
        catch (SocketException refused)
        {
            listener.Dispose();
            log(new NodeEvent(
                NodeEventId.CommandPortTaken,
                NodeEventLevel.Warning,
                $"The command host cannot listen at 127.0.0.1:{port}: {refused.Message}. 'akkakv pbm' does not reach this node, and may "
                + "reach another. Set Akka:CommandPort to a free port, or to 0 for none."));
            return null;
        }

        var host = new CommandHost(listener, target);
        _ = Task.Run(host.AcceptAsync);
        return host;
    }

    /// <summary>Stops after the member has left, and before the program ends, so that <c>cluster leave</c> gets its response.</summary>
    public void StopWith(ActorSystem system)
    {
        system.RegisterOnTermination(Close);
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "akkakv-commands", async () =>
        {
            await DisposeAsync();
            return Akka.Done.Instance;
        });
    }

    public async ValueTask DisposeAsync()
    {
        Task changes;
        lock (_gate)
            changes = Task.WhenAll(_running.Values.Where(static each => each.IsChange).Select(static each => each.Ended));
        await changes.WaitAsync(LastResponseTimeout, target.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Close();
    }

    private void Close()
    {
        List<Socket> open;
        lock (_gate)
        {
            _isClosed = true;
            open = [listener, .. _pending.Connections, .. _running.Keys];
        }

        open.ForEach(static socket => socket.Dispose());
    }

    private async Task AcceptAsync()
    {
        while (!_isClosed)
        {
            try
            {
                // The thread that polls all sockets must not run a session.
                Socket socket = await listener.AcceptAsync();
                await Task.Yield();
                await PauseIfOwedAsync();
                Task pause = Add(socket) is { } evicted ? EvictAsync(evicted) : Task.CompletedTask;
                _ = ServeAsync(socket);
                await pause;
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException or ArgumentException)
            {
                // The host stops, the machine lacks a resource for now, or on macOS a client has reset its connection already.
                await Task.Delay(AcceptPause, target.Clock);
            }
        }
    }

    // A replayed ClientHello costs its sender nothing. All clients are one source, so a refusal would lock the operators out too.
    private Task PauseIfOwedAsync()
    {
        lock (_gate)
        {
            if (_owedPauses == 0)
                return Task.CompletedTask;
            _owedPauses--;
        }

        return Task.Delay(FloodPause, target.Clock);
    }

    /// <returns>A connection to close.</returns>
    private Socket? Add(Socket socket)
    {
        lock (_gate)
        {
            _pending.Add(socket, BeforeRequest, deadline: null);
            if (!_isClosed && _pending.Count <= PendingMax)
                return null;
            Socket closed = _isClosed ? socket : _pending.NextToEvict();
            _pending.Remove(closed);
            return closed;
        }
    }

    private Task EvictAsync(Socket socket)
    {
        if (!_isClosed)
            target.Node.Access?.Audit(Eviction);
        socket.Dispose();
        return Task.Delay(FloodPause, target.Clock);
    }

    private async Task ServeAsync(Socket socket)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool owesPause = false;
        try
        {
            await CommandConnection.ServeAsync(socket, target, beginHandshake: () => owesPause = true, BeginLogin, TryAdmit);
        }
        finally
        {
            lock (_gate)
            {
                // An evicted connection has had its pause.
                if (_pending.Remove(socket) && owesPause)
                    _owedPauses++;
                _running.Remove(socket);
            }

            socket.Dispose();
            ended.SetResult();
        }

        void BeginLogin()
        {
            owesPause = false;
            lock (_gate)
            {
                if (_pending.Remove(socket))
                    _pending.Add(socket, InLogin, deadline: null);
            }
        }

        bool TryAdmit(bool isChange)
        {
            lock (_gate)
            {
                return !_isClosed && _running.Values.Count(each => each.IsChange == isChange) < RunningMax
                    && _pending.Remove(socket) && _running.TryAdd(socket, (isChange, ended.Task));
            }
        }
    }
}
