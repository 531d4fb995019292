using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.Client.Options;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Sends the calls of one operation: each alone while there are few, and in batches while there are many.</summary>
/// <remarks>
/// A batch has one attempt. A call that it has not attempted continues alone within its deadline, so retries and refusals are those of a
/// single call, and one key cannot fail another. See docs/adr/0097-parts-snapshots-and-combined-calls.md.
/// </remarks>
internal sealed class CallCombiner<TCall, TResult>(
    RequestSender sender, AkkaKvClientOptions options, TimeProvider time, KeyOperation<TCall, TResult> operation)
    where TResult : class
{
    // With fewer concurrent calls a batch would save less than its wait costs.
    private const int AloneMax = 4;

    // The response to a full batch of reads must fit.
    private const long ResponseBytesMin = 8 << 20;

    private readonly bool _isEnabled = options is
        { CombineCalls: true, ResponseBytesMax: >= ResponseBytesMin, AttemptsMax: > 1, ConnectionsPerEndpointMax: > AloneMax };
    private readonly BatchQueue<TResult> _queue = new(options, time, mayRepeatKeys: operation.Name == "get");
    private Func<List<QueuedCall<TResult>>, Task>? _sendBatch;
    private volatile Deadline? _pause;
    private int _running;

    public async ValueTask<KvResult<TResult>> SendAsync(EntryKey key, TCall call, RequestOptions? asked, CancellationToken cancellation)
    {
        (asked, Deadline deadline) = (asked ?? RequestOptions.Default, sender.NewDeadline());
        bool isCrowded = Interlocked.Increment(ref _running) > AloneMax || _queue.IsBusy;
        CallSpan? span = null;
        try
        {
            // A request has one trace header, so a sampled call goes alone.
            if (isCrowded && MayCombine() && operation.EntryOf(call, asked) is { } entry && _queue.Takes(entry)
                && (span = CallTelemetry.StartSpan(operation.Name)) is { IsSampled: false })
            {
                cancellation.ThrowIfCancellationRequested();
                var queued = new QueuedCall<TResult>(key, entry, asked, deadline) { Span = Activity.Current };
                using CancellationTokenRegistration registration = queued.CancelWith(cancellation);
                _queue.Add(queued, _sendBatch ??= SendToOwnersAsync);
                if (await queued.Task.ConfigureAwait(false) is { } result
                    && (result.Error is not { } error || await IsFinalAsync(error, deadline, cancellation).ConfigureAwait(false)))
                    return Recorded(queued, result);
            }

            CallShape shape = operation.ShapeOf(call, asked);
            return AnswerReader.Read(await sender.SendAsync(shape, deadline, span, cancellation).ConfigureAwait(false), operation.Read);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
            span?.Activity?.Dispose();
        }
    }

    private bool MayCombine() => _isEnabled && _pause is not { HasPassed: false } && Activity.Current is not { Recorded: true };

    private async ValueTask<bool> IsFinalAsync(KvError error, Deadline deadline, CancellationToken cancellation)
    {
        if (error.Code == KvErrorCode.PreconditionFailed)
            return true;

        // Batches are of no use while they fail, and a key that waits for its timeout would delay the others.
        _pause = new Deadline(options.EndpointRest, time);
        if (error.Outcome == KvOutcome.Indeterminate || deadline.Left < options.LeastForAttempt)
            return true;
        if (error.Retryable)
            sender.CountRetry();
        return error.Code == KvErrorCode.Busy && !await sender.PauseAsync(1, null, deadline, cancellation).ConfigureAwait(false);
    }

    private KvResult<TResult> Recorded(QueuedCall<TResult> call, KvResult<TResult> result)
    {
        if (OperationMetrics.OfProcess is { IsEnabled: true } metrics)
            metrics.Record(operation.Name, call.Key.Bucket, call.Server, call.Deadline.Elapsed, RequestFailure.Of(result.Error));
        return result;
    }

    private async Task SendToOwnersAsync(List<QueuedCall<TResult>> calls)
    {
        var groups = sender.Endpoints.GroupByOwner(calls, static call => KeyRouting.HashOf(call.Key), operation.RunsAtFirstOwner);
        await Task.WhenAll(groups.ConvertAll(group => SendBatchAsync(group.Endpoint, group.Calls))).ConfigureAwait(false);
    }

    private async Task SendBatchAsync(NodeEndpoint endpoint, List<QueuedCall<TResult>> calls)
    {
        if (calls is [var alone])
        {
            _queue.Release(alone);
            return;
        }

        CallShape shape = operation.BatchShapeOf(operation.Name, calls[0].Options) with
        {
            Body = BatchEntries.BodyOf(calls.ConvertAll(static call => call.Entry)),
            Endpoint = endpoint,
        };

        // Without the header of an unsampled trace, the node would begin a trace of its own.
        Activity.Current = calls.Find(static call => call.Span is { IsStopped: false })?.Span;
        Attempt attempt = await sender.AttemptAsync(shape, calls[0].Deadline).ConfigureAwait(false);
        KvResult<KvResult<TResult>[]> response = AnswerReader.Read(
            attempt, received => KvReader.Results(received, calls.Count, shape.IsRead, operation.ReadEntry), shape.IsRead);
        for (int at = 0; at < calls.Count; at++)
        {
            calls[at].Server = attempt.Received?.Endpoint;
            calls[at].TrySetResult(response.Error ?? response.Value[at]);
        }
    }
}
