using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Structures;
using AkkaKv.AspNetCore;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Writes;
using Google.Protobuf;
using Grpc.Core;

namespace AkkaKv.Grpc;

/// <summary>The calls of akkakv.proto, behind <see cref="CallGate"/>.</summary>
/// <remarks>The node continues a cancelled read or write. So the call waits for it and keeps its reservations, up to its timeout.</remarks>
internal sealed class KeyValueService : V1.KeyValue.KeyValueBase
{
    public override async Task<V1.GetResponse> Get(V1.GetRequest request, ServerCallContext context)
    {
        (CallState call, EntryKey key) = (CallState.Of(context), Requests.KeyOf(request.Key));
        CallErrors.ThrowIf(KvBatches.AuthorizeGet(call.Http, key));
        RequestOptions options = SmallRead(request.Options, context) with
        {
            WithoutValues = request.WithoutValues,
            Part = Requests.QueryOf(request.Part),
        };
        KvResult<EntrySnapshot> read = await call.Node.GetAsync(key, options, CancellationToken.None);
        if (read.Error is { Code: KvErrorCode.ObjectTooLarge, ObjectBytes: var bytes })
        {
            var large = new LargeReads(call.Node, call.Gate.Responses) { KeepsReservation = true };
            read = await large.ReadAsync(key, options, bytes, call.Lease, CancellationToken.None);
        }

        return await call.HoldAsync(Responses.Of(read.OrThrow()));
    }

    public override async Task GetStream(
        V1.GetStreamRequest request, IServerStreamWriter<V1.GetStreamResponse> responseStream, ServerCallContext context)
    {
        (CallState call, EntryKey key) = (CallState.Of(context), Requests.KeyOf(request.Key));
        CallErrors.ThrowIf(KvBatches.AuthorizeGet(call.Http, key));
        ValueSnapshot value = (await new LargeReads(call.Node, call.Gate.Responses)
            .OpenAsync(key, request.Path, Requests.OptionsOf(request.Options, context), call.Lease, CancellationToken.None)).OrThrow();
        try
        {
            await responseStream.WriteAsync(new() { Entry = Responses.Of(value.Entry with { Part = null }) }, context.CancellationToken);
            await foreach (ReadOnlyMemory<byte> piece in value.ReadJsonAsync(context.CancellationToken))
                await responseStream.WriteAsync(new() { Json = UnsafeByteOperations.UnsafeWrap(piece) }, context.CancellationToken);
        }
        catch (AkkaKvException failure)
        {
            throw CallErrors.ExceptionOf(failure.Error);
        }
    }

    public override Task<V1.WriteResponse> Put(V1.PutRequest request, ServerCallContext context)
    {
        CallState call = CallState.Of(context);
        call.IsUpdate = request.ContentType == ContentTypes.Update;
        BatchPut put = Requests.PutOf(request, call.Shared.Clock.GetUtcNow() + call.Gate.ClockCorrection);
        CallErrors.ThrowIf(KvBatches.AuthorizePut(call.Http, put));
        var write = new EntryWrite(put.Key, put.Put, put.Put.Context, Requests.ConditionOf(request.Condition));
        return WriteCalls.RunAsync(write, request.IdempotencyKey, request.Options, context);
    }

    public override Task<V1.WriteResponse> Delete(V1.DeleteRequest request, ServerCallContext context)
    {
        BatchDelete delete = Requests.DeleteOf(request);
        CallErrors.ThrowIf(KvBatches.AuthorizeDelete(context.GetHttpContext(), delete));
        var write = new EntryWrite(delete.Key, Put: null, delete.Context, Requests.ConditionOf(request.Condition));
        return WriteCalls.RunAsync(write, request.IdempotencyKey, request.Options, context);
    }

    public override async Task<V1.BatchGetResponse> BatchGet(V1.BatchGetRequest request, ServerCallContext context)
    {
        (CallState call, RequestOptions options) = (CallState.Of(context), SmallRead(request.Options, context));
        List<EntryKey> keys = [.. request.Keys.Select(Requests.KeyOf)];
        CallErrors.ThrowIf(KvBatches.RefusalOf(call.Http, keys));
        if (!call.Lease.TryHold(keys.Count * ResponseBudget.SmallBytes))
            throw CallErrors.ExceptionOf(call.Gate.Responses.Busy());
        var reads = await call.Entries.Batches.RunAsync(keys, some => call.Node.GetManyAsync(some, options, CancellationToken.None));
        return await call.HoldAsync(new V1.BatchGetResponse { Results = { reads.OrThrow().Select(Responses.ResultOf) } });
    }

