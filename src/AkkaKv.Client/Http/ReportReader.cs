using System.Globalization;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Reads a node's report on hints, repair and health, as tolerant as <see cref="ClusterReader"/>.</summary>
internal static class ReportReader
{
    public static NodeReport Report(JsonElement root) => new(
        ClusterReader.MemberList(root.GetProperty("members")),
        [.. root.Items("hints").Select(Hints)],
        root.TryGetProperty("tombstones", out var dead) ? Tombstones(dead) : new ReapInfo(0, []),
        root.TryGetProperty("antiEntropy", out var comparing) ? Comparing(comparing) : new AntiEntropyInfo(0, TimeSpan.Zero, ""),
        RepairIn(root),
        root.Flag("isComplete"))
    {
        Counters = CountersIn(root),
    };

    public static RepairStatus Repair(JsonElement root) => EnumText.TryParse(root.Text("state"), out RepairState state)
        ? new RepairStatus(state, RepairIn(root), root.Flag("joined"))
        : throw new FormatException("an answer about a repair has its state");

    public static MemberHealth Health(JsonElement health) => new(
        EnumText.TryParse(health.Text("state"), out MemberState state) ? state : MemberState.Unknown,
        health.Find("phi", JsonValueKind.Number)?.GetDouble() ?? 0,
        Duration(health, "heartbeatAge"),
        Duration(health, "clockSkew"),
        health.Moment("since"),
        health.Number("hintsPending"),
        health.Number("hintBytes"),
        Duration(health, "sinceExchange"),
        health.Number("differingKeys"),
        (int)health.Number("partitionsNeverCompared"))
    {
        RoundTrip = Duration(health, "roundTrip"),
    };

    private static HintsInfo Hints(JsonElement hints) =>
        new(hints.Text("target") ?? "", hints.Number("keys"), hints.Number("bytes"), Duration(hints, "oldestAge") ?? TimeSpan.Zero);

    private static ReapInfo Tombstones(JsonElement dead) => new(
        dead.Number("dead"), [.. dead.Items("waiting").Select(each => new ReapReason(each.Text("reason") ?? "", each.Number("keys")))]);

    private static AntiEntropyInfo Comparing(JsonElement comparing) =>
        new(comparing.Number("treeBytes"), Duration(comparing, "pause") ?? TimeSpan.Zero, comparing.Text("waitingFor") ?? "")
        {
            Exchanges = Exchanges(comparing),
        };

    private static ExchangeInfo[] Exchanges(JsonElement owner) => owner.Items("exchanges")
        .Select(exchange => new ExchangeInfo(
            (int)exchange.Number("partition"),
            exchange.Text("peer") ?? "",
            exchange.Text("step") ?? "",
            Duration(exchange, "age") ?? TimeSpan.Zero,
            exchange.Number("differingKeys"),
            exchange.Number("keysMoved"),
            exchange.Text("waitingFor") ?? ""))
        .ToArray();

    private static RepairInfo? RepairIn(JsonElement root)
    {
        if (root.Find("repair", JsonValueKind.Object) is not { } repair)
            return null;
        return new RepairInfo(
            repair.Moment("startedAt") ?? throw new FormatException("a repair has the time of its start"),
            repair.Moment("finishedAt"),
            (int)repair.Number("partitionsDone"),
            (int)repair.Number("partitions"),
            repair.Number("differingKeys"),
            repair.Number("keysMoved"),
            repair.Number("bytesMoved"),
            repair.Number("damagedKeys"),
            repair.Text("waitingFor") ?? "")
        {
            Exchanges = Exchanges(repair),
        };
    }

    private static SortedDictionary<string, long> CountersIn(JsonElement root)
    {
        var counters = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (var counter in root.Properties("counters"))
            counters[counter.Name] = counter.Value.ValueKind == JsonValueKind.Number && counter.Value.TryGetInt64(out long n) ? n : 0;
        return counters;
    }

    /// <summary>Durations come as whole milliseconds with their unit: <c>"1500ms"</c>.</summary>
    private static TimeSpan? Duration(JsonElement element, string name)
    {
        string text = element.Text(name) ?? "";
        return text.EndsWith("ms", StringComparison.Ordinal)
            && long.TryParse(text.AsSpan(0, text.Length - 2), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long millis)
            && millis is > -1_000_000_000_000 and < 1_000_000_000_000
                ? TimeSpan.FromMilliseconds(millis)
                : null;
    }
}
