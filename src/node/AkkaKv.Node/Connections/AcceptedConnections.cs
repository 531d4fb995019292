namespace AkkaKv.Node.Connections;

/// <summary>
/// Limits the connections that a listener accepts. At a limit the oldest one without a completed handshake loses its place, so that silent
/// strangers keep no member out. Safe for several threads.
/// </summary>
internal sealed class AcceptedConnections<T>(int connectionsMax, int handshakesMax)
    where T : class
{
    private readonly Lock _gate = new();
    private readonly HashSet<T> _all = [];

    // The oldest first.
    private readonly List<T> _handshakes = [];

    public T[] ToArray()
    {
        lock (_gate)
            return [.. _all];
    }

    /// <param name="displaced">The caller must close it. Its place is free at once, because a peer may dial before it has ended.</param>
    /// <returns>False when connections with a completed handshake have all places.</returns>
    public bool TryAdd(T connection, out T? displaced)
    {
        lock (_gate)
        {
            displaced = _handshakes.Count >= handshakesMax || _all.Count >= connectionsMax ? _handshakes.FirstOrDefault() : null;
            if (displaced is not null)
                Remove(displaced);
            if (_all.Count >= connectionsMax)
                return false;
            _all.Add(connection);
            _handshakes.Add(connection);
            return true;
        }
    }

    /// <returns>False when the connection did not count as a handshake.</returns>
    public bool EndHandshake(T connection)
    {
        lock (_gate)
            return _handshakes.Remove(connection);
    }

    public void Remove(T connection)
    {
        lock (_gate)
        {
            _all.Remove(connection);
            _handshakes.Remove(connection);
        }
    }
}
