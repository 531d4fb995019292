using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Clients;

/// <summary>The keys that this node's replicas have found expired, kept for each node whose <see cref="ExpiryNotifier"/> polls.</summary>
internal sealed class ExpiredKeys(IFacadeHost? host, TimeProvider clock)
{
    private const int WaitingMax = 50_000;
    private const int ReplyBytesMax = 256 << 10;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RenewalPeriod = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (long PolledAt, Queue<Request> Waiting)> _byNode = new(StringComparer.Ordinal);
    private long _wantedAt;

    /// <summary>Runs on event loops.</summary>
    public void Add(EntryKey key, long expiredAt)
    {
        lock (_lock)
        {
            if (_byNode.Count == 0 || RedisClient.DatabaseOf(key.Bucket) is not { } database)
                return;
            var expiry = new Request(Request.Digits(database), key.Name.ToArray(), Request.Digits(expiredAt));
            foreach ((string node, (long polledAt, Queue<Request> waiting)) in _byNode)
            {
                if (clock.GetElapsedTime(polledAt) > Patience)
                    _byNode.Remove(node);
                else if (waiting.Count < WaitingMax)
                    waiting.Enqueue(expiry);
            }
        }
    }

    /// <returns>The database, the name and the time of each key. One more part says that some may have been dropped.</returns>
    public List<byte[]> TakeFor(string node)
    {
        if (clock.GetElapsedTime(Volatile.Read(ref _wantedAt)) > RenewalPeriod)
        {
            Volatile.Write(ref _wantedAt, clock.GetTimestamp());
            host?.WantExpiries();
        }

        lock (_lock)
        {
            (Queue<Request> waiting, List<byte[]> parts) = (_byNode.GetValueOrDefault(node).Waiting ?? [], []);
            _byNode[node] = (clock.GetTimestamp(), waiting);
            bool wasFull = waiting.Count == WaitingMax;
            for (long bytes = 0; bytes < ReplyBytesMax && waiting.TryDequeue(out Request? expiry); bytes += expiry.Bytes)
                parts.AddRange(expiry.Parts);
            return wasFull ? [.. parts, []] : parts;
        }
    }
}
