using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>What a client's put or delete stores, and whether it may replace more than its context covers.</summary>
internal static class ClientWrites
{
    public static ValueContent ContentOf(GatewayPutRequest put, DateTimeOffset now) => new(
        put.Put.Value,
        put.Put.ContentType,
        (put.Put.WrittenAt < now ? put.Put.WrittenAt.Value : now).ToUnixTimeMilliseconds(),
        put.Put.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0)
    {
        Yields = put.Options.Yields,
    };

    /// <summary>A client that sends back the content type of an item of memcached must not keep its version for a later cas.</summary>
    /// <remarks>The puts of commands and of restores have the right version.</remarks>
    public static GatewayPutRequest WithNewItemVersion(GatewayPutRequest put) =>
        put is { Put.WrittenAt: null, ReplyTo.Role: ActorRole.Caller }
        && CacheItem.Reversioned(put.Put.ContentType, put.Put.Value) is { } type
            ? put with { Put = put.Put with { ContentType = type } }
            : put;

    public static ValueContent TombstoneAt(DateTimeOffset now) => new(default, null, now.ToUnixTimeMilliseconds(), IsTombstone: true);

    /// <summary>An update may remove all that the owner holds, unless its client has read the key.</summary>
    public static bool ReplacesAll(GatewayPutRequest put, GatewayOptions settings) => put.Put.ContentType == ContentTypes.Update
        ? !ContextSeal.IsOfRead(put.Put.Context)
        : put.Put.LastWriteWins ?? settings.DefaultsOf(put.Key.Bucket).LastWriteWins;

    /// <summary>A delete without a context would be concurrent with every value, and remove none.</summary>
    public static bool ReplacesAll(GatewayDeleteRequest delete, GatewayOptions settings) =>
        delete.Context is null || (!delete.KeepsUnseen && settings.DefaultsOf(delete.Key.Bucket).LastWriteWins);
}
