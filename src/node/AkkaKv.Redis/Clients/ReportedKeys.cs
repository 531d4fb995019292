using AkkaKv.Api;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The keys that this node's replicas have reported, kept for each node whose <see cref="ExpiryNotifier"/> polls.</summary>
/// <param name="want">Makes the replicas report for the next five seconds.</param>
internal sealed class ReportedKeys(Action want, TimeProvider clock)
{
    private const int WaitingMax = 50_000;
    private const int ReplyBytesMax = 256 << 10;
    private const int PartsPerKey = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RenewalPeriod = TimeSpan.FromSeconds(1);

    // After a longer pause between two polls, the replicas may have stopped reporting.
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Poller> _byNode = new(StringComparer.Ordinal);
    private long _wantedAt;

    /// <summary>The replicas do not report later what happened while no node polled.</summary>
    public bool BeginsWithGap { get; init; }

    /// <summary>Whether keys may be missing before a reply of <see cref="TakeFor"/>.</summary>
    public static bool HasGap(byte[][] reply) => reply.Length % PartsPerKey > 0;

    public static IEnumerable<(EntryKey Key, long At)> Read(byte[][] reply) =>
        reply.Chunk(PartsPerKey).Where(static parts => parts.Length == PartsPerKey).Select(static parts => new Request(parts))
            .Select(static row => (new EntryKey(RedisClient.Buckets[RedisClient.DatabaseOf(row.Integer(0))], row[1]), row.Integer(2)));

    /// <summary>Runs on event loops.</summary>
    /// <param name="key">Null makes a gap.</param>
    public void Add(EntryKey? key, long at)
    {
        lock (_lock)
        {
            if (_byNode.Count == 0 || (key is null ? 0 : RedisClient.DatabaseOf(key.Bucket)) is not { } database)
                return;
            Request? row = key is null ? null : new Request(Request.Digits(database), key.Name.ToArray(), Request.Digits(at));
            foreach ((string node, Poller poller) in _byNode)
            {
                if (clock.GetElapsedTime(poller.PolledAt) > Patience)
                    _byNode.Remove(node);
                else if (row is not null && poller.Weight < WaitingMax)
                    poller.Add(row);
                else
                    poller.HasGap = true;
            }
        }
    }

    /// <returns>The database, the name and the time of each key, and one more part after a gap.</returns>
    public List<byte[]> TakeFor(string node)
    {
        lock (_lock)
        {
            if (_byNode.Count == 0 || clock.GetElapsedTime(_wantedAt) > RenewalPeriod)
            {
                _wantedAt = clock.GetTimestamp();
                want();
            }

            bool hasPaused = !_byNode.TryGetValue(node, out Poller? poller) || clock.GetElapsedTime(poller.PolledAt) > PauseMax;
            poller = _byNode[node] = poller ?? new Poller();
            List<byte[]> parts = [];
            for (long bytes = 0; bytes < ReplyBytesMax && poller.Take() is { } row; bytes += row.Bytes)
                parts.AddRange(row.Parts);
            if (poller.HasGap || (hasPaused && BeginsWithGap))
                parts.Add([]);
            (poller.PolledAt, poller.HasGap) = (clock.GetTimestamp(), false);
            return parts;
        }
    }

    private sealed class Poller
    {
        private readonly Queue<Request> _waiting = new();

        /// <summary>The waiting keys. A long name counts as several.</summary>
        public int Weight { get; private set; }

        public long PolledAt { get; set; }

        public bool HasGap { get; set; }

        public void Add(Request row)
        {
            _waiting.Enqueue(row);
            Weight += EntryKey.WeightOf(row[1].Length);
        }

        public Request? Take()
        {
            Weight -= _waiting.TryDequeue(out Request? row) ? EntryKey.WeightOf(row[1].Length) : 0;
            return row;
        }
    }
}
