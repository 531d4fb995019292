using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The expiry of the fields of a hash, as in Redis 7.4. A reply has a number for each field, and -2 for a missing one.</summary>
internal static class FieldExpiryCommands
{
    public static KeyCommand[] All =>
    [
        Show("httl", static (key, end) => Seconds(end - key.Now)),
        Show("hpttl", static (key, end) => end - key.Now),
        Show("hexpiretime", static (_, end) => Seconds(end)),
        Show("hpexpiretime", static (_, end) => end),
        KeyCommand.Write("hexpire", -6, static (key, request) => Expire(key, request, "ex")),
        KeyCommand.Write("hpexpire", -6, static (key, request) => Expire(key, request, "px")),
        KeyCommand.Write("hexpireat", -6, static (key, request) => Expire(key, request, "exat")),
        KeyCommand.Write("hpexpireat", -6, static (key, request) => Expire(key, request, "pxat")),
        KeyCommand.Write("hpersist", -5, static (key, request) =>
            ForEach(key, FieldsAt(request, 2), static item => item.ExpiresAt is null ? (-1, item) : (1, item.ExpiringAt(null)))),
    ];

    private static long Seconds(long millis) => (millis + 999) / 1000;

    private static KeyCommand Show(string name, Func<KeyState, long, long> timeOf) => KeyCommand.Read(name, -5, (key, request) =>
        ForEach(key, FieldsAt(request, 2), field => (field.ExpiresAt is { } end ? Math.Max(0, timeOf(key, end)) : -1, field)));

    private static Reply Expire(KeyState key, Request request, string unit)
    {
        if (request.Integer(2) < 0)
            throw new RedisException("ERR invalid expire time, must be >= 0");
        long end = ExpiryCommands.TimeOf(key, request, 2, unit);
        string? condition = request.Keyword(3) is ("nx" or "xx" or "gt" or "lt") and var word ? word : null;
        return ForEach(key, FieldsAt(request, condition is null ? 3 : 4), field =>
        {
            if (condition is not null && !ExpiryCommands.Holds(condition, field.ExpiresAt, end))
                return (0, field);
            return end <= key.Now ? (2, null) : (1, field.ExpiringAt(end));
        });
    }

    /// <param name="change">Returns the reply and the field: itself when it is unchanged, null when it is removed.</param>
    private static Reply ForEach(KeyState key, byte[][] names, Func<Item, (long Reply, Item? Field)> change)
    {
        Collection read = key.As(CollectionType.Hash), hash = read;
        var replies = new List<Reply>();
        foreach (byte[] name in names)
        {
            (long reply, Item? changed) = hash[name] is { } field ? change(field) : (-2, null);
            replies.Add(reply);
            if (!ReferenceEquals(changed, hash[name]))
                hash = hash.With((name, changed));
        }

        // A whole value has no place for an expiry.
        if (!ReferenceEquals(hash, read))
            key.Store(hash.AsStructured());
        return Reply.Array(replies);
    }

    private static byte[][] FieldsAt(Request request, int at)
    {
        if (request.Keyword(at) != "fields")
            throw new RedisException("ERR Mandatory argument FIELDS is missing or not at the right position");
        return request.Integer(at + 1) is > 0 and var count && count == request.Count - at - 2
            ? request.Parts[(at + 2)..]
            : throw new RedisException("ERR The `numfields` parameter must match the number of arguments");
    }
}
