using AkkaKv.Api;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

internal static class ExpiryCommands
{
    public static readonly long LatestMillis = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    public static KeyCommand[] All =>
    [
        KeyCommand.Read("ttl", 2, static (key, _) => Show(key, since: key.Now, unitMillis: 1000)),
        KeyCommand.Read("pttl", 2, static (key, _) => Show(key, since: key.Now, unitMillis: 1)),
        KeyCommand.Read("expiretime", 2, static (key, _) => Show(key, since: 0, unitMillis: 1000)),
        KeyCommand.Read("pexpiretime", 2, static (key, _) => Show(key, since: 0, unitMillis: 1)),
        KeyCommand.Write("expire", -3, static (key, request) => Expire(key, request, "ex")),
        KeyCommand.Write("pexpire", -3, static (key, request) => Expire(key, request, "px")),
        KeyCommand.Write("expireat", -3, static (key, request) => Expire(key, request, "exat")),
        KeyCommand.Write("pexpireat", -3, static (key, request) => Expire(key, request, "pxat")),
        KeyCommand.Write("persist", 2, static (key, _) => key.Value?.ExpiresAt is null ? 0 : SetExpiry(key, null)),
    ];

    /// <summary>For the event of a command that has written its key without deleting it.</summary>
    public static ExpiryChange ChangeOf(Request request) => request.Name switch
    {
        "expire" or "pexpire" or "expireat" or "pexpireat" => ExpiryChange.Set,
        "persist" => ExpiryChange.Removed,
        "getex" => request.Keyword(2) == "persist" ? ExpiryChange.Removed : ExpiryChange.Set,
        _ => ExpiryChange.None,
    };

    /// <summary>The expiry that an argument of SET means, in Unix milliseconds.</summary>
    /// <param name="unit">ex, px, exat or pxat.</param>
    public static long PositiveTimeOf(KeyState key, Request request, int index, string unit) =>
        request.Integer(index) > 0 ? TimeOf(key, request, index, unit) : throw InvalidTime(request);

    /// <summary>Whether the condition nx, xx, gt or lt lets an expiry replace the present one.</summary>
    public static bool Holds(string condition, long? present, long end) => condition switch
    {
        "nx" => present is null,
        "xx" => present is not null,
        "gt" => end > present,
        _ => present is null || end < present,
    };

    /// <summary>The store's times end with the year 9999. Clients use later ones for "never".</summary>
    public static long TimeOf(KeyState key, Request request, int index, string unit)
    {
        Int128 given = (Int128)request.Integer(index) * (unit is "ex" or "exat" ? 1000 : 1);
        Int128 millis = given + (unit is "ex" or "px" ? key.Now : 0);
        return given >= long.MinValue && millis <= long.MaxValue ? Math.Min((long)millis, LatestMillis) : throw InvalidTime(request);
    }

    public static RedisException InvalidTime(Request request) => new($"ERR invalid expire time in '{request.Name}' command");

    private static Reply Show(KeyState key, long since, int unitMillis) => key.Value switch
    {
        null => -2,
        { ExpiresAt: { } end } => (Math.Max(0, end - since) + (unitMillis / 2)) / unitMillis,
        _ => -1,
    };

    private static Reply Expire(KeyState key, Request request, string unit)
    {
        string[] conditions = request.Count > 3 ? [.. ConditionsOf(request)] : [];
        long end = TimeOf(key, request, 2, unit);
        foreach (string condition in conditions)
        {
            if (!Holds(condition, key.Value?.ExpiresAt, end))
                return 0;
        }

        return key.Value is null ? 0 : SetExpiry(key, end);
    }

    private static HashSet<string> ConditionsOf(Request request)
    {
        var conditions = new HashSet<string>(StringComparer.Ordinal);
        for (int at = 3; at < request.Count; at++)
        {
            if (request.Keyword(at) is not ("nx" or "xx" or "gt" or "lt"))
                throw new RedisException($"ERR Unsupported option {request.Shown(at)}");
            conditions.Add(request.Keyword(at));
        }

        if (conditions.Contains("nx") && conditions.Count > 1)
            throw new RedisException("ERR NX and XX, GT or LT options at the same time are not compatible");
        if (conditions.Contains("gt") && conditions.Contains("lt"))
            throw new RedisException("ERR GT and LT options at the same time are not compatible");
        return conditions;
    }

    private static int SetExpiry(KeyState key, long? end)
    {
        key.Set(key.Value! with { ExpiresAt = end });
        return 1;
    }
}
