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
        // Both names are of one set. A move between two is a transaction of an addition and a removal.
        KeyCommand.Write("smove", 4, static (keys, request) => Has(keys(request[1]), request[3]), keys: (1, 2, 1)),
    ];

    private static Collection SetOf(KeyState key) => key.As(CollectionType.Set);

    private static Reply Has(KeyState key, byte[] name) => SetOf(key)[name] is null ? 0 : 1;

    private static Reply ShowAll(KeyState key, Request request)
    {
        Collection set = SetOf(key);
        return Walk.Show(key, set, (0, set.Count), (key.Resp.IsThree ? '~' : '*', 1), static (output, name, _) => output.Bulk(name));
    }

    // Without a leader, a member that exists is written again, so that it survives a concurrent removal.
    private static int Add(KeyState key, ReadOnlySpan<byte[]> names)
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
}
