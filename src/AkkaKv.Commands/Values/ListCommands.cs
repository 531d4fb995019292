using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The commands on one list. <see cref="PopCommands"/> has those on several.</summary>
internal static class ListCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Read("llen", 2, static (key, _) => ListOf(key).Count),
        KeyCommand.Read("lrange", 4, ShowRange),
        KeyCommand.Read("lindex", 3, static (key, request) => key.Resp.BulkOrNull(
            key.Value is not null && IndexOf(ListOf(key), request) is { } index ? ListOf(key).Range(index, 1).First().Item.Value : null)),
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
        KeyCommand.Write("ltrim", 4, Trim),
    ];

    public static Collection ListOf(KeyState key) => key.As(CollectionType.List);

    /// <summary>Removes elements at an end, and returns them from that end on.</summary>
    public static byte[][] Take(KeyState key, long wanted, bool isLeft)
    {
        Collection list = ListOf(key);
        int count = (int)Math.Min(wanted, list.Count), start = isLeft ? 0 : list.Count - count;
        List<Member> taken = key.Collect(list.Range(start, count, isReversed: !isLeft));
        Keep(key, list.Splice(start, count));
        return [.. taken.Select(static element => element.Item.Value)];
    }

    /// <summary>The part between two ranks, both included. Negative ranks count from the end.</summary>
    public static (int Start, int Count) RanksOf(long first, long last, int length) =>
        last < -length ? (0, 0) : StringCommands.RangeOf(first, last, length);

    // Returns the number of removed elements.
    private static int Keep(KeyState key, Collection kept) =>
        ListOf(key).Count is var count && kept.Count < count ? count - key.Store(kept) : 0;

    private static Reply ShowRange(KeyState key, Request request)
    {
        (int start, int count) = RanksOf(request.Integer(2), request.Integer(3), ListOf(key).Count);
        return key.Bulks(count, ListOf(key).Range(start, count).Select(static element => element.Item.Value));
    }

    private static Reply Trim(KeyState key, Request request)
    {
        (int start, int count) = RanksOf(request.Integer(2), request.Integer(3), ListOf(key).Count);
        Keep(key, ListOf(key).Splice([new(0, start, []), new(start + count, ListOf(key).Count - start - count, [])]));
        return Reply.Ok;
    }

    private static int? IndexOf(Collection items, Request request) =>
        request.Integer(2) is var index && index >= -items.Count && index < items.Count ? (int)(index + items.Count) % items.Count : null;

    private static Reply Push(KeyState key, Request request)
    {
        IEnumerable<Item> added = request.Parts.Skip(2).Select(static value => new Item(value));
        Collection list = ListOf(key);
        return key.Store(request.Name[0] == 'l' ? list.Splice(0, 0, added.Reverse()) : list.Splice(list.Count, 0, added));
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
        Collection items = key.Value is null ? throw new RedisException("ERR no such key") : ListOf(key);
        key.Store(items.Splice(IndexOf(items, request) ?? throw new RedisException("ERR index out of range"), 1, new Item(request[3])));
        return Reply.Ok;
    }

    private static Reply Insert(KeyState key, Request request)
    {
        int offset = request.Keyword(2) switch { "before" => 0, "after" => 1, _ => throw RedisException.Syntax };
        Collection items = ListOf(key);
        int pivot = Matches(items, request[3], isReversed: false, lengthMax: 0).FirstOrDefault(-1);
        return pivot >= 0 ? key.Store(items.Splice(pivot + offset, 0, new Item(request[4]))) : items.Count == 0 ? 0 : -1;
    }

    private static Reply Remove(KeyState key, Request request)
    {
        long count = request.Integer(2);
        Collection items = ListOf(key);
        int[] removed = [.. Matches(items, request[3], isReversed: count < 0, lengthMax: 0).Take(LimitOf(count))];
        KeyState.RequireRemovable(removed.Length);
        return Keep(key, items.Splice([.. removed.Order().Select(static index => new ListRange(index, 1, []))]));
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

        Reply[] found = [.. Matches(ListOf(key), request[2], rank < 0, lengthMax).Skip(LimitOf(rank) - 1).Take(LimitOf(count ?? 1))];
        return count is null ? found.FirstOrDefault(key.Resp.Null) : key.BoundedArray(found);
    }

    private static IEnumerable<int> Matches(Collection items, byte[] value, bool isReversed, long lengthMax) =>
        items.Range(0, items.Count, isReversed).Select(static element => element.Item).Take(LimitOf(lengthMax)).Index()
            .Where(one => one.Item.Value.SequenceEqual(value)).Select(one => isReversed ? items.Count - 1 - one.Index : one.Index);

    // The magnitude of a count, of which 0 means all.
    private static int LimitOf(long count) => count == 0 ? int.MaxValue : int.CreateSaturating(Int128.Abs(count));
}
