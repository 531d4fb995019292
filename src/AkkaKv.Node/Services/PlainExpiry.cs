using AkkaKv.Api;
using AkkaKv.Api.Budget;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Node.Services;

/// <summary>
/// Supplies the context that an owner needs to change the expiry of a plain value. Without one, an owner that has missed a write or a
/// delete would bring the old value back.
/// </summary>
internal static class PlainExpiry
{
    /// <summary>If an update that only changes the key's expiry was refused, reads a summary and repeats it with that context.</summary>
    public static async ValueTask<KvResult<WriteReceipt>> CompleteAsync(
        ValueTask<KvResult<WriteReceipt>> first,
        IAkkaKvNode node,
        EntryKey key,
        PutRequest put,
        RequestOptions? options,
        CancellationToken cancellation)
    {
        KvResult<WriteReceipt> result = await first;
        if (result.Error is not { Code: KvErrorCode.UpdateFailed, Retryable: false } || !Update.IsOnlyExpiry(put))
            return result;
        RequestOptions read = (options ?? RequestOptions.Default) with { WithoutContext = false };
        KvResult<EntrySnapshot> found = await new LargeReads(node, RequestGate.Of(node).Responses).SummaryAsync(key, read, cancellation);
        if (!found.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return error;
        return entry.Found
            ? await node.PutAsync(key, put with { Context = entry.Context }, options, cancellation)
            : UpdateErrors.NothingToExpire();
    }

    /// <summary>True for an update without the context of a read.</summary>
    public static bool MayConcern(PutRequest put) =>
        put.ContentType == ContentTypes.Update && (put.Context is null || ContextSeal.IsOnlyForUpdates(put.Context));
}
