using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>What a client's put or delete stores.</summary>
/// <param name="ReplacesAll">It may replace more than its context covers.</param>
internal readonly record struct ClientWrite(IKeyRequest Request, CausalContext? Context, ValueContent Content, bool ReplacesAll)
{
    public bool IsUpdate => Content.ContentType == ContentTypes.Update;

    /// <summary>It brings a value from a backup, an export or another store, with the time of its first write.</summary>
    public bool IsCopy => Request is GatewayPutRequest { Put.WrittenAt: not null };

    /// <remarks>An update may remove all that the owner holds, unless its client has read the key.</remarks>
    public static ClientWrite Of(GatewayPutRequest put, GatewayOptions settings, DateTimeOffset now)
    {
        long writtenAt = (put.Put.WrittenAt < now ? put.Put.WrittenAt.Value : now).ToUnixTimeMilliseconds();
        var content = new ValueContent(put.Put.Value, put.Put.ContentType, writtenAt, put.Put.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0)
        {
            Yields = put.Options.Yields,
        };
        bool replacesAll = put.Put.ContentType == ContentTypes.Update
            ? !ContextSeal.IsOfRead(put.Put.Context)
            : put.Put.LastWriteWins ?? settings.DefaultsOf(put.Key.Bucket).LastWriteWins;
        return new(put, put.Put.Context, content, replacesAll);
    }

    /// <remarks>A delete without a context would be concurrent with every value, and remove none.</remarks>
    public static ClientWrite Of(GatewayDeleteRequest delete, GatewayOptions settings, DateTimeOffset now) => new(
        delete,
        delete.Context,
        new ValueContent(default, null, now.ToUnixTimeMilliseconds(), IsTombstone: true),
        delete.Context is null || (!delete.KeepsUnseen && settings.DefaultsOf(delete.Key.Bucket).LastWriteWins));

    /// <summary>A client that sends back the content type of an item of memcached must not keep its version for a later cas.</summary>
    /// <remarks>The puts of commands and of restores have the right version.</remarks>
    public static GatewayPutRequest WithNewItemVersion(GatewayPutRequest put) =>
        put is { Put.WrittenAt: null, ReplyTo.Role: ActorRole.Caller }
        && CacheItem.Reversioned(put.Put.ContentType, put.Put.Value) is { } type
            ? put with { Put = put.Put with { ContentType = type } }
            : put;
}
