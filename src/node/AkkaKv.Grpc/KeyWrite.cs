using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.AspNetCore;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using Grpc.Core;

namespace AkkaKv.Grpc;

/// <summary>An authorized write of one key. Without a put it is a delete.</summary>
internal sealed record KeyWrite(EntryKey Key, PutRequest? Put, CausalContext? Seen, WriteCondition? Condition)
{
    public Task<V1.WriteResponse> RunAsync(string id, V1.Options? options, ServerCallContext context) =>
        id.Length == 0 ? WriteAsync(id: null, options, context)
        : Put is not null ? (this with { Put = Update.AddId(Put, Key, id).OrThrow() }).WriteAsync(id, options, context)
        : StrongNames.IsStrong(Key.Bucket) ? WriteAsync(id, options, context)
        : throw CallErrors.ExceptionOf(Problems.Of(RequestId.NotKept));

    private async Task<V1.WriteResponse> WriteAsync(string? id, V1.Options? options, ServerCallContext context)
    {
        KvResult<WriteReceipt> written = StrongNames.IsStrong(Key.Bucket)
            ? await WriteStrongAsync(CallState.Of(context).Entries.Writes.Strong, id, Requests.OptionsOf(options, context))
            : Condition is null ? await SendAsync(CallState.Of(context), Seen, Requests.OptionsOf(options, context))
            : await WriteIfAsync(Condition, options, context);
        return Responses.Of(written.OrThrow());
    }

    private async Task<KvResult<WriteReceipt>> WriteStrongAsync(StrongRequests strong, string? id, RequestOptions options)
    {
        StrongRequest request = StrongKeys.RequestOf(Key, StrongKeys.StepOf(Key, Put), Seen, options).OrThrow();
        StrongResult result = (await strong.WriteIfAsync(request with { Id = id ?? request.Id }, Condition)).OrThrow();
        StepResult step = result.Steps[0];
        return result.Succeeded ? StrongKeys.ReceiptOf(Key, step) : RequestErrors.PreconditionFailed(StrongKeys.ValuesOf(step));
    }

    private async Task<KvResult<WriteReceipt>> WriteIfAsync(WriteCondition condition, V1.Options? given, ServerCallContext context)
    {
        (CallState call, RequestOptions options) = (CallState.Of(context), Requests.OptionsOf(given, context));

        // Each step has the time that the ones before it have left.
        var reads = new LargeReads(call.Node, call.Gate.Responses);
        return await condition.WriteOf(Key, Seen, options).RunAsync(
            mode => reads.SummaryAsync(Key, Requests.OptionsOf(given, context) with { Mode = mode }, CancellationToken.None),
            seen => SendAsync(call, seen, Requests.OptionsOf(given, context) with { Order = WriteOrder.IfUnchanged }));
    }

    private ValueTask<KvResult<WriteReceipt>> SendAsync(CallState call, CausalContext? seen, RequestOptions options) => Put is null
        ? call.Node.DeleteAsync(Key, seen, options, CancellationToken.None)
        : call.Entries.Writes.StoreAsync(Key, Put with { Context = seen }, options, CancellationToken.None);
}
