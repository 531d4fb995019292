using AkkaKv.Api.Spelling;
using AkkaKv.Storage;

namespace AkkaKv.Node.Settings;

/// <summary>Checks settings that depend on each other. Each error says what is required, what was found, and what to do.</summary>
internal static class OptionsChecks
{
    private static readonly TimeSpan TombstoneGraceMin = TimeSpan.FromMinutes(5);

    public static IEnumerable<string> Of(NodeSettings options) =>
        Quorums(options).Concat(Members(options)).Concat(Growing(options)).Concat(Limits(options)).Concat(Tombstones(options.Upkeep))
            .Concat(ShardStates(options.Akka)).Concat(HintLocations(options)).Concat(Eviction(options));

    private static IEnumerable<string> Quorums(NodeSettings options)
    {
        var cluster = options.Cluster;
        if (cluster.R > cluster.N)
            yield return $"Cluster:R must be at most Cluster:N; found R = {cluster.R} and N = {cluster.N}. Lower R or raise N.";
        if (cluster.W > cluster.N)
            yield return $"Cluster:W must be at most Cluster:N; found W = {cluster.W} and N = {cluster.N}. Lower W or raise N.";
        // With one member the list may be incomplete, because other nodes may have joined it: the data directory has all of them.
        if (cluster.Members.Count > 1 && !options.Node.Bootstrap && options.Node.Join.Count == 0 && cluster.N > cluster.Members.Count)
            yield return TooFewMembers(cluster);
        foreach (var (name, bucket) in options.Buckets)
        {
            var n = bucket.N ?? cluster.N;
            if ((bucket.R ?? cluster.R) > n)
                yield return $"Buckets:{name}:R must be at most the bucket's N; found R = {bucket.R ?? cluster.R} and N = {n}. Set "
                    + "both for the bucket.";
            if ((bucket.W ?? cluster.W) > n)
                yield return $"Buckets:{name}:W must be at most the bucket's N; found W = {bucket.W ?? cluster.W} and N = {n}. Set "
                    + "both for the bucket.";
            if (cluster.Members.Count > 1 && bucket.N > cluster.Members.Count)
                yield return $"Buckets:{name}:N must be at most the number of members; found N = {bucket.N} and "
                    + $"{cluster.Members.Count} members. Lower N or add members.";
        }
    }

    /// <summary>The error for a list with fewer members than N.</summary>
    public static string TooFewMembers(ClusterOptions cluster) =>
        $"Cluster:N must be at most the number of members; found N = {cluster.N} and {cluster.Members.Count} members. Lower N or "
            + "add members.";

    private static IEnumerable<string> Growing(NodeSettings options)
    {
        var node = options.Node;
        if (node.Bootstrap && node.Join.Count > 0)
            yield return "Node:Bootstrap founds a cluster and Node:Join joins one; found both. Remove one of them.";
        if (!node.Bootstrap && node.Join.Count == 0)
            yield break;
        string setting = node.Bootstrap ? "Node:Bootstrap" : "Node:Join";
        if (node.Name is null)
            yield return $"{setting} needs the name of the node. Add --node NAME.";
        else if (options.Cluster.Members.Count > 1)
            yield return $"With {setting} the only member to configure is this node; found {options.Cluster.Members.Count}. Remove "
                + "the others: they join later, or the node receives them from the cluster.";
        if (options.Store.Kind == StoreKind.Memory && node.Join.Count > 0)
            yield return "A node that joins must keep its data after a restart; found Store:Kind memory. Use log.";
    }

    private static IEnumerable<string> Members(NodeSettings options)
    {
        var members = options.Cluster.Members;
        foreach (var twice in members.GroupBy(member => member.Name, StringComparer.Ordinal).Where(group => group.Skip(1).Any()))
            yield return $"Cluster:Members must have distinct names; found {twice.Key} {twice.Count()} times. Rename one.";
        var byEndpoint = members.GroupBy(member => member.Endpoint, StringComparer.OrdinalIgnoreCase);
        foreach (var twice in byEndpoint.Where(group => group.Skip(1).Any()))
            yield return $"Cluster:Members must have distinct endpoints; found {twice.Key} for "
                + $"{string.Join(" and ", twice.Select(member => member.Name))}. Give each its own port.";
        if (options.Node.Name is not { } name)
            yield break;
        if (members.Count == 0)
        {
            yield return $"Node:Name is {name}, but no members are configured. List them in Cluster:Members of the configuration "
                + $"file, or with --member name={name},endpoint=HOST:PORT,http=URL for each.";
        }
        else if (options.Self is null)
        {
            var names = members.Select(member => member.Name).ToArray();
            yield return $"Node:Name must be one of the members ({string.Join(", ", names)}); found {name}."
                + (NearestName.Of(name, names) is { } nearest ? $" Did you mean {nearest}?" : " Add it to Cluster:Members.");
        }
    }

