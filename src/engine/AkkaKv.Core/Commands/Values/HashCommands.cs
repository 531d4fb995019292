using System.Text;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>A hash is a map. A field that HINCRBY has created is a counter; the others are registers.</summary>
internal static class HashCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Read("hget", 3, static (key, request) => key.Resp.BulkOrNull(HashOf(key)[request[2]]?.Value)),
        KeyCommand.Read("hmget", -3, GetSeveral),
        KeyCommand.Read("hgetall", 2, GetAll),
        KeyCommand.Read("hlen", 2, static (key, _) => HashOf(key).Count),
        KeyCommand.Read("hstrlen", 3, static (key, request) => HashOf(key)[request[2]]?.Value.Length ?? 0),
        KeyCommand.Read("hexists", 3, static (key, request) => HashOf(key)[request[2]] is null ? 0 : 1),
        KeyCommand.Read("hkeys", 2, static (key, _) => Show(key, ('*', 1), static (output, name, _) => output.Bulk(name))),
        KeyCommand.Read("hvals", 2, static (key, _) => Show(key, ('*', 1), static (output, _, value) => output.Bulk(value))),
        KeyCommand.Write("hset", -4, Set),
        KeyCommand.Write("hmset", -4, Set),
        KeyCommand.Write("hsetnx", 4, static (key, request) => HashOf(key)[request[2]] is null ? Set(key, request) : 0),
        KeyCommand.Write("hdel", -3, static (key, request) => key.Remove(CollectionType.Hash, request.Parts.Skip(2))),
        KeyCommand.Write("hincrby", 4, Increment),
        KeyCommand.Write("hincrbyfloat", 4, IncrementByFloat),
    ];

    private static Collection HashOf(KeyState key) => key.As(CollectionType.Hash);

    private static Reply Show(KeyState key, (char Type, int Items) header, MemberWriter write)
    {
        Collection hash = HashOf(key);
        return Walk.Show(key, hash, (0, hash.Count), header, write);
    }

    private static Reply GetAll(KeyState key, Request request) =>
        Show(key, key.Resp.IsThree ? ('%', 1) : ('*', 2), static (output, name, value) =>
        {
            output.Bulk(name);
            output.Bulk(value);
        });

    private static Reply GetSeveral(KeyState key, Request request)
    {
        Collection hash = HashOf(key);
        return key.BoundedArray(request.Parts.Skip(2).Select(name => key.Resp.BulkOrNull(hash[name]?.Value)));
    }

    private static Reply Set(KeyState key, Request request)
    {
        if (request.Count % 2 == 1)
            throw RedisException.Arity(request.Name);
        Collection hash = HashOf(key);
        var fields = new (byte[], Item?)[(request.Count / 2) - 1];
        for (int at = 0; at < fields.Length; at++)
            fields[at] = (request[2 + (2 * at)], new Item(request[3 + (2 * at)]));
        int count = key.Store(hash.With(fields));
        return request.Name == "hmset" ? Reply.Ok : count - hash.Count;
    }

    private static Reply Increment(KeyState key, Request request)
    {
        (long amount, long number) = (request.Integer(3), 0);
        Collection hash = HashOf(key);
        Item? present = hash[request[2]];
        if (present is not null && !Request.TryParseInteger(present.Value, out number))
            throw new RedisException("ERR hash value is not an integer");
        number = NumberCommands.Add(number, amount);
        Item changed = present switch
        {
            null => Item.CounterOf(number),
            { IsCounter: true } => present.CountedTo(number),
            _ => present.ReplacedBy(Request.Digits(number)),
        };
        key.Store(hash.With((request[2], changed)));
        return number;
    }

    private static Reply IncrementByFloat(KeyState key, Request request)
    {
        _ = Score.Parse(request[3]);
        Collection hash = HashOf(key);
        Item present = hash[request[2]] ?? new Item([(byte)'0']);
        _ = Score.Parse(present.Value, "ERR hash value is not a float");
        string sum = NumberCommands.AddFloats(present.Value, request[3]);
        key.Store(hash.With((request[2], present.ReplacedBy(Encoding.ASCII.GetBytes(sum)))));
        return sum;
    }
}
