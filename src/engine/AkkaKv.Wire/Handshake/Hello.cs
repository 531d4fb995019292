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

    /// <summary>Replicated logs order its ordinary keys.</summary>
    public bool UsesLog { get; init; }

    /// <summary>The environment variable whose value 1 sets <see cref="UsesLog"/>.</summary>
    public const string LogVariable = "AKKAKV_INTERNAL_LOG";

    /// <summary>The protocol version of this release. It adds the cause of an error to the previous one.</summary>
    public const int ProtocolVersion = 11;

    /// <summary>That of the previous release, so that a cluster can be upgraded node by node.</summary>
    public const int ProtocolVersionMin = 10;

    /// <summary>Its sender runs an earlier release.</summary>
    public bool IsOfEarlierRelease => ProtocolMax < ProtocolVersion;

    /// <summary>Its sender accepts versions that this release has dropped, so it is too old, or its cluster is below level 5.</summary>
    /// <remarks>The previous release accepts them too while it is not founded, and may then become a member at level 5.</remarks>
    public bool IsBelowPreviousLevel => ProtocolMin < ProtocolVersionMin && (ClusterId != 0 || ProtocolMax < ProtocolVersionMin);

    /// <summary>The oldest version that a node accepts.</summary>
    public static int ProtocolMinOf(bool admitsPreviousRelease) => admitsPreviousRelease ? ProtocolVersionMin : ProtocolVersion;

    /// <summary>The refusal to run beside an earlier release, which obeys a lower level.</summary>
    public static string BesideEarlierRelease(string member) =>
        $"{member} runs an earlier release below format level 5, and this release cannot run beside it. Stop all members, and then "
        + "start each with this release. Or first reach level 5 with the previous release, without Cluster:FormatLevelMax.";

    /// <summary>The refusal of a starting node with <see cref="UsesLog"/>.</summary>
    public static string BesideMemberWithoutLog(string member) =>
        $"{member} runs an earlier release, or runs without {LogVariable}=1, and this node cannot run beside it. This node's data is "
        + $"unchanged. Stop all members, and then start each with this release and {LogVariable}=1.";

    /// <summary>The refusal of a node whose directory is from before its cluster was founded again.</summary>
    public static string FoundedWithout(string node) =>
        $"The cluster was founded again without {node}. Stop that node, and let it join with an empty directory. If it is a survivor, "
        + "repeat 'akkakv cluster refound'.";

    /// <summary>The version in which this side speaks to the other.</summary>
    public int VersionWith(Hello other) => Math.Min(ProtocolMax, other.ProtocolMax);

    /// <summary>
    /// Compares what the other side said with what this side needs.
    /// </summary>
    /// <returns>Null when they fit, else what was required, what was found and what to do.</returns>
    public string? RefusalOf(Hello other)
    {
        // A node that does not know its cluster's level yet learns it from the range of the other side.
        if (other.IsBelowPreviousLevel && ClusterId == 0)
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

        if (other.UsesLog != UsesLog)
        {
            return $"{(UsesLog ? Node : other.Node)} runs with {LogVariable}=1, and {(UsesLog ? other.Node : Node)} without it. "
                + "Start all members with it. A cluster that has had it cannot go back.";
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
