using System.IO.Hashing;
using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

internal static class StringCommands
{
    private const int FewBytesMax = 32 << 10;
    private const int DigestDigits = 16;

    public static KeyCommand[] All =>
    [
        KeyCommand.Read("get", 2, static (key, _) => key.StringOrNull),
        KeyCommand.Read("strlen", 2, static (key, _) => key.String.Length),
        KeyCommand.Read("digest", 2, static (key, _) => key.Value is null ? key.Resp.Null : DigestOf(key)),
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
        KeyCommand.Write("delex", -2, DeleteIf),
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

    /// <summary>Whether a SET has the option GET, or <see cref="Compares"/>.</summary>
    public static bool ReadsOldValue(Request set) =>
        Compares(set) || Array.FindIndex(set.Parts, 3, static one => Ascii.EqualsIgnoreCase(one, "get"u8)) > 0;

    /// <summary>Whether a SET has IFEQ, IFNE, IFDEQ or IFDNE. No other option begins with an I.</summary>
    private static bool Compares(Request set) =>
        set.Count > 4 && Array.FindIndex(set.Parts, 3, static one => one is [(byte)'i' or (byte)'I', (byte)'f' or (byte)'F', ..]) > 0;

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
        bool applies = options.ComparedIndex == 0
            ? options.Condition != (key.Value is null ? "xx" : "nx")
            : Holds(key, options.Condition!, request[options.ComparedIndex]);
        Reply reply = options.Gets ? key.StringOrNull : applies ? Reply.Ok : key.Resp.Null;
        return applies ? Replace(key, new StoredValue(request[2], null, expiresAt), reply) : reply;
    }

    private static Reply DeleteIf(KeyState key, Request request)
    {
        if (request.Count is not (2 or 4))
            throw RedisException.Arity(request.Name);
        if (request.Count == 2 || key.Value is null)
            return Replace(key, null, key.Value is null ? 0 : 1);
        if (!key.Value.IsString)
            throw new RedisException("ERR Key should be of string type if conditions are specified");
        if (!IsComparison(request.Keyword(2)))
            throw new RedisException("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
        return Holds(key, request.Keyword(2), request[3]) ? Replace(key, null, 1) : 0;
    }

    private static bool IsComparison(string word) => word is "ifeq" or "ifne" or "ifdeq" or "ifdne";

    // An absent key equals nothing.
    private static bool Holds(KeyState key, string comparison, byte[] given)
    {
        bool isEqual = key.Value is not null && (comparison is "ifeq" or "ifne" ? key.String.Span.SequenceEqual(given) : HasDigest());
        return comparison is "ifeq" or "ifdeq" ? isEqual : !isEqual;

        bool HasDigest() => DigestOf(key) is var digest && given.Length == DigestDigits
            ? Ascii.EqualsIgnoreCase(given, digest)
            : throw new RedisException($"ERR must be exactly {DigestDigits} hexadecimal characters");
    }

    private static string DigestOf(KeyState key) => $"{XxHash3.HashToUInt64(key.String.Span):x16}";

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
    /// <param name="ComparedIndex">The position of the value or the digest that the condition compares; 0 without one.</param>
    private readonly record struct SetOptions(string? Condition, bool Gets, string? Expiry, int TimeIndex, int ComparedIndex)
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
                    _ when isSet && IsComparison(word) && (options.Condition ?? word) == word && at + 1 < request.Count =>
                        options with { Condition = word, ComparedIndex = ++at },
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
