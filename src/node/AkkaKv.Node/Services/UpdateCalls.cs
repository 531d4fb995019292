using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Services;

/// <summary>Sends an update, and once more if its owner has refused it for the lack of a context.</summary>
internal static class UpdateCalls
{
    public static async ValueTask<KvResult<WriteReceipt>> UpdateAsync(
        NodeService node, EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellation)
    {
        KvResult<WriteReceipt> result = await node.Keys.PutAsync(key, put, options, cancellation);
        if (!UpdateErrors.NeedsNewRead(result.Error) || ContextSeal.IsOfRead(put.Context) || !Update.IsOnlyExpiry(put))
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
