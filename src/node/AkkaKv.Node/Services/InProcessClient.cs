using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Metrics;

namespace AkkaKv.Node.Services;

/// <summary>A program's calls to its own node. As with a network client, they wait while the node starts or is busy.</summary>
/// <param name="node">The node for the next attempt.</param>
/// <param name="hasEnded">True when the node has stopped or failed, so that waiting cannot help.</param>
#pragma warning disable CA1001 // The semaphore has no wait handle, so there is nothing to dispose of.
internal sealed class InProcessClient(Func<IAkkaKvClient> node, Func<bool> hasEnded)
    : IAkkaKvClient, IIdService, IBucketAdmin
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

    // The protocols use the node directly, so no request counts twice.
    private readonly RequestMetrics? _requests;

    /// <summary>A client whose calls appear in the node's metrics.</summary>
    public InProcessClient(IAkkaKvNode node)
        : this(() => node, () => node is StartingNodeService { HasEnded: true }) => _requests = RequestGate.Of(node).Metrics;

    /// <summary>How long a call without its own timeout may wait. Its last attempt may end later.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(10);

    public KvLimits Limits => node().Limits;

    public TimeProvider Clock => node().Clock;

    public IIdService Ids => this;

    public IBucketAdmin Buckets => this;

    public ValueTask<KvResult<EntrySnapshot>> GetAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken) =>
        MeasureAsync("get", key?.Bucket, to => to.GetAsync(key!, options, cancellationToken), new(options?.Timeout), cancellationToken);

    public ValueTask<KvResult<WriteReceipt>> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellationToken) => MeasureAsync(
        put?.ContentType == ContentTypes.Update ? "update" : "put",
        key?.Bucket,
        to => to.PutAsync(key!, ByClusterTime(to, put!), options, cancellationToken),
        new(options?.Timeout),
        cancellationToken);

    public ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        EntryKey key, CausalContext? context, RequestOptions? options, CancellationToken cancellationToken) => MeasureAsync(
        "delete", key?.Bucket, to => to.DeleteAsync(key!, context, options, cancellationToken), new(options?.Timeout), cancellationToken);

    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);

        // A renewal must not lose its lock behind a burst of writes.
        bool isOfLocks = request.IsOfLocks;
        var shape = new CallShape(request.Timeout, SkipsQueue: isOfLocks, IsIdempotent: isOfLocks || request.Id is not null);
        string? operation = request.WaitTime > TimeSpan.Zero ? null : "execute";
        return MeasureAsync(
            operation, request.Bucket, to => to.ExecuteAsync(ByClusterTime(to, request), cancellationToken), shape, cancellationToken);
    }

    public ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken) =>
        MeasureAsync("list", query?.Bucket, to => to.ListKeysAsync(query!, cancellationToken), default, cancellationToken);

    public ValueTask<KvResult<KeyCount>> CountNextKeysAsync(KeyQuery query, CancellationToken cancellationToken) =>
        MeasureAsync("list", query?.Bucket, to => to.CountNextKeysAsync(query!, cancellationToken), default, cancellationToken);

    public ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken) =>
        RunAsync(to => to.PollEventsAsync(query, cancellationToken), new(SkipsQueue: true), cancellationToken);

    public ValueTask<KvResult<IdBatch>> NextAsync(IdScheme scheme, int count, CancellationToken cancellationToken) =>
        RunAsync(to => to.Ids.NextAsync(scheme, count, cancellationToken), default, cancellationToken);

    public ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken) =>
        RunAsync(to => to.Ids.DecodeAsync(id, cancellationToken), default, cancellationToken);

    public ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken) =>
        RunAsync(to => to.Ids.LeaseWorkerAsync(holder, nowMillis, cancellationToken), new(IsIdempotent: true), cancellationToken);

    public ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken) =>
        RunAsync(to => to.Ids.ReleaseWorkerAsync(holder, lastMillis, cancellationToken), new(IsIdempotent: true), cancellationToken);

    public ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken) =>
        RunAsync(to => to.Buckets.ListAsync(cancellationToken), default, cancellationToken);

    public ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken) =>
        RunAsync(to => to.Buckets.GetAsync(bucket, cancellationToken), default, cancellationToken);

    public ValueTask<KvResult<BucketReceipt>> ConfigureAsync(
        string bucket, BucketSettings? settings, CancellationToken cancellationToken) =>
        RunAsync(to => to.Buckets.ConfigureAsync(bucket, settings, cancellationToken), new(IsIdempotent: true), cancellationToken);

    public ValueTask<KvResult<BucketReceipt>> EmptyAsync(string bucket, RequestOptions? options, CancellationToken cancellationToken) =>
        RunAsync(to => to.Buckets.EmptyAsync(bucket, options, cancellationToken), default, cancellationToken);

    // The program has made its expiries by this machine's clock. The HTTP client sends lifetimes for the same reason.
    private static PutRequest ByClusterTime(IAkkaKvClient to, PutRequest put) =>
        put is { ExpiresAt: not null, HasStoredExpiry: false } && to is ILocalNode { ClockCorrection: { Ticks: not 0 } correction }
            ? put with { ExpiresAt = Shifted(put.ExpiresAt, correction) }
            : put;

    private static StrongRequest ByClusterTime(IAkkaKvClient to, StrongRequest request) =>
        to is ILocalNode { ClockCorrection: { Ticks: not 0 } correction } && !request.Steps.Contains(null)
            ? request with { Steps = [.. request.Steps.Select(step => Shifted(step, correction))] }
            : request;

    private static StrongStep Shifted(StrongStep step, TimeSpan by) =>
        step.HasStoredExpiry ? step : step with { ExpiresAt = Shifted(step.ExpiresAt, by) };

    private static DateTimeOffset? Shifted(DateTimeOffset? expiry, TimeSpan by) => expiry is { UtcTicks: var ticks }
        ? new DateTimeOffset(Math.Clamp(ticks + by.Ticks, 0, DateTimeOffset.MaxValue.UtcTicks), TimeSpan.Zero)
        : null;

    private ValueTask<KvResult<T>> MeasureAsync<T>(
        string? operation, string? bucket, Func<IAkkaKvClient, ValueTask<KvResult<T>>> call, CallShape shape, CancellationToken stop)
        where T : class => operation is not null && _requests is not null && (_requests.IsEnabled || OperationMetrics.OfProcess.IsEnabled)
        ? RecordAsync(operation, bucket, Stopwatch.GetTimestamp(), RunAsync(call, shape, stop))
        : RunAsync(call, shape, stop);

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
            _requests!.Record("in-process", operation, duration, failure);
            OperationMetrics.OfProcess.Record(operation, bucket, server: null, duration, failure);
        }
    }

    private async ValueTask<KvResult<T>> RunAsync<T>(
        Func<IAkkaKvClient, ValueTask<KvResult<T>>> call, CallShape shape, CancellationToken cancellation)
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
                result = await call(node()).ConfigureAwait(false);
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
            if (!error.Retryable || (unknown is not null && !shape.IsIdempotent) || hasEnded() || MillisLeft(began, limit) <= pauseMillis)
                return unknown ?? error;
            await Task.Delay((int)(pauseMillis * (1 + Random.Shared.NextDouble()) / 2), cancellation).ConfigureAwait(false);
        }
    }

    private static int MillisLeft(long began, TimeSpan limit) =>
        (int)Math.Clamp(limit.TotalMilliseconds - Stopwatch.GetElapsedTime(began).TotalMilliseconds, 0, int.MaxValue);

    private readonly record struct CallShape(TimeSpan? Timeout = null, bool SkipsQueue = false, bool IsIdempotent = false);
}
