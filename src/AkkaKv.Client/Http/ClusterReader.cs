using System.Globalization;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Reads responses about the cluster. Missing properties get an empty value, and unknown ones are ignored.</summary>
internal static class ClusterReader
{
    public static IReadOnlyList<MemberInfo> Members(Received received)
    {
        using var document = JsonDocument.Parse(received.Body);
        return MemberList(
            document.RootElement.ValueKind == JsonValueKind.Array ? document.RootElement : document.RootElement.GetProperty("members"));
    }

    // Every property but the cursor is required: any other JSON must not look like the end of a scan.
    public static KeyPage Keys(Received received)
    {
        using var document = JsonDocument.Parse(received.Body);
        var root = document.RootElement;
        return new KeyPage(
            [.. root.GetProperty("keys").EnumerateArray()
                .Select(key => new EntryKey(key.GetProperty("bucket").ToString(), key.GetProperty("keyBase64").GetBytesFromBase64()))],
            root.TryGetProperty("nextCursor", out var next) ? ulong.Parse(next.ToString(), NumberStyles.AllowHexSpecifier, null) : null,
            root.GetProperty("isComplete").GetBoolean(),
            [.. root.GetProperty("missingOwners").EnumerateArray().Select(owner => owner.ToString())]);
    }

    public static RingInfo Ring(Received received)
    {
        using var document = JsonDocument.Parse(received.Body);
        var root = document.RootElement;
        var owners = new List<IReadOnlyList<string>>();
        if (root.TryGetProperty("owners", out var lists) && lists.ValueKind == JsonValueKind.Array)
        {
            foreach (var list in lists.EnumerateArray())
                owners.Add([.. list.EnumerateArray().Select(owner => owner.GetString() ?? "")]);
        }
        var members = root.TryGetProperty("members", out var found) ? MemberList(found) : [];
        return new RingInfo(Long(root, "epoch"), (int)Long(root, "partitions"), (int)Long(root, "n"), owners, members);
    }

    /// <summary>Uses the caller's key, because the key in the response is only for display.</summary>
    public static PlacementInfo Placement(Received received, EntryKey key)
    {
        using var document = JsonDocument.Parse(received.Body);
        var root = document.RootElement;
        return new PlacementInfo(
            key,
            Hash(root),
            (int)Long(root, "partition"),
            root.TryGetProperty("owners", out var owners) ? MemberList(owners) : [],
            root.TryGetProperty("fallbacks", out var fallbacks) ? MemberList(fallbacks) : []);
    }

    public static string Version(Received received)
    {
        using var document = JsonDocument.Parse(received.Body);
        return Text(document.RootElement, "version") ?? throw new FormatException("a welcome page has a version");
    }

    public static NodeHealth Health(Received received)
    {
        using var document = JsonDocument.Parse(received.Body);
        var root = document.RootElement;
        var store = new SortedDictionary<string, string>(StringComparer.Ordinal);
        if (root.TryGetProperty("store", out var facts) && facts.ValueKind == JsonValueKind.Object)
        {
            foreach (var fact in facts.EnumerateObject())
                store[fact.Name] = fact.Value.ToString();
        }
        bool ready = root.TryGetProperty("ready", out var flag) ? flag.ValueKind == JsonValueKind.True : (int)received.Status == 200;
        return new NodeHealth(Text(root, "node") ?? received.Endpoint.Authority, ready, Sentences(root, "reasons"), store)
        {
            Warnings = Sentences(root, "warnings"),
        };
    }

    private static IReadOnlyList<string> Sentences(JsonElement root, string name) =>
        root.TryGetProperty(name, out var listed) && listed.ValueKind == JsonValueKind.Array
            ? [.. listed.EnumerateArray().Select(sentence => sentence.ToString())]
            : [];

    public static IReadOnlyList<MemberInfo> MemberList(JsonElement list)
    {
        var members = new List<MemberInfo>();
        foreach (var each in list.EnumerateArray())
            members.Add(each.ValueKind == JsonValueKind.String ? Named(each.GetString()!) : Member(each));
        return members;
    }

    private static MemberInfo Named(string name) => new(name, "", null, "", 1, Reachable: true, Self: false, 0);

    private static MemberInfo Member(JsonElement each) => new(
        Text(each, "name") ?? "",
        Text(each, "endpoint") ?? "",
        Text(each, "httpEndpoint"),
        Text(each, "zone") ?? "",
        each.TryGetProperty("weight", out var weight) && weight.TryGetDouble(out double number) ? number : 1,
        Flag(each, "reachable", absent: true),
        Flag(each, "self", absent: false),
        (int)Long(each, "partitions"))
    {
        Datacenter = Text(each, "datacenter"),
        Health = each.TryGetProperty("health", out var health) && health.ValueKind == JsonValueKind.Object
            ? ReportReader.Health(health)
            : null,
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

    private static string? Text(JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    private static bool Flag(JsonElement element, string name, bool absent) =>
        element.TryGetProperty(name, out var value) ? value.ValueKind == JsonValueKind.True : absent;

    private static long Long(JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out long number)
            ? number
            : 0;
}
