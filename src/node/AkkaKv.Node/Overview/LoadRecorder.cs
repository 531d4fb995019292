using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Serving.Metrics;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Overview;

/// <summary>Keeps the last minutes of one member's figures in memory, so that the dashboard's charts open with them.</summary>
internal sealed class LoadRecorder(RequestMetrics requests, TimeProvider clock)
{
    public const int SamplesMax = 60;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    // The busiest ones of a sample.
    private const int OperationsMax = 16;

    private volatile MemberPast[] _samples = [];
    private readonly RequestMetrics _requests = requests;
    private RequestTally _counted = requests.History = new RequestTally();
    private long _tickedAt = clock.GetTimestamp();
    private long _gossipSent;

    /// <summary>The newest comes first. Each has its age, so that the members' clocks do not matter.</summary>
    public IReadOnlyList<MemberPast> Read() => [.. _samples.Select(one => one with { Age = one.Age + clock.GetElapsedTime(_tickedAt) })];

    /// <summary>Merges the samples of the members. Their intervals are not aligned, so the times are off by up to one of them.</summary>
    /// <remarks>A percentile is the mean of the members' own, weighted by their requests.</remarks>
    public static LoadHistory Merge(IReadOnlyDictionary<string, IReadOnlyList<MemberPast>> members, string self, DateTimeOffset now) => new(
    [
        .. members.SelectMany(static member => member.Value.Select(past => (Node: member.Key, Past: past)))
            .GroupBy(static one => (int)(one.Past.Age / Interval)).OrderByDescending(static slot => slot.Key)
            .Select(slot => SampleOf(
                slot.DistinctBy(static one => one.Node).ToDictionary(StringComparer.Ordinal), self, now - (Interval * (slot.Key + 0.5)))),
    ]);

    /// <summary>Records until the node stops.</summary>
    public async Task RunAsync(INodeDiagnostics node, Task stopped)
    {
        using var ticks = new PeriodicTimer(Interval, clock);
        while (await Task.WhenAny(stopped, ticks.WaitForNextTickAsync().AsTask()) != stopped)
        {
            NodeReport? report = (await node.ReportAsync()).ValueOrDefault;

            // The report arrives on an event loop.
            await Task.Yield();
            Record(report?.Counters["gossip_sent"] ?? _gossipSent, report?.Members ?? []);
        }
    }

    public void Record(long gossipSent, IReadOnlyList<MemberInfo> members)
    {
        (RequestTally counted, TimeSpan time) = (_counted, clock.GetElapsedTime(_tickedAt));
        if (time < Interval / 2)
            return;
        _requests.History = _counted = new RequestTally();
        OperationLoad[] loads = [.. counted.RatesIn(time).Select(static one => RequestTally.Sum(one.Protocol, one.Operation, [one]))];
        var sample = new MemberPast(
            TimeSpan.Zero,
            loads.Sum(static one => one.PerSecond),
            loads.Sum(static one => one.ErrorsPerSecond),
            Math.Round((gossipSent - _gossipSent) / time.TotalSeconds, 1),
            [.. loads.OrderByDescending(static one => one.PerSecond).Take(OperationsMax)],
            members.Where(static one => one.Health is not null)
                .ToDictionary(static one => one.Name, static one => Math.Round(one.Health!.Phi, 2), StringComparer.Ordinal));
        _samples = [sample, .. _samples.Take(SamplesMax - 1).Select(one => one with { Age = one.Age + time })];
        (_tickedAt, _gossipSent) = (clock.GetTimestamp(), gossipSent);
    }

    private static LoadSample SampleOf(Dictionary<string, MemberPast> members, string self, DateTimeOffset at) => new(
        at,
        members.Values.Sum(static one => one.Requests),
        members.Values.Sum(static one => one.Errors),
        [.. members.Values.SelectMany(static one => one.Operations).GroupBy(static one => (one.Protocol, one.Operation)).Select(Sum)],
        members.ToDictionary(static one => one.Key, static one => one.Value.Gossip, StringComparer.Ordinal),
        members.GetValueOrDefault(self)?.Phi);

    private static OperationLoad Sum(IGrouping<(string Protocol, string Operation), OperationLoad> same)
    {
        double total = same.Sum(static one => one.PerSecond);
        return new(
            same.Key.Protocol,
            same.Key.Operation,
            total,
            same.Sum(static one => one.ErrorsPerSecond),
            Mean(static one => one.P50Millis),
            Mean(static one => one.P95Millis),
            Mean(static one => one.P99Millis));

        double Mean(Func<OperationLoad, double> millis) => total == 0 ? 0 : same.Sum(one => millis(one) * one.PerSecond) / total;
    }
}