    public override async Task<V1.BatchWriteResponse> BatchPut(V1.BatchPutRequest request, ServerCallContext context)
    {
        (CallState call, RequestOptions options) = (CallState.Of(context), Requests.OptionsOf(request.Options, context));
        (KvBatches batches, DateTimeOffset now) = (call.Entries.Batches, call.Shared.Clock.GetUtcNow() + call.Gate.ClockCorrection);
        List<BatchPut> puts = [.. request.Puts.Select(put => Requests.EntryOf(put, now))];
        CallErrors.ThrowIf(KvBatches.RefusalOf(call.Http, puts));
        var writes = await batches.RunAsync(
            puts, some => batches.PutAsync(some, some.Sum(static put => put.Put.Value.Length), options, CancellationToken.None));
        return new() { Results = { writes.OrThrow().Select(Responses.ResultOf) } };
    }

    public override async Task<V1.BatchWriteResponse> BatchDelete(V1.BatchDeleteRequest request, ServerCallContext context)
    {
        (CallState call, RequestOptions options) = (CallState.Of(context), Requests.OptionsOf(request.Options, context));
        List<BatchDelete> deletes = [.. request.Deletes.Select(static delete => Requests.EntryOf(delete))];
        CallErrors.ThrowIf(KvBatches.RefusalOf(call.Http, deletes));
        var writes = await call.Entries.Batches.RunAsync(deletes, some => call.Node.DeleteManyAsync(some, options, CancellationToken.None));
        return new() { Results = { writes.OrThrow().Select(Responses.ResultOf) } };
    }

    public override async Task<V1.ScanResponse> Scan(V1.ScanRequest request, ServerCallContext context)
    {
        (CallState call, KeyQuery query) = (CallState.Of(context), Requests.QueryOf(request));
        CallErrors.ThrowIf(Caller.Check(call.Http, Permissions.Read, query.Bucket, query.Prefix.Span));
        return await call.HoldAsync(Responses.Of((await call.Node.ListKeysAsync(query, CancellationToken.None)).OrThrow()));
    }

    public override async Task<V1.CountResponse> Count(V1.ScanRequest request, ServerCallContext context)
    {
        request.Sorted = false;
        (CallState call, KeyQuery query) = (CallState.Of(context), Requests.QueryOf(request));
        CallErrors.ThrowIf(Caller.Check(call.Http, Permissions.Read, query.Bucket, query.Prefix.Span));
        return Responses.Of((await call.Node.CountNextKeysAsync(query, CancellationToken.None)).OrThrow());
    }

    public override async Task Watch(
        V1.WatchRequest request, IServerStreamWriter<V1.WatchResponse> responseStream, ServerCallContext context)
    {
        (CallState call, WatchQuery query) = (CallState.Of(context), Requests.QueryOf(request));
        CallErrors.ThrowIf(WatchRoutes.Authorize(call.Http, query));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, call.Shared.Stopping);
        try
        {
            await foreach (KeyEvent one in call.Node.WatchAsync(query, ended.Token))
            {
                CallErrors.ThrowIf(WatchRoutes.Authorize(call.Http, query));
                await responseStream.WriteAsync(Responses.Of(one), context.CancellationToken);
            }
        }
        catch (AkkaKvException failure)
        {
            throw CallErrors.ExceptionOf(failure.Error);
        }
        catch (InvalidOperationException ending) when (context.CancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException("The call ended while an event was written.", ending);
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw CallErrors.ExceptionOf(WatchRoutes.Stopping);
        }
    }

    public override async Task<V1.NextIdsResponse> NextIds(V1.NextIdsRequest request, ServerCallContext context)
    {
        (CallState call, int count) = (CallState.Of(context), request.HasCount ? request.Count : 1);
        CallErrors.ThrowIf(Caller.Check(call.Http, Permissions.Ids));
        IdBatch batch = (await call.Node.Ids.NextAsync(Requests.SchemeOf(request.Scheme), count, context.CancellationToken)).OrThrow();
        return await call.HoldAsync(new V1.NextIdsResponse { Ids = { batch.Ids }, Warning = batch.Warning ?? "" });
    }

    private static RequestOptions SmallRead(V1.Options? options, ServerCallContext context) =>
        Requests.OptionsOf(options, context) with { ObjectBytesMax = ResponseBudget.SmallBytes };
}
