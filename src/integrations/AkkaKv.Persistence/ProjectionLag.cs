using System.Diagnostics;
using System.Diagnostics.Metrics;
using AkkaKv.Api.Telemetry;

namespace AkkaKv.Persistence;

/// <summary>The gauge of a projection's lag. Each collection reports the last measurement, and starts the next.</summary>
/// <remarks>While measurements fail or hang, the lag grows with the time, so that an alert also fires during an outage.</remarks>
internal sealed class ProjectionLag : IDisposable
{
    public const string Name = "akkakv.projection.lag";

    private readonly Lock _gate = new();
    private readonly Meter _meter = new(TelemetryNames.ClientSource);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Func<CancellationToken, Task<TimeSpan>> _measure;
    private Task<TimeSpan>? _measuring;
    private long _measuringSince;
    private (TimeSpan Lag, long At) _last = (TimeSpan.Zero, Stopwatch.GetTimestamp());

    public ProjectionLag(string projection, Func<CancellationToken, Task<TimeSpan>> measure)
    {
        _measure = measure;
        KeyValuePair<string, object?> label = new("akkakv.projection", projection);
        _meter.CreateObservableGauge<double>(
            Name, () => Observe() is { } lag ? [new(lag.TotalSeconds, label)] : [], "s", "Age of the oldest event that it lacks.");
    }

    public void Dispose()
    {
        _meter.Dispose();
        _stopping.Cancel();
    }

    // Null at the first collection.
    private TimeSpan? Observe()
    {
        lock (_gate)
        {
            Task<TimeSpan>? before = _measuring;
            if (before is { IsCompletedSuccessfully: true })
                _last = (before.Result, _measuringSince);
            if (before is not { IsCompleted: false })
                (_measuringSince, _measuring) = (Stopwatch.GetTimestamp(), Task.Run(() => _measure(_stopping.Token), _stopping.Token));
            return before is null ? null : before.IsCompletedSuccessfully ? _last.Lag : _last.Lag + Stopwatch.GetElapsedTime(_last.At);
        }
    }
}
