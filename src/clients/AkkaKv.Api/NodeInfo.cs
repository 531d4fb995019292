using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>Whether a node can reach a member.</summary>
[JsonConverter(typeof(EnumTextConverter<MemberState>))]
public enum MemberState
{
    /// <summary>Never reached since the node started.</summary>
    Unknown,

    /// <summary>Connected, and its heartbeats arrive in time.</summary>
    Reachable,

    /// <summary>Connected, but silent for too long.</summary>
    Suspected,

    /// <summary>Not connected.</summary>
    Disconnected,
}

/// <summary>A member as the answering node sees it.</summary>
/// <param name="Name">Unique in the cluster.</param>
/// <param name="Endpoint">The address for other nodes, <c>host:port</c>.</param>
/// <param name="HttpEndpoint">The URL for clients; null when unknown.</param>
/// <param name="Zone">Its failure zone; empty for none.</param>
/// <param name="Weight">Its share of the data relative to the others; 1 is normal.</param>
/// <param name="Reachable">False when the answering node has no connection to it.</param>
/// <param name="Self">True for the answering node.</param>
/// <param name="Partitions">The number of partitions that it owns.</param>
public sealed record MemberInfo(
    string Name,
    string Endpoint,
    string? HttpEndpoint,
    string Zone,
    double Weight,
    bool Reachable,
    bool Self,
    int Partitions)
{
    /// <summary>Its health as the answering node sees it; null outside of a <see cref="NodeReport"/>.</summary>
    public MemberHealth? Health { get; init; }

    /// <summary>Its datacenter; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Datacenter { get; init; }
}

/// <summary>The health of a member as the answering node sees it.</summary>
/// <param name="State">Whether it can be reached.</param>
/// <param name="Phi">The suspicion level of the failure detector. At the threshold the member counts as unreachable.</param>
/// <param name="HeartbeatAge">The time since its last new heartbeat; null before the first.</param>
/// <param name="ClockSkew">An estimate of its wall clock minus the answering node's; null before it has answered.</param>
/// <param name="Since">When it entered this state, by the answering node's wall clock; null when unknown.</param>
/// <param name="HintsPending">Keys that the answering node keeps as hints for it.</param>
/// <param name="HintBytes">The bytes of their objects.</param>
/// <param name="SinceExchange">The time since the last comparison with it ended; null before the first.</param>
/// <param name="DifferingKeys">Keys that differed when the common partitions were last compared.</param>
/// <param name="PartitionsNeverCompared">Common partitions that were not compared since the answering node started.</param>
public sealed record MemberHealth(
    MemberState State,
    double Phi,
    TimeSpan? HeartbeatAge,
    TimeSpan? ClockSkew,
    DateTimeOffset? Since,
    long HintsPending,
    long HintBytes,
    TimeSpan? SinceExchange,
    long DifferingKeys,
    int PartitionsNeverCompared)
{
    /// <summary>The recent time of a message to it and its response; null before the first.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? RoundTrip { get; init; }
}

/// <summary>The ring as the answering node sees it.</summary>
/// <param name="Epoch">The epoch in which this ring was introduced. Later epochs of the cluster may have kept it.</param>
/// <param name="Partitions">Q, the number of equal parts of the hash space.</param>
/// <param name="N">The default number of replicas.</param>
/// <param name="Owners">The owners of each partition, the preferred coordinator first.</param>
/// <param name="Members">The members with their shares.</param>
public sealed record RingInfo(
    long Epoch, int Partitions, int N, IReadOnlyList<IReadOnlyList<string>> Owners, IReadOnlyList<MemberInfo> Members);

/// <summary>The place of one key on the ring.</summary>
/// <param name="Key">The key.</param>
/// <param name="Hash">Its 64-bit hash.</param>
/// <param name="Partition">The partition: the top bits of the hash.</param>
/// <param name="Owners">Its owners in order of preference.</param>
/// <param name="Fallbacks">The nodes that replace an unreachable owner, in the order in which they are asked.</param>
public sealed record PlacementInfo(
    EntryKey Key, ulong Hash, int Partition, IReadOnlyList<MemberInfo> Owners, IReadOnlyList<MemberInfo> Fallbacks);

/// <summary>The health of one node.</summary>
/// <param name="Node">Its name.</param>
/// <param name="Ready">True when it should get traffic.</param>
/// <param name="Reasons">Why it is not ready, one sentence each; empty when it is.</param>
/// <param name="Store">Figures of its store for people: kind, identity, keys, bytes, durability.</param>
public sealed record NodeHealth(string Node, bool Ready, IReadOnlyList<string> Reasons, IReadOnlyDictionary<string, string> Store)
{
    /// <summary>Problems that an operator must solve although the node should get traffic, one sentence or more each.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>
    /// The name of the figure in <see cref="Store"/> that says why the node refuses writes that need disk space. Absent while it accepts
    /// them. The node is ready all the same, because it serves reads and deletes, and forwards writes.
    /// </summary>
    public const string InsufficientStorage = "insufficientStorage";

    /// <summary>The name of the figure in <see cref="Store"/> with the folder of a damaged log that the node has set aside.</summary>
    public const string DamagedLog = "damagedLog";
}
