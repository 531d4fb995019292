using System.Globalization;
using AkkaKv.Api;

namespace AkkaKv.Node.Settings;

/// <summary>Derives members from their names, so that founders and later nodes have the same settings, as in a StatefulSet.</summary>
internal sealed record MemberPattern(IReadOnlyList<string> Founders, string Endpoint, string Http)
{
    private const string FoundersName = "Cluster:Founders";
    private const string EndpointName = "Cluster:EndpointPattern";
    private const string HttpName = "Cluster:HttpPattern";
    private const string Placeholder = "{name}";

    // Some of them may be down.
    private const int FollowersAsked = 5;

    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new(FoundersName, null, new SettingRule("distinct names separated by commas, as in kv-0,kv-1,kv-2", AreNames),
            "The nodes that found the cluster, instead of Cluster:Members. A node with any other name joins them."),
        new(EndpointName, null, RuleOf("{name}.example.com:7101"), "With Cluster:Founders: the Endpoint of each member."),
        new(HttpName, null, RuleOf("https://{name}.example.com:7001"), "With Cluster:Founders: the Http of each member."),
    ];

    /// <summary>Null when the settings have no pattern.</summary>
    /// <param name="values">Settings without <see cref="Faults"/>.</param>
    public static MemberPattern? Of(IReadOnlyDictionary<string, SettingValue> values) => values.TryGetValue(FoundersName, out var founders)
        ? new MemberPattern(Split(founders.Text), values[EndpointName].Text, values[HttpName].Text)
        : null;

    public static IEnumerable<string> Faults(IReadOnlyDictionary<string, SettingValue> values, bool isEmbedded)
    {
        string[] missing = [.. All.Select(static setting => setting.Name).Where(name => !values.ContainsKey(name))];
        if (missing.Length == All.Count)
            return [];
        if (missing.Length > 0)
            return [$"{FoundersName} and its two patterns need each other. Set {string.Join(" and ", missing)}."];
        if (isEmbedded || !values.TryGetValue("Node:Name", out var self))
            return [$"{FoundersName} is a setting of a server with Node:Name. Add --node NAME, or use Cluster:Members."];
        if (values.Keys.Any(static name => name.StartsWith(SettingsCatalog.MembersPrefix, StringComparison.Ordinal)))
            return [$"{FoundersName} replaces Cluster:Members; found both. Remove one of them."];
        if (bool.Parse(values["Node:Bootstrap"].Text))
            return [$"{FoundersName} replaces Node:Bootstrap; found both. Remove one of them."];
        MemberPattern pattern = Of(values)!;
        return pattern.Founders.Append(self.Text).Select(pattern.MemberOf).SelectMany(FaultsOf).Take(1);
    }

    public ClusterMember MemberOf(string name) =>
        new(name, Endpoint.Replace(Placeholder, name, StringComparison.Ordinal), Http.Replace(Placeholder, name, StringComparison.Ordinal));

    public IReadOnlyList<Uri> FounderUrlsExcept(string? name) =>
        [.. Founders.Where(founder => founder != name).Select(founder => new Uri(MemberOf(founder).Http))];

    /// <summary>The next pods of a StatefulSet, if the last founder's name ends in a number. Later ones exist only if these do.</summary>
    public IEnumerable<Uri> FollowerUrls()
    {
        string stem = Founders[^1].TrimEnd([.. "0123456789"]);
        return ushort.TryParse(Founders[^1].AsSpan(stem.Length), CultureInfo.InvariantCulture, out ushort last)
            ? Enumerable.Range(last + 1, FollowersAsked).Select(number => $"{stem}{number}").Except(Founders)
                .Select(name => SettingRule.AsUrl(MemberOf(name).Http)).OfType<Uri>()
            : [];
    }

    private static IEnumerable<string> FaultsOf(ClusterMember member)
    {
        if (!SettingRule.HostPort.Holds(member.Endpoint))
            yield return $"{EndpointName} must give {SettingRule.HostPort.Required}; found {member.Endpoint}. Correct it.";
        if (!SettingRule.HttpUrl.Holds(member.Http))
            yield return $"{HttpName} must give {SettingRule.HttpUrl.Required}; found {UrlSecrets.Hide(member.Http)}. Correct it.";
    }

    private static SettingRule RuleOf(string example) =>
        new($"an address with {Placeholder}, as in {example}", static text => text.Contains(Placeholder, StringComparison.Ordinal));

    private static bool AreNames(string text)
    {
        string[] names = Split(text);
        return names.All(SettingRule.Name.Holds) && names.Distinct(StringComparer.Ordinal).Count() == names.Length;
    }

    private static string[] Split(string names) => names.Split(',', StringSplitOptions.TrimEntries);
}
