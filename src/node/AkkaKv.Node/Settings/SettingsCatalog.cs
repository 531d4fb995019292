using AkkaKv.Core.Ring;

namespace AkkaKv.Node.Settings;

/// <summary>One setting that exists.</summary>
/// <param name="Name">Its name with colons; a "*" is a name or number that the user chooses.</param>
/// <param name="Default">Its text when it is not set; null when it has none.</param>
/// <param name="Rule">What a value must be.</param>
/// <param name="Reason">The purpose of the setting, and the reason for its default.</param>
internal sealed record SettingDefinition(string Name, string? Default, SettingRule Rule, string Reason)
{
    /// <summary>True when its value must not be shown, and may come from a <see cref="SecretFile"/>.</summary>
    public bool Secret { get; init; }

    /// <summary>True when the name holds a part of the user's own.</summary>
    public bool Open => Name.Contains('*', StringComparison.Ordinal);
}

/// <summary>
/// Every setting, in the order in which people read them. docs/reference/configuration.md says the same; a test compares.
/// </summary>
internal static class SettingsCatalog
{
    public const string ContextSecret = "Cluster:ContextSecret";
    public const string MembersPrefix = "Cluster:Members:";
    public const string BucketsPrefix = "Buckets:";

    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new("Cluster:Name", "akkakv", SettingRule.Name, "Nodes of differently named clusters refuse each other."),
        new("Cluster:Partitions", "256", SettingRule.PowerOfTwo(65_536),
            "Q, the number of partitions, fixed for the cluster's life: at least 2 × S² for the largest number of nodes S; 256 "
                + "suits up to 11 nodes."),
        new("Cluster:N", "3", SettingRule.Whole(1, 15), "Replicas of each key."),
        new("Cluster:R", "2", SettingRule.Whole(1, 15),
            "Responses that a read waits for; with R + W > N reads meet writes. With 1, a GET may be outdated."),
        new("Cluster:W", "2", SettingRule.Whole(1, 15),
            "Acknowledgements that a write waits for. With 1, SET and DEL need no majority, unless WithoutMajority is refuse."),
        new(ContextSecret, null, SettingRule.Secret,
            "Seals the contexts instead of the secret that the cluster makes itself; the same on every member.") { Secret = true },
        new("Cluster:FormatLevelMax", null, SettingRule.Whole((int)FormatLevels.Previous, (int)FormatLevels.Newest),
            "Keeps the cluster's format level from rising above this one. An upgrade from level 5 refuses it."),
        new("Cluster:Members:*:Name", null, SettingRule.Name, "A member's name, unique in the cluster."),
        new("Cluster:Members:*:Endpoint", null, SettingRule.HostPort, "Where the other nodes reach it."),
        new("Cluster:Members:*:Http", null, SettingRule.HttpUrl, "Where clients reach it."),
        new("Cluster:Members:*:Zone", "", SettingRule.Zone, "Its failure zone: replicas go to distinct zones first."),
        new("Cluster:Members:*:Weight", "1", SettingRule.Weight, "Its share of the data relative to the others."),
        .. DatacenterSettings.All,
        .. MemberPattern.All,
        new("Node:Name", null, SettingRule.Name, "Which member this process is; without it a local cluster is started."),
        new("Node:Zone", "", SettingRule.Zone,
            "The zone of a server whose member has none. It joins with it, or stages it when the cluster outgrows N members."),
        new("Node:DataDirectory", null, SettingRule.Text,
            "The node's own directory; by default data/<node name> below the current directory (for a local cluster: data)."),
        new("Node:Loops", "0", SettingRule.Whole(0, 256),
            "Event loops; 0 takes one for each core; the nodes of a local cluster share the cores."),
        new("Node:HttpListen", null, SettingRule.AddressPort,
            "Where HTTP listens; by default the address of the member's own Http, so loopback stays loopback."),
        new("Node:PeerListen", null, SettingRule.AddressPort,
            "Where the peer protocol listens; by default the address of the member's own Endpoint."),
        .. ClientPortSettings.All,
        new("Node:Bootstrap", "false", SettingRule.OneOf("true", "false"),
            "Founds a new cluster of this one node, unless it finds its own. With a used data directory, a server refuses it "
                + "and a program ignores it."),
        new("Node:Join", null, SettingRule.HttpUrls,
            "Nodes of a running cluster from which this one requests to join, in turn; without effect once its data directory has "
                + "that cluster's configuration."),
        new("Node:LeaveOnStop", "false", SettingRule.OneOf("true", "false"),
            "On SIGTERM the node leaves the cluster permanently and hands over its data before it stops."),
        .. TlsSettings.All,
        .. SecuritySettings.All,
        .. DiskSettings.All,
        .. RequestLimitSettings.All,
        .. UpkeepSettings.All,
        new("Buckets:*:N", null, SettingRule.Whole(1, 15),
            "A bucket's own N. Its ordered writes still use the cluster's owners."),
        new("Buckets:*:R", null, DatacenterSettings.ReadQuorum, "A bucket's own Cluster:R."),
        new("Buckets:*:W", null, DatacenterSettings.WriteQuorum, "A bucket's own Cluster:W."),
        new("Buckets:*:LastWriteWins", null, SettingRule.OneOf("true", "false"),
            "true: each write and delete replaces all values that its coordinating replica holds, read or not; a put may say lww=false."),
        new("Buckets:*:WithoutMajority", null, SettingRule.OneOf("refuse", "accept"), "A bucket's own Cluster:WithoutMajority."),
        new("Metrics:OtlpEndpoint", null, SettingRule.CollectorUrl,
            "The OpenTelemetry collector for metrics as http/protobuf; when unset, the variable OTEL_EXPORTER_OTLP_ENDPOINT; "
                + "without both nothing is sent."),
        new("Metrics:OtlpIntervalMillis", "60000", SettingRule.Whole(100, 3_600_000), "The time between two exports."),
        new("Metrics:OtlpTracesPerMillion", null, SettingRule.Whole(0, 1_000_000),
            "Sends traces to the collector too: those that a client has sampled, and this share of other requests; when unset, none."),
        .. IdSettings.All,
        .. AkkaSettings.All,
        new("Log:Level", "Information", SettingRule.OneOf("Trace", "Debug", "Information", "Warning", "Error", "None"),
            "The lowest level that is logged."),
    ];

    /// <summary>The setting that a name belongs to, whatever its letters' case; and the name as it is written here.</summary>
    public static (SettingDefinition Definition, string Name)? Find(string name)
    {
        var parts = name.Split(':');
        foreach (var definition in All)
        {
            if (Match(definition.Name.Split(':'), parts) is { } canonical)
                return (definition, canonical);
        }

        return null;
    }

    private static string? Match(string[] pattern, string[] parts)
    {
        if (pattern.Length != parts.Length)
            return null;
        var canonical = (string[])pattern.Clone();
        for (var index = 0; index < parts.Length; index++)
        {
            if (pattern[index] == "*" && parts[index].Length > 0)
                canonical[index] = parts[index];
            else if (!pattern[index].Equals(parts[index], StringComparison.OrdinalIgnoreCase))
                return null;
        }

        return string.Join(':', canonical);
    }
}
