using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>The kinds of change to the cluster's members.</summary>
[JsonConverter(typeof(EnumTextConverter<ChangeKind>))]
public enum ChangeKind : byte
{
    /// <summary>A node joins.</summary>
    Join = 0,

    /// <summary>A member leaves.</summary>
    Leave = 1,

    /// <summary>A node takes the place of a member.</summary>
    Replace = 2,

    /// <summary>A member gets another weight.</summary>
    Weight = 3,

    /// <summary>A member gets another failure zone, and another datacenter if the change names one.</summary>
    Zone = 4,

    /// <summary>A member gets other addresses. No data moves.</summary>
    Move = 5,

    /// <summary>The cluster gets another N. See <see cref="ClusterChange.OfReplicas"/>.</summary>
    Replicas = 6,
}

/// <summary>A change of the members.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Node">The node that joins, leaves or changes. For a replace, the member that is replaced.</param>
/// <param name="Member">
/// The member after the change; null for a leave. Only the weight counts for a change of the weight, only the zone for a
/// change of the zone, and only the endpoint and the URL for a move.
/// </param>
/// <param name="Dead">Leave and replace only: the node will never answer again, so nothing is fetched from it.</param>
[method: JsonConstructor]
public sealed record ClusterChange(ChangeKind Kind, string Node, ClusterMember? Member = null, bool Dead = false)
{
    /// <summary>The <see cref="Node"/> of a change of N, by which it is unstaged. No member can have this name.</summary>
    public const string AllNodes = "*";

    /// <summary>The new N of <see cref="ChangeKind.Replicas"/>; null for the other kinds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? N { get; init; }

    /// <summary>The new <see cref="DatacenterLayout"/> of <see cref="ChangeKind.Replicas"/>, as text; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Datacenters { get; init; }

    /// <summary>A change of the replicas in each datacenter. Members without a datacenter get the first of a first layout.</summary>
    /// <param name="layout">As in <c>east=3,west=2</c>.</param>
    public static ClusterChange OfDatacenters(string layout) => new(ChangeKind.Replicas, AllNodes) { Datacenters = layout };

    /// <summary>A change of the number of replicas of each key. The default R and W follow it.</summary>
    /// <param name="n">1 to 15, and at most the number of members after the commit.</param>
    public static ClusterChange OfReplicas(int n) => new(ChangeKind.Replicas, AllNodes) { N = n };
}

/// <summary>A change that was accepted.</summary>
/// <param name="Detail">What was done, in a sentence.</param>
/// <param name="Epoch">The newest epoch that the answering node knows.</param>
public sealed record ChangeReceipt(string Detail, long Epoch);

/// <summary>What a commit would do.</summary>
/// <param name="Epoch">The epoch to commit with.</param>
/// <param name="Staged">The changes that would be committed.</param>
/// <param name="PartitionsMoved">Replicas of partitions that would move.</param>
/// <param name="PartitionsMin">Replicas of partitions that any scheme would have to move.</param>
/// <param name="Moves">The moves between nodes.</param>
/// <param name="Before">The load of each member before.</param>
/// <param name="After">The load of each member after.</param>
/// <param name="Warnings">Sentences about risks, such as fewer members than N.</param>
public sealed record ChangePlanInfo(
    long Epoch,
    IReadOnlyList<ClusterChange> Staged,
    int PartitionsMoved,
    int PartitionsMin,
    IReadOnlyList<MoveInfo> Moves,
    IReadOnlyList<LoadInfo> Before,
    IReadOnlyList<LoadInfo> After,
    IReadOnlyList<string> Warnings);

/// <summary>Replicas of partitions that one node would fetch from another.</summary>
/// <param name="From">The preferred source; empty when no living node holds them.</param>
/// <param name="To">The node that fetches them.</param>
/// <param name="Partitions">The number of replicas.</param>
public sealed record MoveInfo(string From, string To, int Partitions);

/// <summary>The load of one member.</summary>
/// <param name="Node">The member.</param>
/// <param name="Zone">Its zone.</param>
/// <param name="Weight">Its weight.</param>
/// <param name="Replicas">Replicas of partitions that it holds.</param>
/// <param name="Share">Its replicas divided by its fair number of them; 1 is even.</param>
public sealed record LoadInfo(string Node, string Zone, double Weight, int Replicas, double Share)
{
    /// <summary>Its datacenter; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Datacenter { get; init; }
}
