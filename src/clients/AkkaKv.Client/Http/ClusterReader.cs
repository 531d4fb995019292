using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Reads those responses about the cluster that differ from the types of their results.</summary>
internal static class ClusterReader
{
    // Every property but the cursor is required: any other JSON must not look like the end of a scan.
    public static KeyPage Keys(JsonElement root) => new(
        [.. root.GetProperty("keys").EnumerateArray()
            .Select(key => new EntryKey(key.GetProperty("bucket").ToString(), key.GetProperty("keyBase64").GetBytesFromBase64()))],
        root.TryGetProperty("nextCursor", out var next) ? ulong.Parse(next.ToString(), NumberStyles.AllowHexSpecifier, null) : null,
        root.GetProperty("isComplete").GetBoolean(),
        [.. root.GetProperty("missingOwners").EnumerateArray().Select(owner => owner.ToString())]);

    public static string Version(JsonElement root) => root.Text("version") ?? throw new FormatException("a welcome page has a version");

    /// <summary>Uses the caller's key, because the key in the response is only for display.</summary>
    public static PlacementInfo Placement(Received received, EntryKey key)
    {
        PlacementBody body = received.Filled(ResponseJson.Default.PlacementBody);
        return new PlacementInfo(key, Convert.ToUInt64(body.Hash, fromBase: 16), body.Partition, body.Owners, body.Fallbacks);
    }

    public static NodeHealth Health(Received received)
    {
        JsonNode body = received.Parse();
        body["node"] ??= received.Endpoint.Authority;
        body["ready"] ??= received.Status == HttpStatusCode.OK;
        NodeHealth health = body.Filled(ResponseJson.Default.NodeHealth);
        return health with { Store = Sorted(health.Store) };
    }

    public static NodeReport Report(Received received)
    {
        ReportBody body = received.Filled(ResponseJson.Default.ReportBody);
        AntiEntropyInfo comparing = body.AntiEntropy with { Exchanges = Comparable(body.AntiEntropy.Exchanges) };
        return new NodeReport(body.Members, body.Hints, body.Tombstones, comparing, Comparable(body.Repair), body.IsComplete)
        {
            Counters = Sorted(body.Counters),
        };
    }

    public static RepairStatus Repair(Received received)
    {
        RepairStatus status = received.Filled(ResponseJson.Default.RepairStatus);
        return status with { Repair = Comparable(status.Repair) };
    }

    private static RepairInfo? Comparable(RepairInfo? repair) =>
        repair is null ? null : repair with { Exchanges = Comparable(repair.Exchanges) };

    // Records compare lists by reference, so those without exchanges must share the empty list.
    private static IReadOnlyList<ExchangeInfo> Comparable(IReadOnlyList<ExchangeInfo> exchanges) => exchanges.Count == 0 ? [] : exchanges;

    private static SortedDictionary<string, T> Sorted<T>(IReadOnlyDictionary<string, T> figures) =>
        new(figures.ToDictionary(StringComparer.Ordinal), StringComparer.Ordinal);
}
