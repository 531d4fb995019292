using AkkaKv.Node.Connections;

namespace AkkaKv.Node.Remoting;

/// <summary>Limits the connections that <see cref="TlsTransport"/> accepts, by the rule of <see cref="ConnectionLimiter"/>.</summary>
internal sealed class AcceptedConnections(int connectionsMax, int handshakesMax)
{
    private readonly Lock _gate = new();
    private readonly HashSet<SocketConnection> _authenticated = [];

    // The oldest first.
    private readonly List<SocketConnection> _handshakes = [];

    /// <returns>False when authenticated connections have all places.</returns>
    public bool TryAdd(SocketConnection connection)
    {
        SocketConnection? oldest = null;
        lock (_gate)
        {
            if (_authenticated.Count >= connectionsMax)
                return false;
            _handshakes.Add(connection);
            if (_handshakes.Count > Math.Min(handshakesMax, connectionsMax - _authenticated.Count))
            {
                oldest = _handshakes[0];
                _handshakes.RemoveAt(0);
            }
        }

        oldest?.Close();
        return true;
    }

    public void MarkAuthenticated(SocketConnection connection)
    {
        lock (_gate)
        {
            if (_handshakes.Remove(connection))
                _authenticated.Add(connection);
        }
    }

    public void Remove(SocketConnection connection)
    {
        lock (_gate)
        {
            _handshakes.Remove(connection);
            _authenticated.Remove(connection);
        }
    }
}
