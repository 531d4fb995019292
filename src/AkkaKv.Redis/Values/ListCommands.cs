using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Values;

/// <summary>A list is one value.</summary>
internal static class ListCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Read("llen", 2, static (key, _) => ItemsOf(key).Length),
        KeyCommand.Read("lrange", 4, Range),
        KeyCommand.Read("lindex", 3, ItemAt),
        KeyCommand.Write("rpush", -3, static (key, request) => Store(key, [.. ItemsOf(key), .. request.Parts.Skip(2)])),
        KeyCommand.Write("lpush", -3, static (key, request) => Store(key, [.. request.Parts.Skip(2).Reverse(), .. ItemsOf(key)])),
        KeyCommand.Write("lpop", -2, Pop),
        KeyCommand.Write("rpop", -2, Pop),
    ];

    private static Reply Range(KeyState key, Request request)
    {
        (long first, long last) = (request.Integer(2), request.Integer(3));
        byte[][] items = ItemsOf(key);
        (int start, int count) = StringCommands.RangeOf(first, last, items.Length);
        return Reply.Bulks(last < -items.Length ? [] : items.Skip(start).Take(count));
    }

    private static Reply ItemAt(KeyState key, Request request)
    {
        byte[][] items = ItemsOf(key);
        int index = items.Length == 0 ? 0 : int.CreateSaturating(request.Integer(2));
        return key.Resp.BulkOrNull(items.ElementAtOrDefault(index < 0 ? items.Length + index : index));
    }

    private static Reply Pop(KeyState key, Request request)
    {
        long wanted = 1;
        if (request.Count > 3)
            throw RedisException.Arity(request.Name);
        if (request.Count == 3 && (!Request.TryParseInteger(request[2], out wanted) || wanted < 0))
            throw new RedisException("ERR value is out of range, must be positive");
        byte[][] items = ItemsOf(key);
        if (items.Length == 0)
            return request.Count == 3 ? key.Resp.NullArray : key.Resp.Null;
        int count = (int)Math.Min(wanted, items.Length);
        bool isLeft = request.Name == "lpop";
        IEnumerable<byte[]> taken = isLeft ? items.Take(count) : items.TakeLast(count).Reverse();
        if (count > 0)
            Store(key, isLeft ? items[count..] : items[..^count]);
        return request.Count == 3 ? Reply.Bulks(taken) : Reply.Bulk(taken.First());
    }

    private static byte[][] ItemsOf(KeyState key) => key.Items(StoredValue.List);

    private static int Store(KeyState key, byte[][] items)
    {
        key.SetItems(StoredValue.List, items);
        return items.Length;
    }
}
