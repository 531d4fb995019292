using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>The phases of a change of the members. Any two neighbours are safe together.</summary>
[JsonConverter(typeof(EnumTextConverter<TopologyPhase>))]
public enum TopologyPhase : byte
{
    /// <summary>No change is running; changes may be staged.</summary>
    Settled = 0,

    /// <summary>Writes go to the old and the new owners, reads to the old; the new owners fetch their partitions.</summary>
    WriteBothReadOld = 1,

    /// <summary>Writes go to the old and the new owners, reads to the new.</summary>
    WriteBothReadNew = 2,

    /// <summary>Writes and reads go to the new owners; former owners delete their copies.</summary>
    WriteNew = 3,
}

/// <summary>A member in the cluster's configuration.</summary>
/// <param name="Name">Unique in the cluster.</param>
/// <param name="Endpoint">The address for other nodes, <c>host:port</c>.</param>
/// <param name="Http">The URL for clients; empty when unknown.</param>
/// <param name="Weight">Its share of the data relative to the others; 1 is normal.</param>
/// <param name="Zone">Its failure zone; empty for none.</param>
/// <param name="StoreId">The id of its data directory, 16 hexadecimal digits; empty until it is known.</param>
public sealed record ClusterMember(
    string Name, string Endpoint = "", string Http = "", double Weight = 1, string Zone = "", string StoreId = "")
{
    /// <summary>Its datacenter; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Datacenter { get; init; }
}

/// <summary>The progress of one member in the current epoch.</summary>
/// <param name="Node">Its name.</param>
/// <param name="Epoch">The newest configuration on its disk.</param>
/// <param name="EnteredEpoch">The newest configuration that it uses. All its requests with older configurations have ended.</param>
/// <param name="Done">True when it has finished the work of the epoch.</param>
/// <param name="PartitionsDone">Partitions that it has fetched and compared, or cleared.</param>
/// <param name="Partitions">Partitions that it must fetch and compare, or clear.</param>
/// <param name="KeysMoved">Objects received.</param>
/// <param name="BytesMoved">Their bytes.</param>
/// <param name="BytesPerSecond">The recent rate.</param>
/// <param name="Waiting">Why it makes no progress; empty when it works or is done.</param>
public sealed record MemberProgress(
    string Node,
    long Epoch,
    long EnteredEpoch,
    bool Done,
    int PartitionsDone,
    int Partitions,
    long KeysMoved,
    long BytesMoved,
    long BytesPerSecond,
    string Waiting);

/// <summary>A worker number for Snowflake ids that the cluster has leased to a node.</summary>
/// <param name="Worker">Datacenter and machine as one number.</param>
/// <param name="Node">The node that holds it.</param>
/// <param name="From">The start of the lease (exclusive); null for a number that was assigned by hand.</param>
/// <param name="Until">The end of the lease (inclusive); null for a number that was assigned by hand.</param>
public sealed record WorkerInfo(int Worker, string Node, DateTimeOffset? From, DateTimeOffset? Until);

/// <summary>The format level of a cluster, which rises once all members allow it.</summary>
/// <param name="Level">The level that the members write.</param>
/// <param name="Required">The level that a program must read to be a member; above <paramref name="Level"/> while that rises.</param>
/// <param name="CanRollBack">Whether the release before that of the answering node can still run in the cluster.</param>
/// <param name="Waiting">Why the level does not rise; empty when it is the newest, or about to rise.</param>
public sealed record FormatStatus(int Level, int Required, bool CanRollBack, string Waiting)
{
    /// <summary>The highest level that the answering node's release reads; null if it does not report one.</summary>
    public int? Newest { get; init; }
}

/// <summary>The members of the cluster and the progress of a change, as the answering node knows them.</summary>
/// <param name="Epoch">The number of the configuration.</param>
/// <param name="ClusterId">16 hexadecimal digits; empty until the cluster is founded.</param>
/// <param name="Phase">The phase of the change.</param>
/// <param name="Partitions">Q, the number of partitions.</param>
/// <param name="N">The default number of replicas.</param>
/// <param name="Members">The members before the change, ordered by name.</param>
/// <param name="Next">The members after the change; null when no change is running.</param>
/// <param name="Gone">Members that were declared dead.</param>
/// <param name="Staged">Changes that are staged and not committed.</param>
/// <param name="Progress">The progress of each member that has reported.</param>
/// <param name="Waiting">The reason why the change waits; empty when there is none or it makes progress.</param>
public sealed record ClusterStatus(
    long Epoch,
    string ClusterId,
    TopologyPhase Phase,
    int Partitions,
    int N,
    IReadOnlyList<ClusterMember> Members,
    IReadOnlyList<ClusterMember>? Next,
    IReadOnlyList<string> Gone,
    IReadOnlyList<ClusterChange> Staged,
    IReadOnlyList<MemberProgress> Progress,
    string Waiting)
{
    /// <summary>True while the change is being reverted.</summary>
    public bool TakenBack { get; init; }

    /// <summary>N after the running change; null when it stays.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? NextN { get; init; }

    /// <summary>The <see cref="DatacenterLayout"/> before the change, as text; null without datacenters.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Datacenters { get; init; }

    /// <summary>Says which datacenter's loss would stop ordered and strong keys; null when they survive the loss of any one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DatacenterRisk { get; init; }

    /// <summary>Which votes are missing while the members can decide nothing; otherwise null.</summary>
    public string? NoMajority { get; init; }

    /// <summary>What commands do without a majority on the answering node: refuse, accept or default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? MajorityRule { get; init; }

    /// <summary>Each setting that weakens a guarantee on the answering node, with its bucket and consequence; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? WeakenedGuarantees { get; init; }

    /// <summary>The leased worker numbers, ordered by number.</summary>
    public IReadOnlyList<WorkerInfo> Workers { get; init; } = [];

    /// <summary>The format level; null if the answering node does not report one.</summary>
    public FormatStatus? Formats { get; init; }

    /// <summary>The configuration in the form that a joining node reads; empty when the status came over HTTP.</summary>
    [JsonIgnore]
    public ReadOnlyMemory<byte> Encoded { get; init; }

    /// <summary>All members before or after the change, without those declared dead.</summary>
    public IEnumerable<ClusterMember> Everyone() => Members
        .Where(member => Next?.Any(next => next.Name == member.Name) != true)
        .Concat(Next ?? [])
        .Where(member => !Gone.Contains(member.Name))
        .OrderBy(member => member.Name, StringComparer.Ordinal);
}
