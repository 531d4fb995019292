using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The arguments of HSETEX and HGETEX. As in Redis, they may have any order.</summary>
/// <param name="Fields">For HSETEX, each name is followed by its value.</param>
/// <param name="Condition">fnx or fxx; null for none.</param>
/// <param name="Expiry">The option about the expiry; null for none.</param>
/// <param name="End">Unix milliseconds; null unless that option has a time.</param>
internal readonly record struct FieldOptions(byte[][] Fields, string? Condition, string? Expiry, long? End)
{
    // The latest expiry of a field in Redis.
    private const long EndMax = (1L << 46) - 1;

    /// <exception cref="RedisException">An argument is malformed.</exception>
    public static FieldOptions Parse(KeyState key, Request request)
    {
        var options = new FieldOptions([], null, null, null);
        bool isSet = request.Name == "hsetex";
        string untimed = isSet ? "keepttl" : "persist";
        for (int at = 2; at < request.Count; at++)
        {
            string word = request.Keyword(at);
            bool isTimed = word is "ex" or "px" or "exat" or "pxat";
            options = word switch
            {
                "fields" when options.Fields is not [] => throw new RedisException("ERR FIELDS keyword specified multiple times"),
                "fields" => options with { Fields = FieldsAfter(request, ref at, partsPerField: isSet ? 2 : 1) },
                "fnx" or "fxx" when isSet => options.Condition is null
                    ? options with { Condition = word }
                    : throw new RedisException("ERR Only one of FXX or FNX arguments can be specified"),
                _ when !isTimed && word != untimed => throw new RedisException($"ERR unknown argument: {request.Shown(at)}"),
                _ when options.Expiry is not null => throw new RedisException(
                    $"ERR Only one of EX, PX, EXAT, PXAT or {untimed.ToUpperInvariant()} arguments can be specified"),
                _ => options with { Expiry = word, End = isTimed ? EndAt(key, request, ++at, word) : null },
            };
        }

        return options.Fields is [] ? throw new RedisException("ERR missing FIELDS argument") : options;
    }

    /// <param name="at">Advances from the word FIELDS to the last of the fields.</param>
    private static byte[][] FieldsAfter(Request request, ref int at, int partsPerField)
    {
        const string Invalid = "ERR invalid number of fields";
        long count = ++at < request.Count ? request.Natural(at, Invalid, min: 1) : throw RedisException.Arity(request.Name);
        if (count > (request.Count - at - 1) / partsPerField)
            throw new RedisException(count > int.MaxValue ? Invalid : "ERR wrong number of arguments");
        int first = at + 1;
        at += (int)count * partsPerField;
        return request.Parts[first..(at + 1)];
    }

    private static long EndAt(KeyState key, Request request, int at, string unit)
    {
        if (at == request.Count)
            throw new RedisException("ERR missing expire time");
        if (request.Integer(at) < 0)
            throw new RedisException("ERR invalid expire time, must be >= 0");
        return ExpiryCommands.TimeOf(key, request, at, unit) is <= EndMax and var end ? end : throw ExpiryCommands.InvalidTime(request);
    }
}
