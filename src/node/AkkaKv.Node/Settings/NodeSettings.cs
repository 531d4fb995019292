using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Node.Security;
using AkkaKv.Storage.Log;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Node.Settings;

/// <summary>All settings of a node, checked and complete. <see cref="OptionsReader"/> makes them.</summary>
internal sealed record NodeSettings
{
    /// <summary>The node has no peers, and opens no port for them.</summary>
    internal bool IsSingle { get; init; }

    public required ClusterOptions Cluster { get; init; }

    public required LocalNodeOptions Node { get; init; }

    public required StoreSettings Store { get; init; }

    public required LimitsOptions Limits { get; init; }

    public required UpkeepOptions Upkeep { get; init; }

    public required MetricsOptions Metrics { get; init; }

    /// <summary>The certificates; null without TLS.</summary>
    public TlsSettings? Tls { get; init; }

    /// <summary>The settings of unique ids.</summary>
    public required Core.Ids.IdOptions Ids { get; init; }

    /// <summary>The settings of the actor system.</summary>
    public required AkkaSettings Akka { get; init; }

    /// <summary>Defaults of single buckets, by bucket name.</summary>
    public required IReadOnlyDictionary<string, BucketOptions> Buckets { get; init; }

    /// <summary>The settings of access control.</summary>
    public SecurityOptions Security { get; init; } = new();

    /// <summary>The settings that a new member needs too.</summary>
    public required JoinSettings Shared { get; init; }

    public required LogLevel LogLevel { get; init; }

    /// <summary>The difference between the default port of Akka.Remote and the peer port.</summary>
    public const int AkkaPortOffset = 100;

    /// <summary>The port of Akka.Remote of a stand-alone node; 0 for any free port.</summary>
    public int AkkaPort =>
        Akka.Port ?? (Node.PeerListen is { Port: > 0 and <= 65_535 - AkkaPortOffset } listen ? listen.Port + AkkaPortOffset : 0);

    /// <summary>The member that this process is; null when <see cref="LocalNodeOptions.Name"/> is.</summary>
    public ClusterMember? Self => Cluster.Members.FirstOrDefault(member => member.Name == Node.Name);
}

/// <summary>The settings that must be the same on all members of a cluster.</summary>
internal sealed record ClusterOptions
{
    public required string Name { get; init; }

    /// <summary>Q: a power of two, fixed for the cluster's life.</summary>
    public required int Partitions { get; init; }

    /// <summary>What commands on one key do without a majority; null leaves it to the cluster's rule.</summary>
    public WithoutMajority? WithoutMajority { get; init; }

    public required int N { get; init; }

    public required int R { get; init; }

    public required int W { get; init; }

    public required IReadOnlyList<ClusterMember> Members { get; init; }

    /// <summary>The secret that seals the context tokens; null to derive it from the cluster's name.</summary>
    public string? ContextSecret { get; init; }

    /// <summary>The highest format level to which this node lets the cluster rise; null for the newest.</summary>
    public int? FormatLevelMax { get; init; }

    /// <summary>Divides N among the datacenters of a new cluster; null for none.</summary>
    public DatacenterLayout? Datacenters { get; init; }
}

/// <summary>The settings of this node alone.</summary>
internal sealed record LocalNodeOptions
{
    /// <summary>The name of this member; null starts a local cluster.</summary>
    public string? Name { get; init; }

    /// <summary>The node's own directory. For a local cluster: the directory that holds one for each node.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>Event loops; 0 takes one for each core.</summary>
    public required int Loops { get; init; }

    /// <summary>Founds a new cluster of this one node.</summary>
    public bool Bootstrap { get; init; }

    /// <summary>Nodes of the cluster to join; empty for none.</summary>
    public IReadOnlyList<Uri> Join { get; init; } = [];

    /// <summary>For a node of <c>Cluster:Founders</c>: the nodes through which it returns after it has lost its disk.</summary>
    internal IReadOnlyList<Uri> PossibleMembers { get; init; } = [];

    /// <summary>The zone of a server whose member has none; empty if unknown.</summary>
    internal string Zone { get; init; } = "";

    /// <summary>On SIGTERM the node leaves the cluster before it ends.</summary>
    public bool LeaveOnStop { get; init; }

    /// <summary>The address of HTTP; null when this process is not a member.</summary>
    public IPEndPoint? HttpListen { get; init; }

    /// <summary>The address of the peer protocol; null when this process is not a member.</summary>
    public IPEndPoint? PeerListen { get; init; }

