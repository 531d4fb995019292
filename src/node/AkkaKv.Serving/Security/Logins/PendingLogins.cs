namespace AkkaKv.Security.Logins;

/// <summary>The connections that are in their TLS handshake or have not logged in. The caller locks it.</summary>
public sealed class PendingLogins<TConnection>
    where TConnection : class
{
    // The oldest first. The caller's limit bounds the searches.
    private readonly List<(TConnection Connection, ITimer? Deadline, Source Source)> pending = [];
    private readonly Dictionary<int, Source> sources = [];

    public int Count => pending.Count;

    public IEnumerable<TConnection> Connections => pending.Select(static each => each.Connection);

    public bool Contains(TConnection connection) => pending.Exists(each => each.Connection == connection);

    /// <param name="bucket">The same number for all connections of a source.</param>
    /// <param name="deadline">Null if the connection enforces its own.</param>
    public void Add(TConnection connection, int bucket, ITimer? deadline)
    {
        if (!sources.TryGetValue(bucket, out Source? source))
            sources[bucket] = source = new Source(bucket);
        source.Connections++;
        pending.Add((connection, deadline, source));
    }

    /// <summary>Ends a connection's deadline; false when it is not pending.</summary>
    public bool Remove(TConnection connection)
    {
        int index = pending.FindIndex(each => each.Connection == connection);
        if (index < 0)
            return false;
        (_, ITimer? deadline, Source source) = pending[index];
        pending.RemoveAt(index);
        deadline?.Dispose();
        if (--source.Connections == 0)
            sources.Remove(source.Bucket);
        return true;
    }

    /// <summary>The oldest connection of the source that has the most, so that a flood displaces itself.</summary>
    public TConnection NextToEvict() => pending.MaxBy(static each => each.Source.Connections).Connection;

    private sealed class Source(int bucket)
    {
        public int Bucket => bucket;

        public int Connections { get; set; }
    }
}
