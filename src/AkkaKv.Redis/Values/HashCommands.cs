using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Values;

/// <summary>A hash is one value: its fields and their values in turn, in the order of their creation.</summary>
internal static class HashCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Read("hget", 3, static (key, request) => key.Resp.BulkOrNull(FieldsOf(key).GetValueOrDefault(request[2]))),
        KeyCommand.Read("hmget", -3, GetSeveral),
        KeyCommand.Read("hgetall", 2, static (key, _) => key.Resp.Map([.. key.Items(StoredValue.Hash).Select(item => Reply.Bulk(item))])),
        KeyCommand.Read("hlen", 2, static (key, _) => FieldsOf(key).Count),
        KeyCommand.Read("hexists", 3, static (key, request) => FieldsOf(key).ContainsKey(request[2]) ? 1 : 0),
        KeyCommand.Read("hkeys", 2, static (key, _) => Reply.Bulks(FieldsOf(key).Keys)),
        KeyCommand.Read("hvals", 2, static (key, _) => Reply.Bulks(FieldsOf(key).Values)),
        KeyCommand.Write("hset", -4, Set),
        KeyCommand.Write("hmset", -4, Set),
        KeyCommand.Write("hsetnx", 4, static (key, request) => FieldsOf(key).ContainsKey(request[2]) ? 0 : Set(key, request)),
        KeyCommand.Write("hdel", -3, Delete),
        KeyCommand.Write("hincrby", 4, Increment),
    ];

    private static Reply GetSeveral(KeyState key, Request request)
    {
        OrderedDictionary<byte[], byte[]> fields = FieldsOf(key);
        return key.BoundedArray(request.Parts.Skip(2).Select(name => key.Resp.BulkOrNull(fields.GetValueOrDefault(name))));
    }

    private static Reply Set(KeyState key, Request request)
    {
        if (request.Count % 2 == 1)
            throw RedisException.Arity(request.Name);
        OrderedDictionary<byte[], byte[]> fields = FieldsOf(key);
        int before = fields.Count;
        Store(key, With(fields, request.Parts.AsSpan(2)));
        return request.Name == "hmset" ? Reply.Ok : fields.Count - before;
    }

    private static Reply Delete(KeyState key, Request request)
    {
        OrderedDictionary<byte[], byte[]> fields = FieldsOf(key);
        HashSet<byte[]> deleted = request.Parts.Skip(2).Where(fields.ContainsKey).ToHashSet(BytesComparer.Instance);
        if (deleted.Count > 0)
            Store(key, fields.Where(pair => !deleted.Contains(pair.Key)));
        return deleted.Count;
    }

    private static Reply Increment(KeyState key, Request request)
    {
        (long amount, long number) = (request.Integer(3), 0);
        OrderedDictionary<byte[], byte[]> fields = FieldsOf(key);
        if (fields.TryGetValue(request[2], out byte[]? present) && !Request.TryParseInteger(present, out number))
            throw new RedisException("ERR hash value is not an integer");
        number = NumberCommands.Add(number, amount);
        Store(key, With(fields, [request[2], Request.Digits(number)]));
        return number;
    }

    private static OrderedDictionary<byte[], byte[]> FieldsOf(KeyState key) =>
        With(new(BytesComparer.Instance), key.Items(StoredValue.Hash));

    private static OrderedDictionary<byte[], byte[]> With(OrderedDictionary<byte[], byte[]> fields, ReadOnlySpan<byte[]> pairs)
    {
        for (int at = 0; at < pairs.Length; at += 2)
            fields[pairs[at]] = pairs[at + 1];
        return fields;
    }

    private static void Store(KeyState key, IEnumerable<KeyValuePair<byte[], byte[]>> fields) =>
        key.SetItems(StoredValue.Hash, [.. fields.SelectMany(static pair => new[] { pair.Key, pair.Value })]);
}
