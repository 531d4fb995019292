using System.Net.Sockets;
using AkkaKv.Node.Polling;

namespace AkkaKv.Cli.Bench;

/// <summary>Finds the busy connections of a worker that have bytes.</summary>
/// <remarks>A portable poll costs time for each socket at every call, which the measured system then lacks. So Linux uses epoll.</remarks>
internal sealed class ConnectionPoller(IReadOnlyList<BenchConnection> connections) : IDisposable
{
    private readonly Epoll? _epoll = Epoll.TryOpen();
    private readonly Socket?[] _watched = new Socket?[connections.Count];
    private readonly List<BenchConnection> _readable = [];

    /// <returns>Valid until the next call.</returns>
    public List<BenchConnection> Wait(int millis)
    {
        _readable.Clear();
        if (_epoll is not null && TryWatch(_epoll))
            Wait(_epoll, millis);
        else
            Select(millis);
        return _readable;
    }

    public void Dispose() => _epoll?.Dispose();

    // A closed socket leaves the instance by itself.
    private bool TryWatch(Epoll epoll)
    {
        for (int at = 0; at < _watched.Length; at++)
        {
            if (connections[at] is not { IsBusy: true, Socket: { } socket } || socket == _watched[at])
                continue;
            if (!epoll.TryAdd(socket.SafeHandle, (uint)at + 1))
                return false;
            _watched[at] = socket;
        }

        return true;
    }

    private void Wait(Epoll epoll, int millis)
    {
        for (int index = 0, count = epoll.Wait(millis); index < count; index++)
        {
            int at = (int)epoll.IdAt(index) - 1;
            if (connections[at].IsBusy)
            {
                _readable.Add(connections[at]);
            }
            else if (_watched[at] is { } idle)
            {
                // The server has closed it, which would end every wait.
                epoll.Remove(idle.SafeHandle);
                _watched[at] = null;
            }
        }
    }

    private void Select(int millis)
    {
        Dictionary<Socket, BenchConnection> busy = connections.Where(static one => one.IsBusy).ToDictionary(static one => one.Socket!);
        List<Socket> sockets = [.. busy.Keys];
        Socket.Select(sockets, null, null, TimeSpan.FromMilliseconds(millis));
        _readable.AddRange(sockets.Select(socket => busy[socket]));
    }
}
