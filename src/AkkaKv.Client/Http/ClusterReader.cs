using System.Globalization;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Reads responses about the cluster. Missing properties get an empty value, and unknown ones are ignored.</summary>
internal static class ClusterReader
{
    public static IReadOnlyList<MemberInfo> Members(JsonElement root) =>
        MemberList(root.ValueKind == JsonValueKind.Array ? root : root.GetProperty("members"));

    // Every property but the cursor is required: any other JSON must not look like the end of a scan.
    public static KeyPage Keys(JsonElement root) => new(
        [.. root.GetProperty("keys").EnumerateArray()
            .Select(key => new EntryKey(key.GetProperty("bucket").ToString(), key.GetProperty("keyBase64").GetBytesFromBase64()))],
        root.TryGetProperty("nextCursor", out var next) ? ulong.Parse(next.ToString(), NumberStyles.AllowHexSpecifier, null) : null,
        root.GetProperty("isComplete").GetBoolean(),
        [.. root.GetProperty("missingOwners").EnumerateArray().Select(owner => owner.ToString())]);

    public static RingInfo Ring(JsonElement root) => new(
        root.Number("epoch"),
        (int)root.Number("partitions"),
        (int)root.Number("n"),
        [.. root.Items("owners").Select(list => list.EnumerateArray().Select(owner => owner.GetString() ?? "").ToArray())],
        MembersIn(root, "members"));

    /// <summary>Uses the caller's key, because the key in the response is only for display.</summary>
    public static PlacementInfo Placement(JsonElement root, EntryKey key) => new(
        key,
        Hash(root),
        (int)root.Number("partition"),
        MembersIn(root, "owners"),
        MembersIn(root, "fallbacks"));

    public static string Version(JsonElement root) => root.Text("version") ?? throw new FormatException("a welcome page has a version");

    public static NodeHealth Health(JsonElement root, Received received)
    {
        var store = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var fact in root.Properties("store"))
            store[fact.Name] = fact.Value.ToString();
        bool ready = root.Flag("ready", absent: (int)received.Status == 200);
        return new NodeHealth(root.Text("node") ?? received.Endpoint.Authority, ready, Sentences(root, "reasons"), store)
        {
            Warnings = Sentences(root, "warnings"),
        };
    }

    private static IReadOnlyList<string> Sentences(JsonElement root, string name) =>
        [.. root.Items(name).Select(sentence => sentence.ToString())];

    public static IReadOnlyList<MemberInfo> MemberList(JsonElement list) =>
        [.. list.EnumerateArray().Select(each => each.ValueKind == JsonValueKind.String ? Named(each.GetString()!) : Member(each))];

    private static IReadOnlyList<MemberInfo> MembersIn(JsonElement root, string name) =>
        root.TryGetProperty(name, out var list) ? MemberList(list) : [];

    private static MemberInfo Named(string name) => new(name, "", null, "", 1, Reachable: true, Self: false, 0);

    private static MemberInfo Member(JsonElement each) => new(
        each.Text("name") ?? "",
        each.Text("endpoint") ?? "",
        each.Text("httpEndpoint"),
        each.Text("zone") ?? "",
        each.TryGetProperty("weight", out var weight) && weight.TryGetDouble(out double number) ? number : 1,
        each.Flag("reachable", absent: true),
        each.Flag("self"),
        (int)each.Number("partitions"))
    {
        Datacenter = each.Text("datacenter"),
        Health = each.Find("health", JsonValueKind.Object) is { } health ? ReportReader.Health(health) : null,
    };

    /// <summary>A 64-bit hash may be text, decimal or hexadecimal, because many JSON readers lose digits of such numbers.</summary>
    private static ulong Hash(JsonElement root)
    {
        if (!root.TryGetProperty("hash", out var hash))
            return 0;
        if (hash.ValueKind == JsonValueKind.Number)
            return hash.GetUInt64();
        string text = hash.GetString() ?? "";
        if (text.StartsWith("0x", StringComparison.OrdinalIgnoreCase))
            return ulong.Parse(text.AsSpan(2), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        bool isHex = text.Length == 16 || !ulong.TryParse(text, CultureInfo.InvariantCulture, out _);
        return ulong.Parse(text, isHex ? NumberStyles.HexNumber : NumberStyles.None, CultureInfo.InvariantCulture);
    }
}
