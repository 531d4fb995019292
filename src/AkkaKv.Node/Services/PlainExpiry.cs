using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Services;

/// <summary>
/// Supplies the context that an owner needs to change the expiry of a plain value. Without one, an owner that has missed a write or a
/// delete would bring the old value back.
/// </summary>
internal static class PlainExpiry
{
    /// <summary>
    /// Sends an update that has no context of a read. If it only changes the key's expiry and is refused, reads a summary and sends it once
    /// more with that context.
    /// </summary>
    public static async ValueTask<KvResult<WriteReceipt>> UpdateAsync(
        NodeService node, EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellation)
    {
        KvResult<WriteReceipt> result = await node.Keys.PutAsync(key, put, options, cancellation);
        if (result.Error is not { Code: KvErrorCode.UpdateFailed, Retryable: false } || !Update.IsOnlyExpiry(put))
            return result;
        RequestOptions read = (options ?? RequestOptions.Default) with { WithoutContext = false };
        KvResult<EntrySnapshot> found = await new LargeReads(node, RequestGate.Of(node).Responses).SummaryAsync(key, read, cancellation);
        if (!found.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return error;
        return entry.Found
            ? await node.Keys.PutAsync(key, put with { Context = entry.Context }, options, cancellation)
            : UpdateErrors.NothingToExpire();
    }
}
