using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The commands on the members of a set. <see cref="CombiningCommands"/> has its algebra.</summary>
internal static class SetCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Read("scard", 2, static (key, _) => SetOf(key).Count),
        KeyCommand.Read("smembers", 2, ShowAll),
        KeyCommand.Read("sismember", 3, static (key, request) => Has(key, request[2])),
        KeyCommand.Read("smismember", -3, static (key, request) => Reply.Array([.. request.Parts.Skip(2).Select(name => Has(key, name))])),
        KeyCommand.Write("sadd", -3, static (key, request) => Add(key, request.Parts.AsSpan(2))),
        KeyCommand.Write("srem", -3, static (key, request) => key.Remove(CollectionType.Set, request.Parts.Skip(2))),
        KeyCommand.Write("spop", -2, Pop),
        KeyCommand.Write("smove", 4, Move, keys: (1, 2, 1)),
    ];

    private static Collection SetOf(KeyState key) => key.As(CollectionType.Set);

    private static Reply Has(KeyState key, byte[] name) => SetOf(key)[name] is null ? 0 : 1;

    private static Reply ShowAll(KeyState key, Request request)
    {
        var set = Walk.Through(key, SetOf(key));
        return key.Resp.Set(key.Bulks(set.Count, set.Members.Select(static member => member.Name)));
    }

    // Without a primary, a member that exists is written again, so that it survives a concurrent removal.
    private static int Add(KeyState key, params ReadOnlySpan<byte[]> names)
    {
        Collection set = SetOf(key);
        var members = new (byte[], Item?)[names.Length];
        for (int at = 0; at < names.Length; at++)
            members[at] = (names[at], (key.IsOrdered ? set[names[at]] : null) ?? new Item([]));
        Collection changed = set.With(members);
        return key.IsOrdered && changed.Count == set.Count ? 0 : key.Store(changed) - set.Count;
    }

    private static Reply Pop(KeyState key, Request request)
    {
        if (request.Count > 3)
            throw RedisException.Syntax;
        int count = request.Count == 3 ? int.CreateSaturating(request.Natural(2)) : 1;
        PieceSteps.RequireFew(key, SetOf(key), count);
        byte[][] taken = [.. key.Collect(key.Sample(SetOf(key), count)).Select(static member => member.Name)];
        key.Remove(CollectionType.Set, taken);
        return request.Count == 3 ? key.Resp.Set(Reply.Bulks(taken)) : key.Resp.BulkOrNull(taken.FirstOrDefault());
    }

    private static Reply Move(KeyLookup keys, Request request)
    {
        (KeyState source, KeyState target) = (keys(request[1]), keys(request[2]));
        if (source.Value is null)
            return 0;
        _ = SetOf(target);
        if (source == target || SetOf(source)[request[3]] is null)
            return Has(source, request[3]);
        Add(target, request[3]);
        return source.Remove(CollectionType.Set, [request[3]]);
    }
}
