using AkkaKv.Api;

namespace AkkaKv.Node.Settings;

/// <summary>The settings of a cluster with datacenters, and their checks.</summary>
internal static class DatacenterSettings
{
    public const string LayoutName = "Cluster:Datacenters";
    public const string RepairRateName = "AntiEntropy:FarBytesPerSecondMax";

    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new(LayoutName, null, new SettingRule(DatacenterLayout.Rule, static text => DatacenterLayout.Of(text) is not null),
            "The replicas of each key in each datacenter of a new cluster. N is their sum, and leaders prefer the first."),
        new("Cluster:Members:*:Datacenter", null, new SettingRule(DatacenterLayout.NameRule, DatacenterLayout.IsName),
            "Its datacenter, which contains its zone."),
        new(RepairRateName, "8388608", SettingRule.Whole(0, long.MaxValue),
            "Limits each of this node's comparisons, hints and repairs of large values across datacenters; 0 for no limit."),
    ];

    public static SettingRule ReadQuorum { get; } =
        new("a whole number from 1 to 15, or local", static text => Quorums.Parse(text) is Quorums.Local or (>= 1 and <= 15));

    public static SettingRule WriteQuorum { get; } =
        new("a whole number from 1 to 15, local or each", static text => Quorums.Parse(text) is not 0 and <= 15);

    /// <summary>The defaults of N, R and W follow the layout.</summary>
    public static ClusterOptions Apply(ClusterOptions cluster, IReadOnlyDictionary<string, SettingValue> values)
    {
        if (DatacenterLayout.Of(values.GetValueOrDefault(LayoutName)?.Text) is not { } layout)
            return cluster;
        return cluster with
        {
            Datacenters = layout,
            N = IsDefault("Cluster:N") ? layout.N : cluster.N,
            R = IsDefault("Cluster:R") ? (layout.N / 2) + 1 : cluster.R,
            W = IsDefault("Cluster:W") ? (layout.N / 2) + 1 : cluster.W,
        };

        bool IsDefault(string name) => values[name].Origin == SettingOrigin.Default;
    }

    public static IEnumerable<string> Faults(NodeSettings settings)
    {
        (ClusterOptions cluster, DatacenterLayout? layout) = (settings.Cluster, settings.Cluster.Datacenters);
        if (layout is not null && layout.N != cluster.N)
            yield return $"Cluster:N must be the sum of {LayoutName}, {layout.N}; found {cluster.N}. Remove Cluster:N.";
        foreach ((string name, BucketOptions bucket) in settings.Buckets)
        {
            if (bucket.N is not null && (Quorums.IsByDatacenter(bucket.R) || Quorums.IsByDatacenter(bucket.W)))
                yield return $"local and each count the cluster's replicas, but the bucket {name} has its own. Remove Buckets:{name}:N.";
        }

        // A node that joins gets the layout from its cluster.
        foreach (ClusterMember member in settings.Node.Join.Count > 0 || settings.Akka.Join ? [] : cluster.Members)
        {
            if (layout is null ? member.Datacenter is not null : layout.ReplicasOf(member.Datacenter) == 0)
            {
                yield return $"The datacenter of {member.Name} must be one of {LayoutName} ({layout?.ToString() ?? "not set"}); found "
                    + $"{member.Datacenter ?? "none"}. Correct one of them.";
            }
        }
    }
}
