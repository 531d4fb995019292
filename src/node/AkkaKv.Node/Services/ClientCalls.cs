using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Metrics;

namespace AkkaKv.Node.Services;

/// <summary>Runs a program's calls to its own node. As with a network client, they wait while the node starts or is busy.</summary>
#pragma warning disable CA1001 // The semaphore has no wait handle, so there is nothing to dispose of.
internal sealed class ClientCalls(NodeLifecycle lifecycle)
#pragma warning restore CA1001
{
    /// <summary>Enough to fill the batches of the disk, and half of a node's default limit, which its other protocols share.</summary>
    private const int CallsMax = 512;

    private const double PauseMillisMax = 250;

    private static readonly KvError Crowded = new(
        KvErrorCode.Busy,
        $"The call's time ended while it waited behind {CallsMax} others of this program. Nothing was sent. Make fewer calls at a time.",
        Retryable: true);

    private readonly SemaphoreSlim _places = new(CallsMax);

    /// <summary>Null for calls that appear in no metrics. The protocols count their own requests, so none counts twice.</summary>
    public RequestMetrics? Requests { get; init; }

    /// <summary>How long a call without its own timeout may wait. Its last attempt may end later.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(10);

    public static Shape ShapeOf(StrongRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);

        // A renewal must not lose its lock behind a burst of writes.
        bool isOfLocks = request.IsOfLocks;
        string? operation = request.WaitTime > TimeSpan.Zero ? null : "execute";
        return new(operation, request.Bucket, request.Timeout, SkipsQueue: isOfLocks, IsIdempotent: isOfLocks || request.Id is not null);
    }

    public ValueTask<KvResult<T>> RunAsync<T>(Func<ValueTask<KvResult<T>>> attempt, Shape shape, CancellationToken stop)
        where T : class =>
        shape.Operation is not null && Requests is not null && (Requests.IsEnabled || OperationMetrics.OfProcess.IsEnabled)
        ? RecordAsync(shape.Operation, shape.Bucket, Stopwatch.GetTimestamp(), RepeatAsync(attempt, shape, stop))
        : RepeatAsync(attempt, shape, stop);

    // The program has made its expiries by this machine's clock. The HTTP client sends lifetimes for the same reason.
    public PutRequest ByClusterTime(PutRequest put) =>
        put is { ExpiresAt: not null, HasStoredExpiry: false }
        && lifecycle.Node is ILocalNode { ClockCorrection: { Ticks: not 0 } correction }
            ? put with { ExpiresAt = Shifted(put.ExpiresAt, correction) }
            : put;

    public StrongRequest ByClusterTime(StrongRequest request) =>
        lifecycle.Node is ILocalNode { ClockCorrection: { Ticks: not 0 } correction } && !request.Steps.Contains(null)
            ? request with { Steps = [.. request.Steps.Select(step => Shifted(step, correction))] }
            : request;

    private static StrongStep Shifted(StrongStep step, TimeSpan by) =>
        step.HasStoredExpiry ? step : step with { ExpiresAt = Shifted(step.ExpiresAt, by) };

    // The largest time means "never" by any clock.
    private static DateTimeOffset? Shifted(DateTimeOffset? expiry, TimeSpan by) => expiry is { } end && end != DateTimeOffset.MaxValue
        ? new DateTimeOffset(Math.Clamp(end.UtcTicks + by.Ticks, 0, DateTimeOffset.MaxValue.UtcTicks), TimeSpan.Zero)
        : expiry;

    private async ValueTask<KvResult<T>> RecordAsync<T>(string operation, string? bucket, long began, ValueTask<KvResult<T>> running)
        where T : class
    {
        RequestFailure? failure = null;
        try
        {
            KvResult<T> result = await running.ConfigureAwait(false);
            failure = RequestFailure.Of(result.Error);
            return result;
        }
        catch (Exception cause)
        {
            failure = RequestFailure.Of(cause);
            throw;
        }
        finally
        {
            TimeSpan duration = Stopwatch.GetElapsedTime(began);
            Requests!.Record("in-process", operation, duration, failure);
            OperationMetrics.OfProcess.Record(operation, bucket, server: null, duration, failure);
        }
    }

    private async ValueTask<KvResult<T>> RepeatAsync<T>(Func<ValueTask<KvResult<T>>> attempt, Shape shape, CancellationToken cancellation)
        where T : class
    {
        (long began, TimeSpan limit) = (Stopwatch.GetTimestamp(), shape.Timeout ?? Deadline);
        KvError? unknown = null;
        for (double pauseMillis = 2; ; pauseMillis = Math.Min(2 * pauseMillis, PauseMillisMax))
        {
            if (!shape.SkipsQueue && !await _places.WaitAsync(MillisLeft(began, limit), cancellation).ConfigureAwait(false))
                return unknown ?? Crowded;
            KvResult<T> result;
            try
            {
                result = await attempt().ConfigureAwait(false);
            }
            finally
            {
                if (!shape.SkipsQueue)
                    _places.Release();
            }

            if (result.Error is not { } error)
                return result;

            // A later refusal does not undo an attempt that may have taken effect. A repetition must arrive while its id is known.
            if (error.Outcome == KvOutcome.Indeterminate)
                (unknown, limit) = (error, TimeSpan.FromTicks(Math.Min(limit.Ticks, StrongRequest.IdLifetime.Ticks / 2)));
            if (!error.Retryable || (unknown is not null && !shape.IsIdempotent) || lifecycle.HasEnded
                || MillisLeft(began, limit) <= pauseMillis)
                return unknown ?? error;
            await Task.Delay((int)(pauseMillis * (1 + Random.Shared.NextDouble()) / 2), cancellation).ConfigureAwait(false);
        }
    }

    private static int MillisLeft(long began, TimeSpan limit) =>
        (int)Math.Clamp(limit.TotalMilliseconds - Stopwatch.GetElapsedTime(began).TotalMilliseconds, 0, int.MaxValue);

    /// <param name="Operation">The name in the metrics; null for a call that they leave out.</param>
    public readonly record struct Shape(
        string? Operation = null, string? Bucket = null, TimeSpan? Timeout = null, bool SkipsQueue = false, bool IsIdempotent = false);
}
