using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The expiry of the fields of a hash, as in Redis 8.</summary>
internal static class FieldExpiryCommands
{
    private const int Missing = -2;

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
            ForEach(key, FieldsAt(request, 2), Missing, static item => item.ExpiresAt is null ? (-1, item) : (1, item.ExpiringAt(null)))),
        KeyCommand.Write("hsetex", -6, SetWithExpiry),
        KeyCommand.Write("hgetex", -5, GetWithExpiry),
        KeyCommand.Write("hgetdel", -5, GetAndDelete),
    ];

    private static long Seconds(long millis) => (millis + 999) / 1000;

    private static KeyCommand Show(string name, Func<KeyState, long, long> timeOf) => KeyCommand.Read(name, -5, (key, request) =>
        ForEach(key, FieldsAt(request, 2), Missing, field => (field.ExpiresAt is { } end ? Math.Max(0, timeOf(key, end)) : -1, field)));

    private static Reply Expire(KeyState key, Request request, string unit)
    {
        if (request.Integer(2) < 0)
            throw new RedisException("ERR invalid expire time, must be >= 0");
        long end = ExpiryCommands.TimeOf(key, request, 2, unit);
        string? condition = request.Keyword(3) is ("nx" or "xx" or "gt" or "lt") and var word ? word : null;
        return ForEach(key, FieldsAt(request, condition is null ? 3 : 4), Missing, field =>
        {
            if (condition is not null && !ExpiryCommands.Holds(condition, field.ExpiresAt, end))
                return (0, field);
            return end <= key.Now ? (2, null) : (1, field.ExpiringAt(end));
        });
    }

    private static Reply SetWithExpiry(KeyState key, Request request)
    {
        var options = FieldOptions.Parse(key, request);
        (Collection hash, byte[][][] pairs) = (key.As(CollectionType.Hash), [.. options.Fields.Chunk(2)]);
        if (options.Condition is { } condition && Array.Exists(pairs, pair => condition == (hash[pair[0]] is null ? "fxx" : "fnx")))
            return 0;
        Collection changed = hash.With(pairs.Select(pair =>
            (pair[0], Expiring(key, new Item(pair[1]), options.Expiry == "keepttl" ? hash[pair[0]]?.ExpiresAt : options.End))));
        key.Store(changed.AsStructured());
        return 1;
    }

    private static Reply GetWithExpiry(KeyState key, Request request)
    {
        _ = key.As(CollectionType.Hash);
        var options = FieldOptions.Parse(key, request);
        return ForEach(key, options.Fields, key.Resp.Null, field =>
            (Reply.Bulk(field.Value), options.Expiry is null ? field : Expiring(key, field, options.End)));
    }

    private static Reply GetAndDelete(KeyState key, Request request)
    {
        _ = key.As(CollectionType.Hash);
        if (request.Keyword(2) == "fields")
            _ = request.Natural(3, "ERR Number of fields must be a positive integer", min: 1);
        return ForEach(key, FieldsAt(request, 2), key.Resp.Null, static field => (Reply.Bulk(field.Value), null));
    }

    private static Item? Expiring(KeyState key, Item field, long? end) =>
        end == field.ExpiresAt ? field : end <= key.Now ? null : field.ExpiringAt(end);

    /// <param name="ofMissing">The reply for a field that the hash lacks.</param>
    /// <param name="change">Returns the reply and the field: itself when it is unchanged, null when it is removed.</param>
    private static Reply ForEach(KeyState key, byte[][] names, Reply ofMissing, Func<Item, (Reply Reply, Item? Field)> change)
    {
        Collection read = key.As(CollectionType.Hash), hash = read;
        Reply replies = key.BoundedArray(names.Select(Change));

        // A whole value has no place for an expiry.
        if (!ReferenceEquals(hash, read))
            key.Store(hash.AsStructured());
        return replies;

        Reply Change(byte[] name)
        {
            if (hash[name] is not { } field)
                return ofMissing;
            (Reply reply, Item? changed) = change(field);
            hash = ReferenceEquals(changed, field) ? hash : hash.With((name, changed));
            return reply;
        }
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
