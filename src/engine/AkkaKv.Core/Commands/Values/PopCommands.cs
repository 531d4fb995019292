using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Commands that take elements from one of several keys, or move one. Here they never wait: their caller repeats them.</summary>
internal static class PopCommands
{
    public static KeyCommand[] All =>
    [
        Move("lmove", 5), Move("rpoplpush", 3),
        Move("blmove", 6) with { TimeoutIndex = -1 }, Move("brpoplpush", 4) with { TimeoutIndex = -1 },
        PopOne("blpop", static key => [Reply.Bulk(ListCommands.Take(key, 1, isLeft: true)[0])]),
        PopOne("brpop", static key => [Reply.Bulk(ListCommands.Take(key, 1, isLeft: false)[0])]),
        PopOne("bzpopmin", static key => SortedSetCommands.Take(key, 1, isLowest: true)[0]),
        PopOne("bzpopmax", static key => SortedSetCommands.Take(key, 1, isLowest: false)[0]),
        PopMany("lmpop", 1), PopMany("zmpop", 1),
        PopMany("blmpop", 2) with { TimeoutIndex = 1 }, PopMany("bzmpop", 2) with { TimeoutIndex = 1 },
    ];

    public static bool IsMove(Request request) => request.Name is "lmove" or "blmove" or "rpoplpush" or "brpoplpush";

    /// <summary>The ends of the lists at which an LMOVE or one of its relatives takes and puts.</summary>
    public static (bool TakesLeft, bool PutsLeft) SidesOf(Request move) =>
        move.Count > 4 ? (IsLeft(move, 3), IsLeft(move, 4)) : (false, true);

    private static bool IsLeft(Request move, int at) =>
        move.Keyword(at) switch { "left" => true, "right" => false, _ => throw RedisException.Syntax };

    private static KeyCommand Move(string name, int arity) => KeyCommand.Write(name, arity, Rotate, keys: (1, 2, 1)) with
    {
        Attempts = static request => [request],
    };

    // Both names are of one list. A move between two is a transaction of a push and a pop.
    private static Reply Rotate(KeyLookup keys, Request request)
    {
        ((bool takesLeft, bool putsLeft), KeyState key) = (SidesOf(request), keys(request[1]));
        Collection items = ListCommands.ListOf(key);
        if (items.Count == 0)
            return key.Resp.Null;
        int index = takesLeft ? 0 : items.Count - 1;
        Item moved = items.Range(index, 1).First().Item;
        key.Store(items.Splice(index, 1).Splice(putsLeft ? 0 : items.Count - 1, 0, moved));
        return Reply.Bulk(moved.Value);
    }

    private static KeyCommand PopOne(string name, Func<KeyState, Reply[]> take) =>
        KeyCommand.Write(name, -3, (keys, request) => FromFirst(keys, request.Parts[1..^1], take), keys: (1, -2, 1)) with
        {
            TimeoutIndex = -1,
            Attempts = static request => request.Parts[1..^1].Select(key => new Request(request[0], key, request.Parts[^1])),
        };

    /// <param name="countIndex">The position of the number of keys.</param>
    private static KeyCommand PopMany(string name, int countIndex) =>
        KeyCommand.Write(name, -3 - countIndex, (keys, request) => TakeMany(keys, request, countIndex), keys: default) with
        {
            KeyCountIndex = countIndex,
            Attempts = request => request.Counted(countIndex).Select(key => new Request(
            [
                .. request.Parts[..countIndex], [(byte)'1'], key, .. request.Parts[(countIndex + 1 + (int)request.Integer(countIndex))..],
            ])),
        };

    private static Reply TakeMany(KeyLookup keys, Request request, int countIndex)
    {
        byte[][] names = request.Counted(countIndex);
        int at = countIndex + 1 + names.Length;
        bool isList = request.Name.EndsWith("lmpop", StringComparison.Ordinal), isFirst = request.Keyword(at) == (isList ? "left" : "min");
        if (!isFirst && request.Keyword(at) != (isList ? "right" : "max"))
            throw RedisException.Syntax;
        if (request.Count != at + 1 && (request.Count != at + 3 || request.Keyword(at + 1) != "count"))
            throw RedisException.Syntax;
        long count = request.Count == at + 1 ? 1 : request.Natural(at + 2, "ERR count should be greater than 0", min: 1);
        return FromFirst(keys, names, key =>
        {
            // A blocking form must not run again in pieces: it would return at once if the key had been emptied meanwhile.
            if (WalkSteps.IsEdit(request))
                PieceSteps.RequireFew(key, key.As(isList ? CollectionType.List : CollectionType.SortedSet), count);
            return isList
                ? [Reply.Bulks(ListCommands.Take(key, count, isFirst))]
                : [Reply.Array([.. SortedSetCommands.Take(key, count, isFirst).Select(static pair => Reply.Array(pair))])];
        });
    }

    private static Reply FromFirst(KeyLookup keys, byte[][] names, Func<KeyState, Reply[]> take) =>
        Array.Find(names, name => keys(name).Value is not null) is { } found
            ? Reply.Array([Reply.Bulk(found), .. take(keys(found))])
            : keys(names[0]).Resp.NullArray;
}
