using System.Text.Json.Serialization;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>The body of a change. The routes check which parts are required.</summary>
internal sealed record ChangeOrder
{
    public string? Kind { get; init; }

    public string? Node { get; init; }

    public ClusterMember? Member { get; init; }

    public bool Dead { get; init; }

    public int? N { get; init; }

    public string? Datacenters { get; init; }
}

/// <summary>The body of a commit.</summary>
internal sealed record CommitOrder
{
    public long? Epoch { get; init; }
}

/// <summary>The body of an abort; optional.</summary>
internal sealed record AbortOrder
{
    // With init, the serializer would replace the default by null.
    public IReadOnlyList<string>? Dead { get; set; } = [];
}

/// <summary>The choice of what commands do without a majority.</summary>
internal sealed record MajorityOrder
{
    public string? Rule { get; init; }
}

/// <summary>The body of a join request.</summary>
internal sealed record JoinOrder
{
    public string? Cluster { get; init; }

    public ClusterMember? Member { get; init; }

    /// <summary>The oldest version of the peer protocol that the node speaks.</summary>
    public int ProtocolMin { get; init; }

    /// <summary>The newest version of the peer protocol that the node speaks.</summary>
    public int ProtocolMax { get; init; }

    /// <summary>The fingerprint of the secret that seals its context tokens.</summary>
    public string? SecretFingerprint { get; init; }
}

/// <summary>A change that was accepted.</summary>
internal sealed record OrderBody(bool Done, string Detail, long Epoch);

/// <summary>The states of a join.</summary>
[JsonConverter(typeof(EnumTextConverter<JoinState>))]
internal enum JoinState
{
    /// <summary>The join is staged and waits for its commit.</summary>
    Staged,

    /// <summary>The change is under way.</summary>
    Joining,

    /// <summary>The node is a member.</summary>
    Member,
}

/// <summary>The answer to a join request.</summary>
/// <param name="State">The state of the join.</param>
/// <param name="Detail">The state as text.</param>
/// <param name="Cluster">The cluster's name.</param>
/// <param name="ClusterId">The cluster's id, 16 hexadecimal digits.</param>
/// <param name="Epoch">The number of the configuration.</param>
/// <param name="Partitions">Q of the ring.</param>
/// <param name="N">The default number of replicas.</param>
/// <param name="Configuration">The configuration in the form that nodes read, in base64.</param>
internal sealed record JoinBody(
    JoinState State,
    string Detail,
    string Cluster,
    string ClusterId,
    long Epoch,
    int Partitions,
    int N,
    string Configuration);
