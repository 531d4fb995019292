using AkkaKv.Api;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Wire.Handshake;

/// <summary>What each side of a new connection says of itself and demands of the other.</summary>
/// <param name="ProtocolMin">The oldest protocol version it speaks.</param>
/// <param name="ProtocolMax">The newest.</param>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="Node">Its own name.</param>
/// <param name="ExpectedPeer">The name it believes the other to have.</param>
/// <param name="RingPartitions">Q, fixed for the cluster's life.</param>
/// <param name="Class">What the dialled connection will carry.</param>
/// <param name="ClusterId">Drawn when the cluster was founded; 0 as long as it is not known.</param>
public sealed record Hello(
    int ProtocolMin,
    int ProtocolMax,
    string Cluster,
    string Node,
    string ExpectedPeer,
    int RingPartitions,
    MessageClass Class,
    ulong ClusterId = 0)
{
    /// <summary>Drawn by the process at its start, so that two processes with one name are told apart; 0 while unknown.</summary>
    public ulong Process { get; init; }

    /// <summary>The protocol version of this release. It speaks no older one.</summary>
    public const int ProtocolVersion = 11;

    /// <summary>Its sender runs an earlier release.</summary>
    public bool IsOfEarlierRelease => ProtocolMax < ProtocolVersion;

    /// <summary>The refusal to run beside an earlier release, which orders writes without the logs.</summary>
    public static string BesideEarlierRelease(string member) =>
        $"{member} runs an earlier release, and this release cannot run beside it. Stop all members, and then start each with this "
        + "release.";

    /// <summary>The refusal of a node whose directory is from before its cluster was founded again.</summary>
    public static string FoundedWithout(string node) =>
        $"The cluster was founded again without {node}. Stop that node, and let it join with an empty directory. If it is a survivor, "
        + "repeat 'akkakv cluster refound'.";

    /// <summary>
    /// Compares what the other side said with what this side needs.
    /// </summary>
    /// <returns>Null when they fit, else what was required, what was found and what to do.</returns>
    public string? RefusalOf(Hello other)
    {
        if (other.IsOfEarlierRelease)
            return BesideEarlierRelease(other.Node);
        if (other.ProtocolMin > ProtocolMax || other.ProtocolMax < ProtocolMin)
        {
            return $"{Node} speaks protocol versions {ProtocolMin} to {ProtocolMax}; {other.Node} speaks {other.ProtocolMin} to "
                + $"{other.ProtocolMax}. Upgrade the older node.";
        }

        if (other.Cluster != Cluster)
            return $"{Node} belongs to cluster '{Cluster}'; {other.Node} belongs to '{other.Cluster}'. Correct the cluster's name "
                + "or the peer's address.";
        if (ClusterLineage.Succeeds(ClusterId, other.ClusterId))
            return FoundedWithout(other.Node);
        if (ClusterLineage.Succeeds(other.ClusterId, ClusterId))
            return FoundedWithout(Node);
        if (other.ClusterId != ClusterId && other.ClusterId != 0 && ClusterId != 0)
        {
            return $"wrong cluster: {Node} belongs to cluster '{Cluster}' with the id {ClusterId:x16}; {other.Node} belongs to "
                + "another of that name, "
                + $"with the id {other.ClusterId:x16}. Correct the peer's address, or give one of the clusters another name.";
        }

        if (other.Node != ExpectedPeer && ExpectedPeer.Length > 0)
            return $"{Node} expected node '{ExpectedPeer}' at this address; found '{other.Node}'. Correct the member list of {Node}.";
        if (other.ExpectedPeer != Node)
            return $"{other.Node} expected node '{other.ExpectedPeer}' at this address; found '{Node}'. Correct the member list of "
                + $"{other.Node}.";
        if (other.RingPartitions != RingPartitions)
        {
            return $"{Node} has a ring of {RingPartitions} partitions; {other.Node} has one of {other.RingPartitions}. "
                + "The number is fixed for a cluster's life: correct the setting of the newer node.";
        }

        return null;
    }
}

/// <summary>The acceptor's answer.</summary>
/// <param name="Refusal">Why not, for people; null is a welcome.</param>
public sealed record HelloAnswer(Hello Hello, string? Refusal)
{
    /// <summary>The only reason is that the acceptor knows no member of that name.</summary>
    public bool IsUnknownNode { get; init; }
}