    /// <summary>The address for Redis clients; null for none.</summary>
    public IPEndPoint? RedisListen { get; init; }

    /// <summary>The address that clients of Redis Cluster are told; null when the node appears as a single Redis.</summary>
    public DnsEndPoint? RedisClusterEndpoint { get; init; }

    /// <summary>False lets SET, DEL and the commands that merge run without a majority, unless a refusal was chosen.</summary>
    public bool CommandsNeedMajority { get; init; } = true;

    /// <summary>The address for memcached clients; null for none.</summary>
    public IPEndPoint? MemcachedListen { get; init; }

    /// <summary>The address of <see cref="RedisListen"/> for other machines; null for none.</summary>
    internal DnsEndPoint? RedisEndpoint { get; init; }

    /// <summary>The address at which the node calls itself a Sentinel; null for none.</summary>
    internal IPEndPoint? SentinelListen { get; init; }

    /// <summary>The masters that it lists as a Sentinel, separated by commas.</summary>
    internal string SentinelNames { get; init; } = "";

    /// <summary>The version that Redis clients are shown.</summary>
    internal string RedisVersion { get; init; } = "7.0.0";
}

/// <summary>The kinds of stores.</summary>
internal enum StoreKind
{
    Log,
    Memory,
}

/// <summary>What a memory store does at its limit.</summary>
internal enum StoreEviction
{
    None,
    Lru,
}

/// <summary>The store of a node.</summary>
internal sealed record StoreSettings
{
    public required StoreKind Kind { get; init; }

    public required Durability Durability { get; init; }

    public required int SyncIntervalMillis { get; init; }

    public required int SegmentBytes { get; init; }

    /// <summary>The largest size of the node's log; 0 for all that the disk has.</summary>
    public required long BytesMax { get; init; }

    /// <summary>The memory for keys, and in a memory store for values.</summary>
    public long MemoryBytesMax { get; init; } = NodeBudget.OfProcess.DataBytes;

    /// <summary>With LRU, a node with a memory store evicts from all ordinary buckets at that limit instead of refusing writes.</summary>
    public StoreEviction Eviction { get; init; }

    /// <summary>False lets the log grow until the disk is nearly full.</summary>
    public required bool Compaction { get; init; }

    /// <summary>The full path of the file with the keys that encrypt values on disk; null for plain values.</summary>
    public string? EncryptionKeyFile { get; init; }

    /// <summary>The time between two verifications of every record.</summary>
    public required long ScrubIntervalHours { get; init; }

    /// <summary>The time between two purges without a command; 0 for none.</summary>
    public required long PurgeIntervalHours { get; init; }

    /// <summary>A log that is too damaged to open is set aside, and the other members refill the node.</summary>
    public required bool RepairDamaged { get; init; }
}

/// <summary>The limits of a node.</summary>
internal sealed record LimitsOptions
{
    public required int KeyBytesMax { get; init; }

    public required int ValueBytesMax { get; init; }

    /// <summary>No setting has chosen <see cref="ValueBytesMax"/>.</summary>
    internal bool IsValueBytesAuto { get; init; }

    /// <inheritdoc cref="KvLimits.PageBytesMax"/>
    internal int PageBytesMax => IsValueBytesAuto ? Math.Min(ValueBytesMax, NodeBudget.ValueBytesMin) : ValueBytesMax;

    public required int SiblingsWarn { get; init; }

    public required int SiblingsMax { get; init; }

    public required int RequestTimeoutMillis { get; init; }

    public required int RequestsInFlightMax { get; init; }

    public required long RequestBytesInFlightMax { get; init; }

    public required long ResponseBytesInFlightMax { get; init; }

    public required int ConnectionsMax { get; init; }

    /// <summary>Pending requests of one event loop, including those whose client already has the response.</summary>
    public required int RequestsPerLoopMax { get; init; }

    /// <summary>The longest run of a Lua script.</summary>
    public int ScriptTimeoutMillis { get; init; } = 5000;
}

/// <summary>A bucket's own defaults; null for those of the cluster.</summary>
/// <param name="LastWriteWins">Each write and delete replaces all values that its coordinating replica holds.</param>
internal sealed record BucketOptions(int? N = null, int? R = null, int? W = null, bool LastWriteWins = false)
{
    /// <inheritdoc cref="Api.WithoutMajority"/>
    public WithoutMajority? WithoutMajority { get; init; }
}
