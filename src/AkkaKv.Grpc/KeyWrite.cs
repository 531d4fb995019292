using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using Grpc.Core;

namespace AkkaKv.Grpc;

/// <summary>An authorized write of one key. Without a put it is a delete.</summary>
internal sealed record KeyWrite(EntryKey Key, PutRequest? Put, CausalContext? Seen, WriteCondition? Condition)
{
    public async Task<V1.WriteResponse> RunAsync(string idempotencyKey, V1.Options? options, ServerCallContext context)
    {
        string? id = Requests.IdempotencyKeyOf(idempotencyKey, Key);
        KvResult<WriteReceipt> written = StrongNames.IsStrong(Key.Bucket)
            ? await WriteStrongAsync(CallState.Of(context).Entries.Writes.Strong, id, Requests.OptionsOf(options, context))
            : await WriteAsync(options, context);
        return Responses.Of(written.OrThrow());
    }

    private async Task<KvResult<WriteReceipt>> WriteStrongAsync(StrongRequests strong, string? id, RequestOptions options)
    {
        StrongRequest request = StrongKeys.RequestOf(Key, StrongKeys.StepOf(Key, Put), Seen, options).OrThrow();
        StrongResult result = (await strong.WriteIfAsync(request with { Id = id ?? request.Id }, Condition)).OrThrow();
        StepResult step = result.Steps[0];
        return result.Succeeded ? StrongKeys.ReceiptOf(Key, step) : RequestErrors.PreconditionFailed(StrongKeys.ValuesOf(step));
    }

    private async Task<KvResult<WriteReceipt>> WriteAsync(V1.Options? given, ServerCallContext context)
    {
        (CallState call, CausalContext? seen) = (CallState.Of(context), Seen);
        if (Condition is not null)
        {
            var reads = new LargeReads(call.Node, call.Gate.Responses);
            EntrySnapshot read = (await reads.SummaryAsync(Key, Requests.OptionsOf(given, context), CancellationToken.None)).OrThrow();
            if (!Condition.HoldsFor(read.Siblings))
                return RequestErrors.PreconditionFailed(read.Siblings);
            if (Put is null && !read.Found)
                return ConditionalWrites.NothingDeleted(read);
            seen ??= read.Context;
        }

        // The write has the time that the read has left.
        RequestOptions options = Requests.OptionsOf(given, context);
        return Put is null
            ? await call.Node.DeleteAsync(Key, seen, options, CancellationToken.None)
            : await call.Entries.Writes.StoreAsync(Key, Put with { Context = seen }, options, CancellationToken.None);
    }
}
