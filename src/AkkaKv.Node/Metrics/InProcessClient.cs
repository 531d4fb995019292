using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Metrics;

namespace AkkaKv.Node.Metrics;

/// <summary>Measures a program's calls to its own node. The protocols use the node directly, so no request counts twice.</summary>
/// <param name="through">Makes the calls; null for the node itself.</param>
internal sealed class InProcessClient(IAkkaKvNode node, IAkkaKvClient? through = null) : IAkkaKvClient
{
    private readonly IAkkaKvClient _calls = through ?? node;
    private readonly RequestMetrics _requests = RequestGate.Of(node).Metrics;

    public KvLimits Limits => _calls.Limits;

    public IIdService Ids => _calls.Ids;

    public IBucketAdmin Buckets => _calls.Buckets;

    public ValueTask<KvResult<EntrySnapshot>> GetAsync(EntryKey key, RequestOptions? options, CancellationToken cancellationToken) =>
        MeasureAsync(Start("get", key?.Bucket), _calls.GetAsync(key!, options, cancellationToken));

    public ValueTask<KvResult<WriteReceipt>> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellationToken) => MeasureAsync(
        Start(put?.ContentType == ContentTypes.Update ? "update" : "put", key?.Bucket),
        _calls.PutAsync(key!, ByClusterTime(put!), options, cancellationToken));

    public ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        EntryKey key, CausalContext? context, RequestOptions? options, CancellationToken cancellationToken) =>
        MeasureAsync(Start("delete", key?.Bucket), _calls.DeleteAsync(key!, context, options, cancellationToken));

    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken) =>
        MeasureAsync(
            request?.WaitTime > TimeSpan.Zero ? null : Start("execute", request?.Bucket),
            _calls.ExecuteAsync(ByClusterTime(request!), cancellationToken));

    public ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken) =>
        MeasureAsync(Start("list", query?.Bucket), _calls.ListKeysAsync(query!, cancellationToken));

    public ValueTask<KvResult<KeyCount>> CountNextKeysAsync(KeyQuery query, CancellationToken cancellationToken) =>
        MeasureAsync(Start("list", query?.Bucket), _calls.CountNextKeysAsync(query!, cancellationToken));

    public ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken) =>
        _calls.PollEventsAsync(query, cancellationToken);

    // The program has made its expiries by this machine's clock. The HTTP client sends lifetimes for the same reason.
    private PutRequest ByClusterTime(PutRequest put) =>
        put is { ExpiresAt: not null, HasStoredExpiry: false } && node is ILocalNode { ClockCorrection: { Ticks: not 0 } correction }
            ? put with { ExpiresAt = Shifted(put.ExpiresAt, correction) }
            : put;

    private StrongRequest ByClusterTime(StrongRequest request) =>
        node is ILocalNode { ClockCorrection: { Ticks: not 0 } correction } && request is { Steps: { } steps } && !steps.Contains(null)
            ? request with { Steps = [.. steps.Select(step => step with { ExpiresAt = Shifted(step.ExpiresAt, correction) })] }
            : request;

    private static DateTimeOffset? Shifted(DateTimeOffset? expiry, TimeSpan by) => expiry is { UtcTicks: var ticks }
        ? new DateTimeOffset(Math.Clamp(ticks + by.Ticks, 0, DateTimeOffset.MaxValue.UtcTicks), TimeSpan.Zero)
        : null;

    private Call? Start(string operation, string? bucket) =>
        _requests.IsEnabled || OperationMetrics.OfProcess.IsEnabled ? new Call(operation, bucket, Stopwatch.GetTimestamp()) : null;

    private ValueTask<KvResult<T>> MeasureAsync<T>(Call? call, ValueTask<KvResult<T>> running)
        where T : class => call is { } measured ? RecordAsync(measured, running) : running;

    private async ValueTask<KvResult<T>> RecordAsync<T>(Call call, ValueTask<KvResult<T>> running)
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
            TimeSpan duration = Stopwatch.GetElapsedTime(call.StartedAt);
            _requests.Record("in-process", call.Operation, duration, failure);
            OperationMetrics.OfProcess.Record(call.Operation, call.Bucket, server: null, duration, failure);
        }
    }

    private readonly record struct Call(string Operation, string? Bucket, long StartedAt);
}
