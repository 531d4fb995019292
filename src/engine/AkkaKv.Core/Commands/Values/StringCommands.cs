using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

internal static class StringCommands
{
    private const int FewBytesMax = 32 << 10;

    public static KeyCommand[] All =>
    [
        KeyCommand.Read("get", 2, static (key, _) => key.StringOrNull),
        KeyCommand.Read("strlen", 2, static (key, _) => key.String.Length),
        KeyCommand.Read("getrange", 4, GetRange),
        KeyCommand.Read("substr", 4, GetRange),
        KeyCommand.Read("mget", -2, static (key, _) => Reply.Array(key.Value is { IsString: true } ? key.StringOrNull : key.Resp.Null)) with
        {
            Keys = (1, -1, 1),
            Combine = static arrays => Reply.Array([.. arrays.Select(static array => array.Rest)]),
        },
        KeyCommand.Write("set", -3, Set) with
        {
            Overwrites = static request =>
                request.Count == 3 || (request.Count == 5 && request.Keyword(3) is "ex" or "px" or "exat" or "pxat"),
        },
        KeyCommand.Write("mset", -3, Set) with { Keys = (1, -1, 2), Combine = static _ => Reply.Ok, Overwrites = static _ => true },
        SetWithExpiry("setex", "ex"),
        SetWithExpiry("psetex", "px"),
        KeyCommand.Write("setnx", 3, static (key, request) => key.Value is null ? Replace(key, new StoredValue(request[2]), 1) : 0),
        KeyCommand.Write("getset", 3, static (key, request) => Replace(key, new StoredValue(request[2]), key.StringOrNull)),
        KeyCommand.Write("getdel", 2, static (key, _) => Replace(key, null, key.StringOrNull)),
        KeyCommand.Write("getex", -2, GetWithExpiry),
        KeyCommand.Write("append", 3, static (key, request) => key.Overwrite(key.String.Length, request[2])),
        KeyCommand.Write("setrange", 4, SetRange),
    ];

    /// <summary>The part between two positions, both included. Negative positions count from the end.</summary>
    public static (int Start, int Count) RangeOf(long first, long last, long length)
    {
        first = Math.Max(0, first < 0 ? length + first : first);
        last = Math.Min(length - 1, Math.Max(0, last < 0 ? length + last : last));
        return first > last ? (0, 0) : ((int)first, (int)(last - first + 1));
    }

    /// <summary>Whether a SET has the option GET.</summary>
    public static bool ShowsOldValue(Request set) => Array.FindIndex(set.Parts, 3, static one => Ascii.EqualsIgnoreCase(one, "get"u8)) > 0;

    private static KeyCommand SetWithExpiry(string name, string unit) => KeyCommand.Write(name, 4, (key, request) =>
        Replace(key, new StoredValue(request[3], null, ExpiryCommands.PositiveTimeOf(key, request, 2, unit)), Reply.Ok)) with
    {
        Overwrites = static _ => true,
    };

    private static Reply Replace(KeyState key, StoredValue? value, Reply reply)
    {
        key.Set(value);
        return reply;
    }

    private static Reply Set(KeyState key, Request request)
    {
        var options = SetOptions.Parse(request, first: 3);
        long? expiresAt = options.Expiry == "keepttl" ? key.Value?.ExpiresAt : options.TimeOf(key, request);
        bool applies = options.Condition != (key.Value is null ? "xx" : "nx");
        Reply reply = options.Gets ? key.StringOrNull : applies ? Reply.Ok : key.Resp.Null;
        return applies ? Replace(key, new StoredValue(request[2], null, expiresAt), reply) : reply;
    }

    private static Reply GetWithExpiry(KeyState key, Request request)
    {
        var options = SetOptions.Parse(request, first: 2);
        Reply reply = key.StringOrNull;
        return key.Value is null || options.Expiry is null
            ? reply
            : Replace(key, key.Value with { ExpiresAt = options.TimeOf(key, request) }, reply);
    }

    /// <summary>True for a read that needs only a few bytes of a string, however long that is.</summary>
    public static bool ReadsFewBytes(Request request) => request.Name is "getbit" or "bitfield_ro" or "strlen"
        || (request.Name is "getrange" or "substr" && Request.TryParseInteger(request[2], out long first)
            && Request.TryParseInteger(request[3], out long last) && first < 0 == last < 0 && last - first < FewBytesMax);

    private static Reply GetRange(KeyState key, Request request)
    {
        (long first, long last) = (request.Integer(2), request.Integer(3));
        (int start, int count) = RangeOf(first, last, key.String.Length);
        return Reply.Bulk(first < 0 && first > last ? default : EditedString.Read(key.String, start, count).AsMemory());
    }

    private static Reply SetRange(KeyState key, Request request)
    {
        long offset = request.Integer(2);
        if (offset < 0)
            throw new RedisException("ERR offset is out of range");
        return request[3].Length == 0 ? key.String.Length : key.Overwrite(int.CreateSaturating(offset), request[3]);
    }

    /// <summary>The options of SET and GETEX.</summary>
    /// <param name="TimeIndex">The position of the expiry's number; 0 without one.</param>
    private readonly record struct SetOptions(string? Condition, bool Gets, string? Expiry, int TimeIndex)
    {
        public static SetOptions Parse(Request request, int first)
        {
            SetOptions options = default;
            bool isSet = request.Name != "getex";
            for (int at = first; at < request.Count; at++)
            {
                string word = request.Keyword(at);
                options = word switch
                {
                    "nx" or "xx" when isSet && (options.Condition ?? word) == word => options with { Condition = word },
                    "get" when isSet => options with { Gets = true },
                    _ when (options.Expiry ?? word) != word => throw RedisException.Syntax,
                    "ex" or "px" or "exat" or "pxat" when at + 1 < request.Count => options with { Expiry = word, TimeIndex = ++at },
                    _ when word == (isSet ? "keepttl" : "persist") => options with { Expiry = word },
                    _ => throw RedisException.Syntax,
                };
            }

            return options;
        }

        public long? TimeOf(KeyState key, Request request) =>
            TimeIndex == 0 ? null : ExpiryCommands.PositiveTimeOf(key, request, TimeIndex, Expiry!);
    }
}
