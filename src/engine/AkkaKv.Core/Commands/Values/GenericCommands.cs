using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Commands for a key of any type.</summary>
internal static class GenericCommands
{
    private const string StoreName = "kv.store";

    public static KeyCommand[] All =>
    [
        KeyCommand.Write("del", -2, Delete) with { Keys = (1, -1, 1) },
        KeyCommand.Write("unlink", -2, Delete) with { Keys = (1, -1, 1) },
        KeyCommand.Read("exists", -2, Exists) with { Keys = (1, -1, 1) },
        KeyCommand.Read("touch", -2, Exists) with { Keys = (1, -1, 1) },
        KeyCommand.Read("type", 2, static (key, _) => Reply.Status(key.Value?.TypeName ?? "none")),
        KeyCommand.Read("object", -3, Describe) with { Keys = (2, 2, 1) },
        KeyCommand.Read("memory", -3, Describe) with { Keys = (2, 2, 1) },
        KeyCommand.Write(StoreName, 6, Store) with { IsInternal = true },
    ];

    /// <summary>A request that gives a key the value of another one. Its reply is 1 when it did, else 0.</summary>
    public static Request StoreRequest(byte[] key, StoredValue value, bool replaces)
    {
        (ReadOnlyMemory<byte> bytes, string? contentType) = value.AsWhole();
        byte[] type = Encoding.ASCII.GetBytes(contentType ?? "");
        return Request.Of(StoreName, key, bytes.ToArray(), type, Request.Digits(value.ExpiresAt ?? 0), Request.Digits(replaces ? 1 : 0));
    }

    /// <summary>Whether a request with one key keeps that key longer in a cache, as in Redis and memcached.</summary>
    /// <param name="isNoTouch">Its client has sent CLIENT NO-TOUCH ON.</param>
    public static bool IsUse(Request request, bool isNoTouch) => request.Name switch
    {
        "touch" => true,
        "exists" or "type" or "object" or "memory" or "ttl" or "pttl" or "expiretime" or "pexpiretime" => false,
        TransactionSteps.VersionName or TransactionSteps.RangeName or "item.debug" => false,
        "item.peek" or "item.get" => !request.Parts.Skip(ItemCall.FixedParts).Any(static flag => flag is [(byte)'u']),
        _ => !isNoTouch,
    };

    private static Reply Store(KeyState key, Request request)
    {
        if (key.Value is not null && request.Integer(5) == 0)
            return 0;
        long? expiresAt = request.Integer(4) == 0 ? null : ExpiryCommands.PositiveTimeOf(key, request, 4, "pxat");
        key.Set(StoredValue.Of(request[2], request[3].Length == 0 ? null : Encoding.Latin1.GetString(request[3]), expiresAt));
        return 1;
    }

    private static Reply Exists(KeyState key, Request request) => key.Value is null ? 0 : 1;

    private static Reply Delete(KeyState key, Request request)
    {
        Reply existed = Exists(key, request);
        key.Set(null);
        return existed;
    }

    private static Reply Describe(KeyState key, Request request)
    {
        Reply reply = (request.Name, request.Keyword(1), request.Count) switch
        {
            ("object", "encoding", 3) => key.Value is { IsString: true } ? "raw" : "listpack",
            ("object", "refcount", 3) => 1,
            ("memory", "usage", var count) when count == 3 || (count == 5 && request.Keyword(3) == "samples" && request.Integer(4) >= 0) =>
                request[2].Length + (key.Value?.Size ?? 0),
            _ => throw RedisException.Subcommand(request),
        };
        return key.Value is null ? key.Resp.Null : reply;
    }
}
