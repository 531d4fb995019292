using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using AkkaKv.Node.Events;

namespace AkkaKv.Node.Pbm;

/// <summary>Accepts the connections of <c>akkakv pbm</c> on loopback. See docs/pbm.md.</summary>
internal sealed class CommandHost : IAsyncDisposable
{
    /// <summary>Connections without a permitted command. Another one closes the oldest, so silent clients block no operator.</summary>
    public const int PendingMax = 8;

    /// <summary>Commands that change members, and again the others: forgotten tails must not block a preStop hook.</summary>
    public const int RunningMax = 4;

    private static readonly TimeSpan AcceptPause = TimeSpan.FromMilliseconds(200);

    // Less than the 5 s of a phase of Akka's coordinated shutdown.
    private static readonly TimeSpan LastResponseTimeout = TimeSpan.FromSeconds(4);

    private readonly Socket _listener;
    private readonly CommandTarget _target;
    private readonly Lock _gate = new();
    private readonly List<Socket> _pending = [];
    private readonly Dictionary<Socket, (bool IsChange, Task Ended)> _running = [];
    private volatile bool _isClosed;

    private CommandHost(Socket listener, CommandTarget target) => (_listener, _target) = (listener, target);

    /// <returns>Null for port 0, and after a warning for a port that cannot be used: the store matters more than its commands.</returns>
    public static CommandHost? Start(int port, CommandTarget target, Action<NodeEvent> log)
    {
        if (port == 0)
            return null;
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            listener.Bind(new IPEndPoint(IPAddress.Loopback, port));
            listener.Listen();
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
        await changes.WaitAsync(LastResponseTimeout, _target.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Close();
    }

    private void Close()
    {
        List<Socket> open;
        lock (_gate)
        {
            _isClosed = true;
            open = [_listener, .. _pending, .. _running.Keys];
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
                Socket socket = await _listener.AcceptAsync();
                await Task.Yield();
                Add(socket)?.Dispose();
                _ = ServeAsync(socket);
            }
            catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
            {
                // The host stops, or the machine lacks a resource for now.
                await Task.Delay(AcceptPause, _target.Clock);
            }
        }
    }

    /// <returns>A connection to close.</returns>
    private Socket? Add(Socket socket)
    {
        lock (_gate)
        {
            _pending.Add(socket);
            if (!_isClosed && _pending.Count <= PendingMax)
                return null;
            Socket closed = _isClosed ? socket : _pending[0];
            _pending.Remove(closed);
            return closed;
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await CommandConnection.ServeAsync(socket, _target, TryAdmit);
        }
        finally
        {
            lock (_gate)
            {
                _pending.Remove(socket);
                _running.Remove(socket);
            }

            socket.Dispose();
            ended.SetResult();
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
