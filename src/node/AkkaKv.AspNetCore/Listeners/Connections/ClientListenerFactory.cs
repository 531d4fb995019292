using System.Net;
using System.Net.Sockets;
using AkkaKv.Serving;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace AkkaKv.Listeners.Connections;

/// <summary>The web server's listeners, whose connections keep to the limits of a <see cref="ConnectionTable"/>.</summary>
internal sealed class ClientListenerFactory(
    Func<ISocketPoller?> poller, ConnectionTable table, IMemoryPoolFactory<byte> pools, TimeProvider clock)
    : IConnectionListenerFactory
{
    /// <summary>Clients that wait in the queue of the system.</summary>
    private const int WaitingMax = 512;

    // As in Redis. A subscriber or a blocked client is silent, and its machine may vanish without closing the connection.
    private const int KeepAliveSeconds = 300;

    /// <inheritdoc/>
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        Socket listening;
        try
        {
            listening = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(failure.Message, failure);
        }

        // Accepted sockets inherit these.
        listening.NoDelay = true;
        listening.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        listening.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        listening.Listen(WaitingMax);
        return new(new ClientListener(listening, poller, pools.Create(), table, clock));
    }
}
