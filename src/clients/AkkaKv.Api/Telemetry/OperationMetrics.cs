using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace AkkaKv.Api.Telemetry;

/// <summary>The histogram of a program's calls, through the network or to a node in its own process.</summary>
internal sealed class OperationMetrics(Meter meter)
{
    public const string Name = "db.client.operation.duration";

    /// <summary>A program may have a bucket for each of its users, and each label value costs memory permanently.</summary>
    public const int BucketsMax = 64;

    private readonly Histogram<double> _durations = DurationHistogram.Create(meter, Name, "Duration of database client operations.");
    private readonly ConcurrentDictionary<string, bool> _buckets = new(StringComparer.Ordinal);
    private int _bucketCount;

    public static OperationMetrics OfProcess { get; } = new(new Meter(TelemetryNames.ClientSource));

    /// <summary>False while no listener collects the histogram.</summary>
    public bool IsEnabled => _durations.Enabled;

    /// <summary>The bucket is null for a call without one; the server is null unless a node has responded over the network.</summary>
    public void Record(string operation, string? bucket, Uri? server, TimeSpan duration, RequestFailure? failure)
    {
        if (!IsEnabled)
            return;
        var tags = new TagList { { TelemetryNames.System, TelemetryNames.Product }, { TelemetryNames.Operation, operation } };
        if (bucket is not null)
            tags.Add(TelemetryNames.Collection, HasLabel(bucket, isValid: failure is null) ? bucket : TelemetryNames.Other);
        if (failure is not null)
            tags.Add(TelemetryNames.ErrorType, failure.Type);
        if (server is not null)
        {
            tags.Add(TelemetryNames.ServerAddress, server.IdnHost);
            tags.Add(TelemetryNames.ServerPort, server.Port);
        }

        _durations.Record(duration.TotalSeconds, tags);
    }

    // Only a name that a node has accepted takes a place.
    private bool HasLabel(string bucket, bool isValid)
    {
        if (isValid && Volatile.Read(ref _bucketCount) < BucketsMax && !_buckets.ContainsKey(bucket))
        {
            lock (_buckets)
            {
                if (_bucketCount < BucketsMax && _buckets.TryAdd(bucket, true))
                    _bucketCount++;
            }
        }

        return _buckets.ContainsKey(bucket);
    }
}
