using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The commands on one list. <see cref="PopCommands"/> has those on several.</summary>
internal static class ListCommands
{
    private const string InsertAtName = "kv.linsert";
    private const string RemoveAtName = "kv.lremove";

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
        KeyCommand.Write(InsertAtName, 4, InsertAt) with { IsInternal = true },
        KeyCommand.Write(RemoveAtName, -3, RemoveAt) with { IsInternal = true },
    ];

    public static Collection ListOf(KeyState key) => key.As(CollectionType.List);

    /// <summary>An LINSERT whose pivot is known.</summary>
    public static Request InsertRequest(Request insert, int pivot) =>
        Request.Of(InsertAtName, insert[1], Request.Digits(PlaceBeside(pivot, insert)), insert[4]);

    /// <summary>Removes the elements at these indexes, and replies with their number.</summary>
    public static Request RemoveRequest(ReadOnlyMemory<byte> key, IEnumerable<int> indexes) =>
        Request.Of(RemoveAtName, [key.ToArray(), .. indexes.Select(Request.Digits)]);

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
        (int Start, int Count) range = RanksOf(request.Integer(2), request.Integer(3), ListOf(key).Count);
        return Walk.Show(key, ListOf(key), range, ('*', 1), static (output, _, value) => output.Bulk(value));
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
        PieceSteps.RequireFew(key, ListOf(key), wanted);
        byte[][] taken = Take(key, wanted, isLeft: request.Name == "lpop");
        return request.Count == 3 ? Reply.Bulks(taken) : key.Resp.BulkOrNull(taken.FirstOrDefault());
    }

    private static Reply Set(KeyState key, Request request)
    {
        Collection items = key.Value is null ? throw new RedisException("ERR no such key") : ListOf(key);
        key.Store(items.Splice(IndexOf(items, request) ?? throw new RedisException("ERR index out of range"), 1, new Item(request[3])));
        return Reply.Ok;
    }

    private static Reply Insert(KeyState key, Request request) => ListSearch.Of(request).RunOn(key).ToArray() is [var pivot]
        ? key.Store(ListOf(key).Splice(PlaceBeside(pivot, request), 0, new Item(request[4])))
        : ListOf(key).Count == 0 ? 0 : -1;

    private static int PlaceBeside(int pivot, Request insert) => insert.Keyword(2) == "after" ? pivot + 1 : pivot;

    private static Reply InsertAt(KeyState key, Request request) =>
        key.Store(ListOf(key).Splice(IndexAt(request, 2, ListOf(key).Count + 1), 0, new Item(request[3])));

    private static Reply Remove(KeyState key, Request request) => Without(key, [.. ListSearch.Of(request).RunOn(key)]);

    private static Reply RemoveAt(KeyState key, Request request) =>
        Without(key, [.. Enumerable.Range(2, request.Count - 2).Select(at => IndexAt(request, at, ListOf(key).Count)).Distinct()]);

    private static int IndexAt(Request step, int at, int end) =>
        step.Natural(at) is var index && index < end ? (int)index : throw new RedisException("ERR index out of range");

    private static int Without(KeyState key, int[] indexes)
    {
        KeyState.RequireRemovable(indexes.Length);
        return Keep(key, ListOf(key).Splice([.. indexes.Order().Select(static index => new ListRange(index, 1, []))]));
    }

    private static Reply Find(KeyState key, Request request)
    {
        var search = ListSearch.Of(request);
        Reply[] found = [.. search.RunOn(key)];
        return search.HasCount ? key.BoundedArray(found) : found.FirstOrDefault(key.Resp.Null);
    }
}
