using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Clients;

/// <summary>The events of keyspace notifications, and the setting "notify-keyspace-events", which chooses among them.</summary>
/// <remarks>A write's event does not have its command, so the classes and channels of events such as "hset" are refused.</remarks>
internal sealed class KeyspaceEvents
{
    public const char ByKey = 'K';
    public const char ByEvent = 'E';

    private const string SetCall = "events.set";

    // In the order of Redis.
    private const string AllClasses = "g$xeKE";

    private static readonly Dictionary<string, char> ClassOfEvent = new(StringComparer.Ordinal)
    {
        ["set"] = '$', ["update"] = '$', ["del"] = 'g', ["expire"] = 'g', ["persist"] = 'g', ["expired"] = 'x',
    };

    private readonly PeerNodes _peers;
    private readonly RequestGate _gate;
    private volatile string _classes = "g$xKE";

    public KeyspaceEvents(PeerNodes peers, RequestGate gate)
    {
        (_peers, _gate) = (peers, gate);
        peers.Serve(SetCall, 2, call => _classes = Encoding.Latin1.GetString(call[1]));
    }

    public string Classes => _classes;

    private static string Known => string.Join(", ", ClassOfEvent.Keys);

    /// <param name="channel"><see cref="ByKey"/> or <see cref="ByEvent"/>.</param>
    public bool IsOn(string happened, char channel) => _classes is var classes
        && classes.Contains(channel, StringComparison.Ordinal) && classes.Contains(ClassOfEvent[happened], StringComparison.Ordinal);

    /// <summary>Changes the setting on all reachable nodes, because a client may subscribe at any.</summary>
    /// <param name="bucket">If it never evicts, a subscriber misses no eviction.</param>
    /// <exception cref="RedisException">The events of a class would never come.</exception>
    public Task SetAsync(string classes, string bucket)
    {
        if (classes.Except(AllClasses).Any() || (classes.Contains('e', StringComparison.Ordinal) && Evicts(bucket)))
            throw new RedisException($"ERR AkkaKv has only the events {Known}. They are on by default; to choose, use some of KEg$x.");
        string chosen = string.Concat(AllClasses.Where(one => classes.Contains(one, StringComparison.Ordinal)));
        return _peers.AskAllAsync(Request.Of(SetCall, Encoding.Latin1.GetBytes(chosen)));
    }

    /// <exception cref="RedisException">The topic names an event that would never come, although it may happen.</exception>
    public void RequireKnown(Topic topic)
    {
        if (!topic.IsKeyspace || !topic.Name.StartsWith("__keyevent@"u8) || topic.Name.AsSpan().IndexOf("__:"u8) is not (>= 0 and var end))
            return;
        (byte[] databases, byte[] events) = (topic.Name[..end], topic.Name[(end + "__:".Length)..]);
        if (ClassOfEvent.Keys.Any(name => Matches(events, name)) || (Matches(events, "evicted")
            && !RedisClient.Buckets.Index().Any(one => Evicts(one.Item) && Matches(databases, $"__keyevent@{one.Index}"))))
            return;
        throw new RedisException($"ERR the event must be one of {Known}; found '{new Request(events).Shown(0)}'. AkkaKv has no others.");
    }

    private static bool Matches(byte[] pattern, string text) => Glob.Matches(pattern, Encoding.ASCII.GetBytes(text));

    private bool Evicts(string bucket) => _gate.Local?.EvictionSizeOf(bucket) is not null;
}
