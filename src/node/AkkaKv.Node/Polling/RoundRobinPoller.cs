using System.Net.Sockets;
using AkkaKv.Serving;

namespace AkkaKv.Node.Polling;

/// <summary>Assigns sockets to the loops in turn.</summary>
internal sealed class RoundRobinPoller(IReadOnlyList<ISocketPoller> loops) : ISocketPoller
{
    private uint _registered;

    /// <inheritdoc/>
    public ISocketReadiness? Register(Socket socket) =>
        loops[(int)(Interlocked.Increment(ref _registered) % (uint)loops.Count)].Register(socket);
}
