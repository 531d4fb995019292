using System.Collections.Concurrent;
using System.Net.Sockets;
using AkkaKv.Serving;

namespace AkkaKv.Node.Polling;

/// <summary>
/// Where one event loop waits: for a wake-up, for its next timer, and on Linux for its sockets. Only the loop calls <see cref="Wait"/>
/// and <see cref="RunReaders"/>.
/// </summary>
/// <param name="epoll">Owned by the poller. With null, the runtime's own thread polls the sockets.</param>
internal sealed class LoopPoller(Epoll? epoll) : ISocketPoller, IDisposable
{
    private readonly ConcurrentDictionary<uint, SocketReadiness> _sockets = new();

    // For systems without epoll. It has no handle to dispose of.
    private readonly SemaphoreSlim _wakeUps = new(0);
    private uint _lastId;
    private int _events;

    /// <inheritdoc/>
    public ISocketReadiness? Register(Socket socket)
    {
        while (epoll is { IsOpen: true })
        {
            // The ids wrap around.
            uint id = Interlocked.Increment(ref _lastId);
            var readiness = new SocketReadiness(epoll, socket.SafeHandle, id, _sockets);
            if (id != Epoll.WakeId && _sockets.TryAdd(id, readiness))
                return readiness;
        }

        return null;
    }

    /// <summary>Ends the current or the next wait.</summary>
    public void Wake()
    {
        if (epoll is null)
            _wakeUps.Release();
        else
            epoll.Wake();
    }

    /// <param name="timeoutMillis">0 only looks for readable sockets; -1 waits without a limit.</param>
    public void Wait(int timeoutMillis)
    {
        if (epoll is null)
            _wakeUps.Wait(timeoutMillis);
        else
            _events = epoll.Wait(timeoutMillis);
    }

    /// <summary>Continues the readers of the sockets that the last wait has found readable.</summary>
    public void RunReaders()
    {
        for (int index = 0; index < _events; index++)
        {
            if (_sockets.TryGetValue(epoll!.IdAt(index), out SocketReadiness? readiness))
                readiness.OnReadable();
        }

        _events = 0;
    }

    /// <summary>Leaves all sockets to the runtime's own thread. They stay open, so that a failed node still answers its clients.</summary>
    public void Dispose()
    {
        // First, so that a socket that is registered during the enumeration cannot begin to wait.
        epoll?.Dispose();
        foreach (SocketReadiness readiness in _sockets.Values)
            readiness.Dispose();
    }
}
