using System.Security.Cryptography;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Eviction;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Events;
using AkkaKv.Node.Options;
using AkkaKv.Node.Stores;
using AkkaKv.Serving.Budget;
using AkkaKv.Storage;
using AkkaKv.Storage.Encryption;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Settings;

/// <summary>Converts a node's settings to the options of the actors and the store, for every host.</summary>
internal static class SettingsPlan
{
    /// <summary>Calls kept free for operators: status queries still work when requests use up all other calls.</summary>
    private const int OperatorCalls = 64;

    // The rest of a message, and what describes each value of an object. With the usual largest value a frame has 64 MiB.
    private const int FrameBytesBeyondValues = 19 << 20;

    /// <param name="settings">Of a member: <see cref="LocalNodeOptions.Name"/> is set.</param>
    public static NodePlan Of(NodeSettings settings, Action<NodeEvent> log)
    {
        var self = new NodeId(settings.Node.Name!);
        int loops = settings.Node.Loops == 0 ? Environment.ProcessorCount : settings.Node.Loops;
        var store = new StoreOptions
        {
            Node = self.Name,
            Cluster = settings.Cluster.Name,
            Time = TimeProvider.System,
            DrawId = static () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)),
            Durability = settings.Store.Durability,
            SyncInterval = TimeSpan.FromMilliseconds(settings.Store.SyncIntervalMillis),
            SegmentBytes = settings.Store.SegmentBytes,
            PendingBytesMax = Math.Max(settings.Limits.ValueBytesMax * 2L, NodeBudget.OfProcess.StoreBytes),
            Opening = text => log(new NodeEvent(NodeEventId.StoreOpening, NodeEventLevel.Information, text)),
            BecameReadOnly = reason =>
                log(new NodeEvent(NodeEventId.StoreReadOnly, NodeEventLevel.Error, $"The store takes no more writes: {reason}")),
            BytesMax = settings.Store.BytesMax,
            MemoryBytesMax = settings.Store.MemoryBytesMax,
            CacheBytesMax = Math.Min(64 << 20, settings.Store.MemoryBytesMax / 16),
            LargeCacheBytesMax = Math.Min(512 << 20, settings.Store.MemoryBytesMax / 16),
            MemoryBecameLow = text => log(new NodeEvent(NodeEventId.MemoryLow, NodeEventLevel.Warning, text)),
            Compacts = settings.Store.Compaction,
            ScrubInterval = TimeSpan.FromHours(settings.Store.ScrubIntervalHours),
            BecameFull = reason => log(new NodeEvent(NodeEventId.InsufficientStorage, NodeEventLevel.Warning, reason)),
            HasSpaceAgain = text => log(new NodeEvent(NodeEventId.StorageAvailable, NodeEventLevel.Information, text)),
            FoundDamage = place => log(new NodeEvent(
                NodeEventId.RecordDamaged,
                NodeEventLevel.Warning,
                $"A record is damaged: {place}. Requests use the other owners, and their copy replaces it. Then the node "
                    + "replaces the file. If this repeats, replace the disk.")),
            Compacted = text => log(new NodeEvent(NodeEventId.Compacted, NodeEventLevel.Information, text)),
            CompactionFailed = text => log(new NodeEvent(NodeEventId.CompactionFailed, NodeEventLevel.Warning, text)),
            Encryption = settings.Store.EncryptionKeyFile is { } keyFile ? EncryptionOf(keyFile, log) : null,
        };
        string? directory = settings.Store.Kind == StoreKind.Memory ? null : settings.Node.DataDirectory;
        return new NodePlan(ActorsOf(settings, self, loops), loops, store, directory, settings.Limits.SiblingsWarn, log)
        {
            Shared = settings.Shared,
            PurgeInterval = TimeSpan.FromHours(settings.Store.PurgeIntervalHours),
            TakesCommands = settings.Node.RedisListen is not null || settings.Node.MemcachedListen is not null,
            ServesHttps = settings.Tls is not null
                && settings.Cluster.Members.Select(static member => member.Http).Where(static url => url.Length > 0)
                    .DefaultIfEmpty("").All(static url => url.StartsWith("https:", StringComparison.OrdinalIgnoreCase)),
        };
    }

    /// <summary>The other members that the settings list.</summary>
    public static IReadOnlyList<PeerEndpoint> PeersOf(NodeSettings settings) =>
    [
        .. settings.Cluster.Members.Where(member => member.Name != settings.Node.Name)
            .Select(static member => PeerEndpoint.TryParse(new NodeId(member.Name), member.Endpoint)!),
    ];

    /// <summary>How many callers may wait at once.</summary>
    public static int CallsMaxOf(NodeSettings settings) =>
        settings.Limits.RequestsInFlightMax + (ListingTurns.PagesAtOnce * ListingTurns.CallsOfPage) + OperatorCalls;

    /// <summary>The largest message between nodes: it has room for the largest object that merges can make.</summary>
    public static int FrameBytesOf(int valueBytesMax) => ObjectBounds.MergedOf(valueBytesMax) + FrameBytesBeyondValues;

    /// <summary>
    /// The actors of a node that knows its cluster's configuration: what all members must have in common comes from there,
    /// whatever the settings say, and the log says where they differ.
    /// </summary>
    public static NodeOptions WithConfiguration(
        NodeSettings settings, NodeOptions actors, ClusterConfiguration known, Action<NodeEvent> log)
    {
        ClusterOptions cluster = settings.Cluster;
        if (known.Partitions != cluster.Partitions)
            Say($"Cluster:Partitions is {cluster.Partitions} in the settings and {known.Partitions} in the cluster, for its whole "
                + "life: that counts.");
        (int r, int w) = actors.Gateway.Quorum.For(known.ReplicaCount);
        bool hasRisen = known.ReplicaCount > cluster.N, hasRisenAsAsked = hasRisen && known.ReplicaCount <= settings.Akka.RaiseNTo;
        if (cluster.Datacenters is { } layout && layout != known.Datacenters)
            Say($"Cluster:Datacenters is {layout} in the settings and {known.Datacenters?.ToString() ?? "none"} in the cluster: that "
                + $"counts. To change it, run 'akkakv cluster replicas {layout}' and commit.");
        else if (known.ReplicaCount != cluster.N && known.Datacenters is null && !hasRisenAsAsked)
            Say($"Cluster:N is {cluster.N} in the settings and {known.ReplicaCount} in the cluster: that counts, with R = {r} and "
                + $"W = {w}." + (hasRisen ? "" : $" To change it, run 'akkakv cluster replicas {cluster.N}' and commit."));
        if (cluster.FormatLevelMax < (int)known.Formats.Required)
            Say($"Cluster:FormatLevelMax is {cluster.FormatLevelMax}, but the cluster requires level {(int)known.Formats.Required} "
                + "already. A level never falls: remove the setting.");
        SayAddresses(settings, known, Say);
        return actors with { Configuration = known, Topology = known.Ring };

        void Say(string text) => log(new NodeEvent(NodeEventId.SettingsDiffer, NodeEventLevel.Warning, text));
    }

    private static EncryptionOptions EncryptionOf(string keyFile, Action<NodeEvent> log) => new(new KeyFile(keyFile).Read)
    {
        Progressed = text => log(new NodeEvent(NodeEventId.Encryption, NodeEventLevel.Information, text)),
        Failed = text => log(new NodeEvent(NodeEventId.EncryptionFailed, NodeEventLevel.Error, text)),
    };

    // Others reach this node where the members agreed. Of another member the settings may name a different address, unless the members
    // agreed on a new one since.
    private static void SayAddresses(NodeSettings settings, ClusterConfiguration known, Action<string> say)
    {
        foreach (RingMember member in known.Everyone)
        {
            ClusterMember? listed = settings.Cluster.Members.FirstOrDefault(candidate => candidate.Name == member.Node.Name);
            bool isSelf = member.Node.Name == settings.Node.Name;
            if (listed is null || member.Endpoint.Length == 0 || listed.Endpoint == member.Endpoint || !(isSelf || member.IsMoved))
                continue;
            say($"{member.Node} is at {listed.Endpoint} in the settings, and the members agreed on {member.Endpoint}: that counts for all. "
                + $"Correct the settings, or, if it has moved, run 'akkakv cluster move {member.Node} --peer HOST:PORT --http URL "
                + "--commit'.");
        }
    }

    /// <summary>The secret of the settings. Without one, the cluster's name serves until the members have agreed on theirs.</summary>
    public static byte[] SecretOf(ClusterOptions cluster) =>
        Encoding.UTF8.GetBytes(cluster.ContextSecret ?? "context of cluster " + cluster.Name);

    /// <summary>The limits that clients of the node have to keep.</summary>
    public static KvLimits LimitsOf(NodeSettings settings) =>
        new(settings.Limits.KeyBytesMax, settings.Limits.ValueBytesMax, settings.Limits.SiblingsMax)
        {
            RequestsInFlightMax = settings.Limits.RequestsInFlightMax,
            RequestBytesInFlightMax = settings.Limits.RequestBytesInFlightMax,
            ResponseBytesInFlightMax = settings.Limits.ResponseBytesInFlightMax,
            RequestTimeout = TimeSpan.FromMilliseconds(settings.Limits.RequestTimeoutMillis),
            PageBytesMax = settings.Limits.PageBytesMax,
        };

    /// <summary>The facts that a joining node must match.</summary>
    public static ClusterFacts FactsOf(NodeSettings settings) => new(
        settings.Cluster.Name,
        ClusterFacts.FingerprintOf(SecretOf(settings.Cluster)),
        Hello.ProtocolVersion,
        Hello.ProtocolVersion);

    private static NodeOptions ActorsOf(NodeSettings settings, NodeId self, int loops)
    {
        ClusterOptions cluster = settings.Cluster;
        RingMember[] members = [.. cluster.Members.Select(member => new RingMember(new NodeId(member.Name), member.Weight, member.Zone)
        {
            Endpoint = member.Endpoint,
            Http = member.Http,
            Datacenter = member.Datacenter,
        })];
        var gateway = new GatewayOptions
        {
            Limits = LimitsOf(settings),
            Quorum = new QuorumDefaults(cluster.N, cluster.R, cluster.W),
            Buckets = settings.Buckets.ToDictionary(
                bucket => bucket.Key,
                bucket => new BucketDefaults(bucket.Value.N, bucket.Value.R, bucket.Value.W, bucket.Value.LastWriteWins)
                {
                    WithoutMajority = bucket.Value.WithoutMajority,
                },
                StringComparer.Ordinal),
            Timeout = TimeSpan.FromMilliseconds(settings.Limits.RequestTimeoutMillis),
            ContextSecret = SecretOf(cluster),
            IsSecretProvisional = cluster.ContextSecret is null,
            Places = [.. members.Select(static one => new MemberPlace(one.Node, one.Endpoint, one.Http.Length > 0 ? one.Http : null))],
            RequestsMax = settings.Limits.RequestsPerLoopMax,
            Transactions = TransactionLimits.Of(NodeBudget.OfProcess.MemoryBytes, bytesMin: settings.Limits.RequestBytesInFlightMax / 4),
            Gateways = loops,
            CommandsNeedMajority = settings.Node.CommandsNeedMajority,
            WithoutMajority = cluster.WithoutMajority,
        };
        var topology = new RingTopology(1, cluster.Partitions, cluster.N, members) { Datacenters = cluster.Datacenters };
        UpkeepOptions upkeep = settings.Upkeep;
        return new NodeOptions(self, topology, gateway, ReplicaOf(settings.Limits, settings.Node, loops, upkeep.Hints.FarBytesPerSecondMax))
        {
            ExpiryInterval = TimeSpan.FromSeconds(5),
            Eviction = settings.Store.Eviction == StoreEviction.Lru ? EvictionScope.AllBuckets : EvictionScope.Caches,
            TopologyOptions = new TopologyOptions
            {
                FormatsMax = (FormatLevel?)cluster.FormatLevelMax ?? FormatLevels.Newest,
                Secret = cluster.ContextSecret is null ? new ClusterSecret(RandomBits(), RandomBits()) : null,
            },
            Ids = settings.Ids,
            Votes = true,
            Membership = upkeep.Membership,
            Hints = upkeep.Hints with { ObjectBytesMax = FrameBytesOf(settings.Limits.ValueBytesMax) },
            AntiEntropy = upkeep.AntiEntropy,
            Reaping = upkeep.Reaping,
        };
    }

    private static ulong RandomBits() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    // Two of the largest values can always be concurrent.
    private static ReplicaOptions ReplicaOf(LimitsOptions limits, LocalNodeOptions node, int loops, long farRate) => new(limits.SiblingsMax)
    {
        ServesCommands = (node.RedisListen ?? node.MemcachedListen) is not null,
        StructureBytesMax = limits.PageBytesMax,
        ValueBytesMax = limits.ValueBytesMax,
        Pages = new PageOptions
        {
            CacheBytes = NodeBudget.OfProcess.PageBytes / loops,
            StringBytes = NodeBudget.OfProcess.StringBytesOf(loops),

            // 0 means no limit, so a small rate is not rounded down to it.
            FarBytesPerSecondMax = farRate == 0 ? 0 : Math.Max(1, farRate / loops),
        },
        ObjectBytesMax = Math.Max((limits.ValueBytesMax * 2) + (64 << 10), NodeBudget.OfProcess.ObjectBytes),
    };
}
