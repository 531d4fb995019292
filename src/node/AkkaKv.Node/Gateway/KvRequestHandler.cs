using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Metrics;

namespace AkkaKv.Node.Gateway;

/// <summary>Answers the requests of actor systems with a node's API, within the node's limits. Safe for several threads.</summary>
/// <param name="node">The node's API.</param>
/// <param name="cluster">The name of AkkaKv's cluster.</param>
/// <param name="self">This node's description of itself as a member.</param>
internal sealed class KvRequestHandler(IAkkaKvNode node, string cluster, ClusterMember self)
{
    /// <summary>The bytes of an object besides its values: the version vector, and the content types of up to 100 values.</summary>
    private const int MetadataBytesMax = 64 << 10;

    private const int BusyRequests = 4;

    private readonly RequestGate _gate = RequestGate.Of(node);
    private readonly LargeReads _largeReads = new(node, RequestGate.Of(node).Responses);
    private readonly BoundedResults _bounded = new(node);
    private readonly BucketAnswers _buckets = new(node);
    private readonly SenderQueues _queues = new(node, TimeProvider.System);

    /// <summary>The node has several requests in flight, by any protocol.</summary>
    public bool IsBusy => _gate.Requests >= BusyRequests;

    /// <summary>Sends the response to the request's sender, now or when the node has it.</summary>
    /// <returns>False when the message is not a request.</returns>
    public bool TryAnswer(object message, IActorRef sender, IActorRef replier) =>
        TryAnswer(message, response => sender.Tell(response, replier), message is IKvKeyRequest { Key: var key } ? new(sender, key) : null);

    /// <param name="turn">Null for a request that need not wait for earlier ones.</param>
    /// <returns>False when the message is not a request.</returns>
    public bool TryAnswer(object message, Action<IKvMessage> reply, SenderTurn? turn)
    {
        var to = new Caller(message, reply, turn);
        Task? answering = message switch
        {
            KvGet get => AnswerAsync(Start("get"), GetAsync(get, turn), to, KvGetResponse.Failed),
            KvPut put => AnswerAsync(
                Start(put.Put?.ContentType == ContentTypes.Update ? "update" : "put"), PutAsync(put, turn), to, KvWriteResponse.Failed),
            KvDelete delete => AnswerAsync(Start("delete"), DeleteAsync(delete, turn), to, KvWriteResponse.Failed),
            KvExecute execute => AnswerAsync(
                execute.Request?.WaitTime > TimeSpan.Zero ? default : Start("execute"),
                ExecuteAsync(execute, turn),
                to,
                static error => new(null, error)),
            KvListKeys list => AnswerAsync(Start("list"), ListAsync(list), to, static error => new(null, error)),
            KvCountKeys count => AnswerAsync(Start("count"), _buckets.CountAsync(count), to, static error => new(null, error)),
            KvBucketRequest bucket => AnswerAsync(timer: default, _buckets.AnswerAsync(bucket), to, KvBucketResponse.Failed),
            KvPollEvents poll => AnswerAsync(timer: default, _bounded.PollAsync(poll), to, static error => new(null, error)),
            KvNextIds ids => AnswerAsync(Start("ids"), NextIdsAsync(ids), to, KvIdsResponse.Failed),
            KvDecodeId decode => AnswerAsync(timer: default, DecodeAsync(decode), to, static error => new(null, error)),
            KvLeaseWorker lease => AnswerAsync(timer: default, LeaseAsync(lease), to, KvWorkerResponse.Failed),
            KvReleaseWorker release => AnswerAsync(timer: default, ReleaseAsync(release), to, KvWorkerResponse.Failed),
            KvConfigurationRequest => AnswerAsync(timer: default, ConfigurationAsync(), to, _ => new(cluster, default)),
            _ => null,
        };
        IKvMessage? immediate = message switch
        {
            KvMemberRequest => new KvMemberResponse(self),
            KvUnknown { IsRequest: true } unknown => unknown.ToFailure(),
            _ => null,
        };
        if (immediate is not null)
            to.Tell(immediate);
        return answering is not null || immediate is not null;
    }

    private RequestTimer Start(string operation) => _gate.Metrics.Start("akka", operation);

