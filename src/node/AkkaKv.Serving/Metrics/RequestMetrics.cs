using System.Diagnostics;
using System.Diagnostics.Metrics;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;

namespace AkkaKv.Serving.Metrics;

/// <summary>
/// The histogram of a node's requests. Each protocol records its own, including those that it refuses:
/// <c>RequestTimer timer = RequestGate.Of(node).Metrics.Start("grpc", "get")</c>, then <c>timer.Stop(RequestFailure.Of(error))</c>.
/// </summary>
/// <remarks>
/// Operations come from a closed list: get, put, update, delete, batch-get, batch-put, batch-delete, execute, list, count, ids, or the
/// name of a known command. Watches are not recorded, because their clients choose their duration.
/// </remarks>
internal sealed class RequestMetrics
{
    private volatile Histogram<double>? _durations;

    /// <summary>Counts for the dashboard; null while none is open.</summary>
    public RequestTally? Tally { get; set; }

    /// <summary>Counts for the charts of a dashboard that is opened later.</summary>
    public RequestTally? History { get; set; }

    /// <summary>False while neither a dashboard nor a listener of the histogram needs the durations.</summary>
    public bool IsEnabled => History is not null || Tally is not null || _durations is { Enabled: true };

    /// <summary>Adds the histogram to the node's meter.</summary>
    public void AddTo(Meter meter) =>
        _durations = DurationHistogram.Create(meter, "akkakv.request.duration", "Time from the arrival of a request to its response.");

    /// <summary>Reads the clock only if there is a listener.</summary>
    public RequestTimer Start(string protocol, string operation) =>
        IsEnabled ? new RequestTimer(this, protocol, operation, Stopwatch.GetTimestamp()) : default;

    /// <summary>Allocates nothing. The current span, if it is sampled, becomes the exemplar.</summary>
    public void Record(string protocol, string operation, TimeSpan duration, RequestFailure? failure)
    {
        History?.Add(protocol, operation, duration, failure is not null);
        Tally?.Add(protocol, operation, duration, failure is not null);
        if (_durations is not { Enabled: true } durations)
            return;
        KeyValuePair<string, object?> protocolTag = new(TelemetryNames.Protocol, protocol);
        KeyValuePair<string, object?> operationTag = new(TelemetryNames.Operation, operation);
        KeyValuePair<string, object?> outcomeTag = new(TelemetryNames.Outcome, failure is null ? "ok" : EnumText.Of(failure.Outcome));
        if (failure is null)
        {
            durations.Record(duration.TotalSeconds, outcomeTag, protocolTag, operationTag);
            return;
        }

        ReadOnlySpan<KeyValuePair<string, object?>> tags =
            [outcomeTag, protocolTag, operationTag, new(TelemetryNames.ErrorType, failure.Type)];
        durations.Record(duration.TotalSeconds, tags);
    }
}

/// <summary>One request that is being measured. The default value records nothing.</summary>
internal readonly struct RequestTimer(RequestMetrics? metrics, string protocol, string operation, long startedAt)
{
    /// <param name="failure">Null for a success. A key without a value is a success.</param>
    public void Stop(RequestFailure? failure) => metrics?.Record(protocol, operation, Stopwatch.GetElapsedTime(startedAt), failure);
}