    private static IEnumerable<string> Limits(NodeSettings options)
    {
        var limits = options.Limits;
        if (limits.SiblingsWarn > limits.SiblingsMax)
            yield return $"Limits:SiblingsWarn must be at most Limits:SiblingsMax; found {limits.SiblingsWarn} and "
                + $"{limits.SiblingsMax}. Lower the first.";
        if (limits.RequestBytesInFlightMax < limits.ValueBytesMax)
            yield return "Limits:RequestBytesInFlightMax must hold at least one value of Limits:ValueBytesMax "
                + $"({limits.ValueBytesMax}); found {limits.RequestBytesInFlightMax}. Raise it.";
        if (options.Store.SegmentBytes < 2L * limits.ValueBytesMax)
            yield return $"Store:SegmentBytes must be at least twice Limits:ValueBytesMax ({limits.ValueBytesMax}); found "
                + $"{options.Store.SegmentBytes}. Raise it.";
        long bytesMin = StoreOptions.SegmentsMin * (long)options.Store.SegmentBytes;
        if (options.Store.BytesMax != 0 && options.Store.BytesMax < bytesMin)
            yield return $"Store:BytesMax must be 0 or at least {StoreOptions.SegmentsMin} times Store:SegmentBytes ({bytesMin}); found "
                + $"{options.Store.BytesMax}. Raise it, or lower Store:SegmentBytes.";
    }

    private static IEnumerable<string> Eviction(NodeSettings options)
    {
        if (options.Store is { Eviction: StoreEviction.Lru, Kind: not StoreKind.Memory })
            yield return "Store:Eviction lru needs Store:Kind memory; found log. Change one of them.";
    }

    private static IEnumerable<string> ShardStates(AkkaSettings akka)
    {
        if (akka is { ShardState: ShardStateStore.PostgreSql, ShardDatabase: null })
            yield return "Akka:ShardState postgresql needs the connection string of the database in Akka:ShardDatabase; found none. Set "
                + "it, as in Host=db;Database=akkakv;Username=akkakv.";
        if (akka is { ShardState: ShardStateStore.DData, ShardDatabase: not null })
            yield return "Akka:ShardDatabase needs Akka:ShardState sqlite or postgresql; found ddata. Change it, or remove the database.";
    }

    private static IEnumerable<string> HintLocations(NodeSettings options)
    {
        AkkaSettings akka = options.Akka;
        if (akka.Hints == HintKeeping.Log)
            yield break;
        if (akka is { Hints: HintKeeping.PostgreSql, HintDatabase: null })
            yield return "Akka:Hints postgresql needs the connection string of the database in Akka:HintDatabase; found none. Set it, as "
                + "in Host=db;Database=akkakv;Username=akkakv.";
        if (options.Store.Kind == StoreKind.Memory)
            yield return "A node with its hints in a database needs a durable store to find them after a restart; found Store:Kind "
                + "memory. Use log, or remove Akka:Hints.";
        if (options.Store.EncryptionKeyFile is not null)
            yield return "Store:EncryptionKeyFile needs Akka:Hints log, because hints in a database are not encrypted. Wait until "
                + "`akkakv hints` shows none of this node, then change Akka:Hints.";
    }

    private static IEnumerable<string> Tombstones(UpkeepOptions upkeep)
    {
        if (upkeep.Hints.Lifetime is { } lifetime && lifetime >= upkeep.Reaping.IdLifetimeMax)
        {
            yield return $"Hints:LifetimeSeconds must be less than Tombstones:GraceSeconds; found {lifetime.TotalSeconds} and "
                + $"{upkeep.Reaping.IdLifetimeMax.TotalSeconds}. "
                + "An older hint could bring back a deleted key after its tombstone was removed. Lower the first or "
                + "raise the second.";
        }

        (string name, TimeSpan grace) = upkeep.Reaping.ShortGrace < upkeep.Reaping.Grace
            ? ("Tombstones:LowSpaceGraceSeconds", upkeep.Reaping.ShortGrace)
            : ("Tombstones:GraceSeconds", upkeep.Reaping.Grace);
        if (grace < TombstoneGraceMin && !upkeep.AllowShortGrace)
        {
            yield return $"{name} must be at least {TombstoneGraceMin.TotalSeconds}; found {grace.TotalSeconds}. "
                + "Otherwise a late message could bring back a deleted key. Raise it, or set "
                + "Tombstones:AllowShortGrace to true for an experiment in which deleted keys may return.";
        }
    }
}
