using System.Diagnostics.Metrics;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Api.Telemetry;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Metrics;

/// <summary>
/// The meter <c>AkkaKv</c>: every figure of a node's report and of its store. The first instrument that a collection reads
/// asks the node, unless <see cref="RefreshAsync"/> has just done so. If the node did not report a figure in time, it has no
/// value rather than an old one.
/// </summary>
internal sealed class NodeMetrics : IDisposable
{
    private const string InstrumentPrefix = "akkakv.";

    // A collection reads all instruments within this time.
    private static readonly TimeSpan FreshTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromMilliseconds(500);

    private readonly INodeDiagnostics _diagnostics;
    private readonly TimeProvider _clock;
    private volatile Seen? _seen;

    /// <param name="api">The reports and the requests of the node.</param>
    /// <param name="node">The node's name: a tag of the meter, because a program may have several nodes.</param>
    /// <param name="clock">Tells how old the last report is.</param>
    public NodeMetrics(IAkkaKvNode api, string node, TimeProvider clock)
    {
        (_diagnostics, _clock) = (api, clock);
        Meter = new Meter(new MeterOptions(TelemetryNames.NodeSource) { Tags = [new(TelemetryNames.Node, node)] });
        RequestGate.Of(api).Metrics.AddTo(Meter);
        AddCounters();
        AddMembers();
        AddBacklogs();
        AddDatacenters();
        AddNode();
    }

    public Meter Meter { get; }

    private NodeReport Report => Present().Report;

    private NodeHealth? Health => Present().Health;

    /// <summary>Requests the figures from the node now, so that the next collection does not.</summary>
    public async Task RefreshAsync(CancellationToken cancellation) => _seen = await SeeAsync(cancellation);

    public void Dispose() => Meter.Dispose();

    private async Task<Seen> SeeAsync(CancellationToken cancellation) => new(
        (await _diagnostics.ReportAsync(cancellation)).ValueOrDefault ?? NodeReport.Nothing,
        (await _diagnostics.HealthAsync(cancellation)).ValueOrDefault,
        _clock.GetTimestamp());

    // Exporters read instruments without await, so this blocks their thread: for less than a millisecond on a
    // node that serves, and never for longer than the timeout.
    private Seen Present()
    {
        if (_seen is { } seen && _clock.GetElapsedTime(seen.At) < FreshTime)
            return seen;
        Task.Run(RefreshInTimeAsync).Wait();
        return _seen!;
    }

    private async Task RefreshInTimeAsync()
    {
        using var deadline = new CancellationTokenSource(ReportTimeout, _clock);
        try
        {
            await RefreshAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            _seen = new Seen(NodeReport.Nothing, null, _clock.GetTimestamp());
        }
    }

    private void AddCounters()
    {
        foreach (var counter in MetricCatalog.Counters.Concat(MetricCatalog.HostCounters))
            Meter.CreateObservableCounter(NameOf(counter.Name), () => CounterValue(counter.Source), unit: null, counter.Meaning);
        foreach (var counter in StoreMetrics.Counters)
            Meter.CreateObservableCounter(NameOf(counter.Name), () => StoreValue(counter.Source), unit: null, counter.Meaning);
        foreach (var fact in StoreMetrics.Facts)
            Meter.CreateObservableGauge(NameOf(fact.Name), () => StoreValue(fact.Source), unit: null, fact.Meaning);
    }

    private void AddMembers()
    {
        Gauge(
            "phi",
            () => OfMembers(member => member.Health?.Phi),
            "The suspicion level of a member. At the threshold the member counts as unreachable.");
        Gauge("member_reachable", () => OfMembers(member => member.Reachable ? 1 : 0), "1 if this node can reach the member, else 0.");
        Gauge(
            "clock_skew_seconds",
            () => OfMembers(member => member.Health?.ClockSkew?.TotalSeconds),
            "How far a member's wall clock is ahead of this node's clock, estimated.");
        Gauge(
            "heartbeat_age_seconds",
            () => OfMembers(member => member.Health?.HeartbeatAge?.TotalSeconds),
            "Time since the last new heartbeat of a member.");
        Gauge(
            "exchange_age_seconds",
            () => OfMembers(member => member.Health?.SinceExchange?.TotalSeconds),
            "Time since the last completed comparison with a member.");
        Gauge(
            "differing_keys",
            () => OfMembers(member => member.Health?.DifferingKeys),
            "Keys that differed in the last comparison of the common partitions.");
        Gauge(
            "partitions_never_compared",
            () => OfMembers(member => member.Health?.PartitionsNeverCompared),
            "Common partitions that were not compared since this node started.");
    }