    private async Task AnswerAsync<T>(RequestTimer timer, ValueTask<T> answer, Caller to, Func<KvError, T> failed)
        where T : IKvMessage
    {
        T response;
        try
        {
            response = await answer;
        }
        catch (Exception cause)
        {
            // The API reports bad requests as results. An exception is a bug, and the sender receives it.
            response = failed(ErrorOf(cause));
        }

        KvError? error = (response as KvGetResponse)?.Error ?? (response as KvWriteResponse)?.Error ?? (response as KvIdsResponse)?.Error
            ?? (response as KvExecuteResponse)?.Error ?? (response as KvKeysResponse)?.Error ?? (response as KvCountResponse)?.Error;
        try
        {
            timer.Stop(RequestFailure.Of(error));
            to.Tell(response);
        }
        finally
        {
            _queues.End(to.Turn, error);
        }
    }

    // Akka does not report when a response has left, so its bytes count only while they are read.
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<KvGetResponse> GetAsync(KvGet get, SenderTurn? turn)
    {
        using Admission place = Admit(bytes: 0);
        long wanted = get.Options.ObjectBytesMax > 0 ? get.Options.ObjectBytesMax : long.MaxValue;
        RequestOptions small = ReferenceEquals(get.Options, RequestOptions.Default)
            ? ResponseBudget.SmallRead
            : get.Options with { ObjectBytesMax = Math.Min(wanted, ResponseBudget.SmallBytes) };
        KvResult<EntrySnapshot> result =
            (place.Refusal ?? await _queues.WaitAsync(turn, small.Timeout)) ?? await node.GetAsync(get.Key, small);
        if (result.Error is { Code: KvErrorCode.ObjectTooLarge, ObjectBytes: long objectBytes } && objectBytes <= wanted)
            result = await ReadLargeAsync(get, objectBytes);
        if (result.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return new KvGetResponse(entry.Siblings, entry.Context, entry.Quorum) { Part = entry.Part }.LimitedTo(get.ValueBytesMax);
        return error.Code == KvErrorCode.ObjectTooLarge && get.ValueBytesMax is { } valueBytesMax
            ? KvGetResponse.TooLarge(error.ObjectBytes, valueBytesMax)
            : KvGetResponse.Failed(error);
    }

    private async ValueTask<KvResult<EntrySnapshot>> ReadLargeAsync(KvGet get, long objectBytes)
    {
        using ResponseLease lease = _gate.Responses.Open(hasPlace: true);
        if (get.Options.Part is null && objectBytes - MetadataBytesMax > get.ValueBytesMax
            && await RefusalOfValuesAsync(get, objectBytes, lease) is { } refusal)
            return refusal;
        return await _largeReads.ReadAsync(get.Key, get.Options, objectBytes, lease, CancellationToken.None);
    }

    // Values that are too large for the client are not sent between nodes. But one replica may be behind and hold large values that
    // small ones have replaced, so the sizes of the merged values decide.
    private async ValueTask<KvError?> RefusalOfValuesAsync(KvGet get, long objectBytes, ResponseLease lease)
    {
        KvResult<EntrySnapshot> summary =
            await _largeReads.ReadAsync(get.Key, get.Options with { WithoutValues = true }, objectBytes, lease, CancellationToken.None);
        if (!summary.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return error;
        long bytes = entry.Siblings.Sum(sibling => (long)sibling.ValueBytes);
        return bytes > get.ValueBytesMax ? RequestErrors.ObjectTooLarge(bytes, get.ValueBytesMax.Value) : null;
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<KvWriteResponse> PutAsync(KvPut put, SenderTurn? turn)
    {
        // The node refuses a larger value for its size, which tells the sender not to retry.
        int bytes = put.Put.Value.Length <= node.Limits.ValueBytesMax ? put.Put.Value.Length : 0;
        using Admission place = Admit(bytes);
        return (place.Refusal ?? await _queues.WaitAsync(turn, put.Options?.Timeout)) is { } refusal
            ? KvWriteResponse.Failed(refusal)
            : KvWriteResponse.Of(await node.PutAsync(put.Key, put.PutAt(node.Clock.GetUtcNow() + _gate.ClockCorrection), put.Options));
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<KvWriteResponse> DeleteAsync(KvDelete delete, SenderTurn? turn)
    {
        using Admission place = Admit(bytes: 0);
        return (place.Refusal ?? await _queues.WaitAsync(turn, delete.Options?.Timeout)) is { } refusal
            ? KvWriteResponse.Failed(refusal)
            : KvWriteResponse.Of(await node.DeleteAsync(delete.Key, delete.Context, delete.Options));
    }

    private async ValueTask<KvExecuteResponse> ExecuteAsync(KvExecute execute, SenderTurn? turn)
    {
        StrongRequest request = execute.Request;
        int bytes = (int)Math.Min(request.Steps.Sum(static step => (long)step.Value.Length), node.Limits.ValueBytesMax);
        using Admission place = Admit(bytes);
        KvResult<StrongResult> result =
            (place.Refusal ?? await _queues.WaitAsync(turn, request.Timeout)) ?? await _bounded.ExecuteAsync(execute);
        return new(result.ValueOrDefault, result.Error);
    }

    private async ValueTask<KvKeysResponse> ListAsync(KvListKeys list)
    {
        KvResult<KeyList> result = await _bounded.ListAsync(list);
        return new(result.ValueOrDefault, result.Error);
    }

    private async ValueTask<KvDecodeResponse> DecodeAsync(KvDecodeId decode)
    {
        KvResult<SnowflakeInfo> result = await node.Ids.DecodeAsync(decode.Id);
        return new(result.ValueOrDefault, result.Error);
    }

    private Admission Admit(int bytes)
    {
        if (!_gate.TryEnter())
            return new Admission(Gate: null, Bytes: 0, _gate.TooManyRequests());
        return _gate.TryReserve(bytes, bytes) ? new Admission(_gate, bytes, Refusal: null) : new Admission(_gate, 0, _gate.TooManyBytes());
    }

    private async ValueTask<KvIdsResponse> NextIdsAsync(KvNextIds request)
    {
        using Admission place = Admit(bytes: 0);
        KvResult<IdBatch> result = place.Refusal ?? await node.Ids.NextAsync(request.Scheme, request.Count);
        return result.TryGetValue(out IdBatch? batch, out KvError? error)
            ? new KvIdsResponse(batch.Ids, batch.Warning)
            : KvIdsResponse.Failed(error);
    }

    private async ValueTask<KvWorkerResponse> LeaseAsync(KvLeaseWorker request)
    {
        using Admission place = Admit(bytes: 0);
        KvResult<ClientLease> result = place.Refusal ?? await node.Ids.LeaseWorkerAsync(request.Holder, request.NowMillis);
        return new KvWorkerResponse(result.ValueOrDefault, Error: result.Error);
    }

    private async ValueTask<KvWorkerResponse> ReleaseAsync(KvReleaseWorker request)
    {
        using Admission place = Admit(bytes: 0);
        KvResult<ClientRelease> result = place.Refusal ?? await node.Ids.ReleaseWorkerAsync(request.Holder, request.LastMillis);
        return new KvWorkerResponse(Lease: null, result.ValueOrDefault is { Released: true }, result.Error);
    }

    private async ValueTask<KvConfigurationResponse> ConfigurationAsync() => new(
        cluster,
        (await node.StatusAsync()).ValueOrDefault is { ClusterId.Length: > 0 } status ? status.Encoded : default);

    private static KvError ErrorOf(Exception cause) => new(
        KvErrorCode.NotReady,
        $"The gateway failed in an unexpected way: {cause.Message} Send the request to another node, and report the failure.",
        KvOutcome.Indeterminate);

    /// <summary>What a request holds of the node's limits.</summary>
    private readonly record struct Admission(RequestGate? Gate, int Bytes, KvError? Refusal) : IDisposable
    {
        public void Dispose()
        {
            Gate?.Release(Bytes);
            Gate?.Leave();
        }
    }

    private readonly record struct Caller(object Request, Action<IKvMessage> Reply, SenderTurn? Turn)
    {
        public void Tell(IKvMessage response)
        {
            (EntryKey? key, string? id) = ((Request as IKvKeyRequest)?.Key, (Request as IKvCorrelated)?.CorrelationId);
            IKvMessage matched = response switch
            {
                KvGetResponse read => read with { Key = key, CorrelationId = id },
                KvWriteResponse written => written with { Key = key, CorrelationId = id },
                KvExecuteResponse executed => executed with { Key = key, CorrelationId = id },
                IKvCorrelated other => other.WithCorrelationId(id),
                _ => response,
            };
            Reply(matched);
        }
    }
}
