using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Peers;

/// <summary>Nodes that have this cluster's id, but are not in this node's configuration. Their first refusals need no warning.</summary>
/// <remarks>
/// 1. Node A joins, and gets the configuration with its own join.
/// 2. Node B joins, gets the one with both joins, and dials A.
/// 3. A refuses B until it compares its epoch with a member, a few seconds later.
/// </remarks>
internal sealed class UnknownPeers(TimeSpan patience, TimeProvider clock)
{
    // Further ones are logged at once.
    private const int NodesMax = 128;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _refusedSince = [];

    public static string RefusalOf(string node, string cluster, string listener) =>
        $"{node} is no member of cluster '{cluster}' as node {listener} knows it. Join it with 'akkakv cluster join {node} …', or "
            + $"correct the address that {node} dials.";

    /// <summary>True when a node of the listener's cluster was refused only for its name.</summary>
    public static bool IsOfSameCluster(Hello dialler, HelloAnswer answer) =>
        answer.IsUnknownNode && dialler.ClusterId != 0 && dialler.ClusterId == answer.Hello.ClusterId;

    /// <summary>True when a founder that knows no founding was refused by a founded cluster.</summary>
    public static bool IsLateFounder(Hello dialler, HelloAnswer answer) =>
        answer.IsUnknownNode && dialler.ClusterId == 0 && answer.Hello.ClusterId != 0;

    public static string RefusalOfLateFounder(string node) =>
        $"The cluster was founded without {node}, or has removed it. Stop that node, and start it with --join and an empty directory.";

    public bool MayBeJoining(Hello other, HelloAnswer answer)
    {
        if (!IsOfSameCluster(other, answer))
            return false;
        lock (_gate)
        {
            if (_refusedSince.Count < NodesMax)
                _refusedSince.TryAdd(other.Node, clock.GetTimestamp());
            return _refusedSince.TryGetValue(other.Node, out long since) && clock.GetElapsedTime(since) < patience;
        }
    }

    public void Forget(string node)
    {
        lock (_gate)
            _refusedSince.Remove(node);
    }
}
