using AkkaKv.Security.Logins;

namespace AkkaKv.AspNetCore.Connections;

/// <summary>The connections that are in their TLS handshake or have not logged in. The <see cref="ConnectionTable"/> locks it.</summary>
internal sealed class PendingLogins
{
    // The oldest first. ConnectionLimits.UnauthenticatedMax bounds the searches.
    private readonly List<(OpenConnection Connection, ITimer Deadline, Source Source)> pending = [];
    private readonly Dictionary<int, Source> sources = [];

    public int Count => pending.Count;

    public bool Contains(OpenConnection connection) => pending.Exists(each => each.Connection == connection);

    public void Add(OpenConnection connection, ITimer deadline)
    {
        int bucket = AttemptLimiter.BucketOf(connection.Source.Address);
        if (!sources.TryGetValue(bucket, out Source? source))
            sources[bucket] = source = new Source(bucket);
        source.Connections++;
        pending.Add((connection, deadline, source));
    }

    /// <summary>Ends a connection's deadline; false when it is not pending.</summary>
    public bool Remove(OpenConnection connection)
    {
        int index = pending.FindIndex(each => each.Connection == connection);
        if (index < 0)
            return false;
        (_, ITimer deadline, Source source) = pending[index];
        pending.RemoveAt(index);
        deadline.Dispose();
        if (--source.Connections == 0)
            sources.Remove(source.Bucket);
        return true;
    }

    /// <summary>The oldest connection of the source that has the most, so that a flood displaces itself.</summary>
    public OpenConnection NextToEvict() => pending.MaxBy(static each => each.Source.Connections).Connection;

    private sealed class Source(int bucket)
    {
        public int Bucket => bucket;

        public int Connections { get; set; }
    }
}
