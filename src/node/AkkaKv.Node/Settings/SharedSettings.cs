using AkkaKv.Api.Overview;

namespace AkkaKv.Node.Settings;

/// <summary>Selects the settings that must or should be the same on every member.</summary>
internal static class SharedSettings
{
    private static readonly string[] Prefixes =
    [
        "Cluster:", "Buckets:", "Ids:", "Gossip:", "Hints:", "Tombstones:", "Akka:System", "Akka:Sharding", "Limits:KeyBytesMax",
        "Limits:ValueBytesMax", "Security:Authentication",
    ];

    // A node that joins gets the members from its cluster. A counter of its own would repeat their numbers.
    private static readonly string[] OwnPrefixes =
        ["Cluster:Members:", "Cluster:Founders", "Cluster:EndpointPattern", "Cluster:HttpPattern", "Ids:Worker", "Ids:Increment"];

    public static JoinSettings Of(IReadOnlyDictionary<string, SettingValue> values)
    {
        ILookup<bool, SettingValue> bySecrecy = values.Values
            .Where(static value => value.Origin != SettingOrigin.Default && HasAny(value, Prefixes) && !HasAny(value, OwnPrefixes))
            .OrderBy(static value => value.Name, StringComparer.Ordinal)
            .ToLookup(static value => SettingsCatalog.Find(value.Name)?.Definition.Secret == true);
        return new JoinSettings(
            [.. bySecrecy[false].Select(static value => $"--{value.Name}={value.Text}")],
            [.. bySecrecy[true].Select(static value => value.Name)],
            TlsSettings.Of(values)?.Directory);
    }

    private static bool HasAny(SettingValue value, string[] prefixes) =>
        prefixes.Any(prefix => value.Name.StartsWith(prefix, StringComparison.Ordinal));
}
