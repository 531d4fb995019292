using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Services;

/// <summary>Sends an update, and once more if its owner has refused it for the lack of an order or of a context.</summary>
internal static class UpdateCalls
{
    public static async ValueTask<KvResult<WriteReceipt>> UpdateAsync(
        NodeService node, EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellation)
    {
        KvResult<WriteReceipt> result = await node.Keys.PutAsync(key, put, options, cancellation);
        if (result.Error is not { Code: KvErrorCode.UpdateFailed, Retryable: false } refusal)
            return result;
        bool hasRead = ContextSeal.IsOfRead(put.Context);
        if (refusal.Cause == KvErrorCause.NeedsPrimary)
        {
            // A primary's update may remove all that it holds, so that must be what the client has read.
            WriteOrder order = hasRead ? WriteOrder.IfUnchanged : WriteOrder.Replace;
            return await node.Keys.PutAsync(key, put, (options ?? RequestOptions.Default) with { Order = order }, cancellation);
        }

        if (hasRead || !Update.IsOnlyExpiry(put))
            return result;

        // Without a context, an owner that has missed a write or a delete would bring the old plain value back.
        RequestOptions read = (options ?? RequestOptions.Default) with { WithoutContext = false };
        KvResult<EntrySnapshot> found = await new LargeReads(node, RequestGate.Of(node).Responses).SummaryAsync(key, read, cancellation);
        if (!found.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return error;
        return entry.Found
            ? await node.Keys.PutAsync(key, put with { Context = entry.Context }, options, cancellation)
            : UpdateErrors.NothingToExpire();
    }
}
