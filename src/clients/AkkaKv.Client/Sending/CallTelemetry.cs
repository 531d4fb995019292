using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;

namespace AkkaKv.Client.Sending;

/// <summary>The sampler's decision on a call. Asking it twice would raise the share of sampled calls.</summary>
internal readonly record struct CallSpan(Activity? Activity)
{
    public bool IsSampled => Activity is { IsAllDataRequested: true } or { Recorded: true };
}

/// <summary>The span and the duration of a call with all its attempts. They contain neither keys nor the texts of errors.</summary>
internal static class CallTelemetry
{
    private static readonly ActivitySource Source = new(TelemetryNames.ClientSource);

    /// <summary>True when a listener wants spans or durations.</summary>
    public static bool IsWanted => Source.HasListeners() || OperationMetrics.OfProcess.IsEnabled;

    public static CallSpan StartSpan(string operation) => new(Source.StartActivity(operation, ActivityKind.Client));

    public static async Task<Attempt> ObserveAsync(
        Func<CallShape, Deadline, CancellationToken, Task<Attempt>> send,
        CallShape shape,
        Deadline deadline,
        CallSpan? started,
        CancellationToken token)
    {
        if (OperationOf(shape) is not ({ } operation, var bucket))
            return await send(shape, deadline, token).ConfigureAwait(false);
        using Activity? span = (started ?? StartSpan(operation)).Activity;
        long startedAt = Stopwatch.GetTimestamp();
        try
        {
            Attempt result = await send(shape, deadline, token).ConfigureAwait(false);
            End(result.Received?.Endpoint, RequestFailure.Of(result.Error));
            return result;
        }
        catch (Exception cause)
        {
            End(server: null, RequestFailure.Of(cause));
            throw;
        }

        void End(Uri? server, RequestFailure? failure)
        {
            OperationMetrics.OfProcess.Record(operation, bucket, server, Stopwatch.GetElapsedTime(startedAt), failure);
            if (span is not { IsAllDataRequested: true })
                return;
            DatabaseSpan.Describe(span, operation, bucket is { Length: > 0 and <= EntryKey.BucketCharsMax } ? bucket : null);
            span.SetTag(TelemetryNames.ServerAddress, server?.IdnHost).SetTag(TelemetryNames.ServerPort, server?.Port);
            DatabaseSpan.Fail(span, failure);
        }
    }

    // Watches and operators' calls have no operation.
    private static (string? Operation, string? Bucket) OperationOf(CallShape shape)
    {
        ReadOnlySpan<char> target = shape.PathAndQuery;
        ReadOnlySpan<char> path = target.IndexOf('?') is >= 0 and int query ? target[..query] : target;
        Span<Range> segments = stackalloc Range[5];
        int count = path.Split(segments, '/');
        ReadOnlySpan<char> second = count > 2 ? path[segments[2]] : default;
        return path[segments[1]] switch
        {
            "kv" when count < segments.Length => (HttpOperation.OfKey(shape.Method.Method), Uri.UnescapeDataString(second.ToString())),
            "keys" => ("list", Uri.UnescapeDataString(second.ToString())),
            "batch" => ($"batch-{second}", null),
            "strong" => ("execute", shape.Bucket),
            "ids" when count == 3 => ("ids", null),
            _ => default,
        };
    }
}