    private void AddBacklogs()
    {
        Gauge("hints_pending", () => OfTargets(hints => hints.Keys), "Keys with hints on this node for another member.");
        Gauge("hint_bytes", () => OfTargets(hints => hints.Bytes), "Bytes of the hints for another member.");
        Gauge("hint_oldest_age_seconds", () => OfTargets(hints => hints.OldestAge.TotalSeconds), "Age of the oldest of these hints.");
        Gauge("tombstones_waiting", OfReasons, "Tombstones that cannot be removed yet, by reason.");
        Gauge("repair_running", () => [new(Report.Repair is { FinishedAt: null } ? 1 : 0)], "1 while an operator's repair is running.");
        Gauge("tree_bytes", () => [new(Report.AntiEntropy.TreeBytes)], "Memory of the Merkle trees.");
        Gauge(
            "exchange_pause_seconds",
            () => [new(Report.AntiEntropy.Pause.TotalSeconds)],
            "The pause between two steps of a comparison; it grows while clients are served slower than usual.");
    }

    private void AddDatacenters()
    {
        Gauge("datacenter_members_reachable", () => Of(static one => one.Reachable), "The members of a datacenter that this node reaches.");
        Gauge("datacenter_round_trip_seconds", () => Of(static one => one.RoundTrip?.TotalSeconds), "The median round trip to them.");
        Gauge("datacenter_behind_seconds", () => Of(static one => one.Behind.TotalSeconds), "Age of this node's oldest hint for them.");

        IEnumerable<Measurement<double>> Of(Func<DatacenterState, double?> figure) =>
            DatacenterState.Of(Report.Members, Report.Hints).Where(one => figure(one) is not null)
                .Select(one => new Measurement<double>(figure(one)!.Value, new KeyValuePair<string, object?>("datacenter", one.Name)));
    }

    private void AddNode()
    {
        Gauge("ready", () => Health is { } health ? [new(health.Ready ? 1 : 0)] : [], "1 if clients should use this node, else 0.");
        Gauge(
            "report_complete",
            () => [new(Report.IsComplete ? 1 : 0)],
            "1 when all parts of the node answered in time; else some of these figures are missing.");
    }

    private void Gauge(string name, Func<IEnumerable<Measurement<double>>> observe, string meaning) =>
        Meter.CreateObservableGauge(NameOf(name), observe, unit: null, meaning);

    private IEnumerable<Measurement<long>> CounterValue(string name) =>
        Report.Counters.TryGetValue(name, out long count) ? [new Measurement<long>(count)] : [];

    private IEnumerable<Measurement<long>> StoreValue(string name) =>
        Health is { } health && health.Store.TryGetValue(name, out var text)
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
                ? [new Measurement<long>(number)]
                : [];

    private IEnumerable<Measurement<double>> OfMembers(Func<MemberInfo, double?> figure)
    {
        foreach (var member in Report.Members)
        {
            if (figure(member) is { } value)
                yield return new Measurement<double>(value, new KeyValuePair<string, object?>("member", member.Name));
        }
    }

    private IEnumerable<Measurement<double>> OfTargets(Func<HintsInfo, double> figure) =>
        Report.Hints.Select(hints => new Measurement<double>(figure(hints), new KeyValuePair<string, object?>("target", hints.Target)));

    private IEnumerable<Measurement<double>> OfReasons() =>
        Report.Reaping.Waiting.Select(each => new Measurement<double>(each.Keys, new KeyValuePair<string, object?>("reason", each.Reason)));

    private static string NameOf(string name) => InstrumentPrefix + name;

    private sealed record Seen(NodeReport Report, NodeHealth? Health, long At);
}
