using System.Collections.Immutable;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The commands on one list. <see cref="PopCommands"/> has those on several.</summary>
internal static class ListCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Read("llen", 2, static (key, _) => ItemsOf(key).Count),
        KeyCommand.Read("lrange", 4, static (key, request) => Reply.Bulks(RangeOf(key, request).Select(static item => item.Value))),
        KeyCommand.Read("lindex", 3, static (key, request) =>
            key.Resp.BulkOrNull(key.Value is not null && IndexOf(ItemsOf(key), request) is { } index ? ItemsOf(key)[index].Value : null)),
        KeyCommand.Read("lpos", -3, Find),
        KeyCommand.Write("rpush", -3, Push),
        KeyCommand.Write("lpush", -3, Push),
        KeyCommand.Write("rpushx", -3, static (key, request) => key.Value is null ? 0 : Push(key, request)),
        KeyCommand.Write("lpushx", -3, static (key, request) => key.Value is null ? 0 : Push(key, request)),
        KeyCommand.Write("lpop", -2, Pop),
        KeyCommand.Write("rpop", -2, Pop),
        KeyCommand.Write("lset", 4, Set),
        KeyCommand.Write("linsert", 5, Insert),
        KeyCommand.Write("lrem", 4, Remove),
        KeyCommand.Write("ltrim", 4, static (key, request) =>
        {
            Keep(key, RangeOf(key, request));
            return Reply.Ok;
        }),
    ];

    public static ImmutableList<Item> ItemsOf(KeyState key) => key.As(CollectionType.List).Elements;

    /// <returns>The new length.</returns>
    public static int Store(KeyState key, ImmutableList<Item> items) => key.Store(key.As(CollectionType.List).WithElements(items));

    /// <summary>Removes elements at an end, and returns them from that end on.</summary>
    public static byte[][] Take(KeyState key, long wanted, bool isLeft)
    {
        ImmutableList<Item> items = ItemsOf(key);
        int count = (int)Math.Min(wanted, items.Count), start = isLeft ? 0 : items.Count - count;
        Keep(key, items.RemoveRange(start, count));
        ImmutableList<Item> taken = items.GetRange(start, count);
        return [.. (isLeft ? taken : taken.Reverse()).Select(static item => item.Value)];
    }

    /// <summary>The part between two ranks, both included. Negative ranks count from the end.</summary>
    public static (int Start, int Count) RanksOf(long first, long last, int length) =>
        last < -length ? (0, 0) : StringCommands.RangeOf(first, last, length);

    // Returns the number of removed elements.
    private static int Keep(KeyState key, ImmutableList<Item> kept) =>
        ItemsOf(key).Count is var count && kept.Count < count ? count - Store(key, kept) : 0;

    private static ImmutableList<Item> RangeOf(KeyState key, Request request)
    {
        (long first, long last) = (request.Integer(2), request.Integer(3));
        ImmutableList<Item> items = ItemsOf(key);
        (int start, int count) = RanksOf(first, last, items.Count);
        return items.GetRange(start, count);
    }

    private static int? IndexOf(ImmutableList<Item> items, Request request) =>
        request.Integer(2) is var index && index >= -items.Count && index < items.Count ? (int)(index + items.Count) % items.Count : null;

    private static Reply Push(KeyState key, Request request)
    {
        IEnumerable<Item> added = request.Parts.Skip(2).Select(static value => new Item(value));
        return Store(key, request.Name[0] == 'l' ? ItemsOf(key).InsertRange(0, added.Reverse()) : ItemsOf(key).AddRange(added));
    }

    private static Reply Pop(KeyState key, Request request)
    {
        if (request.Count > 3)
            throw RedisException.Arity(request.Name);
        long wanted = request.Count == 3 ? request.Natural(2) : 1;
        if (key.Value is null)
            return request.Count == 3 ? key.Resp.NullArray : key.Resp.Null;
        byte[][] taken = Take(key, wanted, isLeft: request.Name == "lpop");
        return request.Count == 3 ? Reply.Bulks(taken) : key.Resp.BulkOrNull(taken.FirstOrDefault());
    }

    private static Reply Set(KeyState key, Request request)
    {
        ImmutableList<Item> items = key.Value is null ? throw new RedisException("ERR no such key") : ItemsOf(key);
        Store(key, items.SetItem(IndexOf(items, request) ?? throw new RedisException("ERR index out of range"), new Item(request[3])));
        return Reply.Ok;
    }

    private static Reply Insert(KeyState key, Request request)
    {
        int offset = request.Keyword(2) switch { "before" => 0, "after" => 1, _ => throw RedisException.Syntax };
        ImmutableList<Item> items = ItemsOf(key);
        int pivot = items.FindIndex(item => item.Value.SequenceEqual(request[3]));
        return pivot >= 0 ? Store(key, items.Insert(pivot + offset, new Item(request[4]))) : items.IsEmpty ? 0 : -1;
    }

    private static Reply Remove(KeyState key, Request request)
    {
        long count = request.Integer(2);
        ImmutableList<Item> items = ItemsOf(key);
        HashSet<int> removed = [.. Matches(items, request[3], isReversed: count < 0, lengthMax: 0).Take(LimitOf(count))];
        return Keep(key, [.. items.Where((_, index) => !removed.Contains(index))]);
    }

    private static Reply Find(KeyState key, Request request)
    {
        (long rank, long? count, long lengthMax) = (1, null, 0);
        for (int at = 3; at < request.Count; at += 2)
        {
            switch (at + 1 < request.Count ? request.Keyword(at) : "")
            {
                case "rank" when request.Integer(at + 1) == 0:
                    throw new RedisException("ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... "
                        + "or use negative to start from the end of the list");
                case "rank": rank = request.Integer(at + 1); break;
                case "count": count = request.Natural(at + 1, "ERR COUNT can't be negative"); break;
                case "maxlen": lengthMax = request.Natural(at + 1, "ERR MAXLEN can't be negative"); break;
                default: throw RedisException.Syntax;
            }
        }

        Reply[] found = [.. Matches(ItemsOf(key), request[2], rank < 0, lengthMax).Skip(LimitOf(rank) - 1).Take(LimitOf(count ?? 1))];
        return count is null ? found.FirstOrDefault(key.Resp.Null) : Reply.Array(found);
    }

    private static IEnumerable<int> Matches(ImmutableList<Item> items, byte[] value, bool isReversed, long lengthMax) =>
        (isReversed ? items.Index().Reverse() : items.Index()).Take(LimitOf(lengthMax))
            .Where(one => one.Item.Value.SequenceEqual(value)).Select(static one => one.Index);

    // The magnitude of a count, of which 0 means all.
    private static int LimitOf(long count) => count == 0 ? int.MaxValue : int.CreateSaturating(Int128.Abs(count));
}
