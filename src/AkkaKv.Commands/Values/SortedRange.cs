using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>A member of a sorted set.</summary>
internal readonly record struct Scored(byte[] Name, double Score);

internal enum RangeKind
{
    Rank,
    Score,
    Name,
}

/// <summary>The part of a sorted set that the arguments of ZRANGE and its relatives select.</summary>
/// <param name="Kind">Null while an option may still choose it; then it means ranks.</param>
/// <param name="IsReversed">Null while an option may still choose it.</param>
internal sealed record SortedRange(RangeKind? Kind, bool? IsReversed)
{
    public bool HasScores { get; private init; }

    private (long Offset, long Count) Limit { get; init; } = (0, -1);

    /// <summary>By score; the order of the names is kept among equal scores.</summary>
    public static IEnumerable<Scored> Ordered(Collection set) =>
        set.Members.Select(static one => new Scored(one.Key, one.Value.Score)).OrderBy(static member => member.Score);

    /// <param name="first">The position of the first option.</param>
    public SortedRange WithOptions(Request request, int first)
    {
        SortedRange range = this;
        for (int at = first; at < request.Count; at++)
        {
            range = request.Keyword(at) switch
            {
                "withscores" when request.Name != "zrangestore" => range with { HasScores = true },
                "limit" when at + 2 < request.Count => range with { Limit = (request.Integer(++at), request.Integer(++at)) },
                "rev" when range.IsReversed is null => range with { IsReversed = true },
                "byscore" when range.Kind is null => range with { Kind = RangeKind.Score },
                "bylex" when range.Kind is null => range with { Kind = RangeKind.Name },
                _ => throw RedisException.Syntax,
            };
        }

        if (range is { Limit.Count: not -1, Kind: null or RangeKind.Rank })
            throw new RedisException("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        return range is { HasScores: true, Kind: RangeKind.Name }
            ? throw new RedisException("ERR syntax error, WITHSCORES not supported in combination with BYLEX")
            : range;
    }

    /// <param name="at">The position of the first of the two bounds.</param>
    public Scored[] Select(KeyState key, Request request, int at)
    {
        if (Kind is null or RangeKind.Rank)
        {
            (long first, long last) = (request.Integer(at), request.Integer(at + 1));
            Scored[] all = [.. InOrder(key)];
            (int start, int count) = ListCommands.RanksOf(first, last, all.Length);
            return all[start..(start + count)];
        }

        (byte[] min, byte[] max) = IsReversed is true ? (request[at + 1], request[at]) : (request[at], request[at + 1]);
        (Func<Scored, bool> isAbove, Func<Scored, bool> isBelow) = (BoundOf(min, side: 1), BoundOf(max, side: -1));
        return [.. InOrder(key).Where(member => Limit.Offset >= 0 && isAbove(member) && isBelow(member))
            .Skip(int.CreateSaturating(Limit.Offset)).Take(Limit.Count < 0 ? int.MaxValue : int.CreateSaturating(Limit.Count))];
    }

    private IEnumerable<Scored> InOrder(KeyState key) =>
        Ordered(key.As(CollectionType.SortedSet)) is var members && IsReversed is true ? members.Reverse() : members;

    /// <param name="side">1 for a lower bound, -1 for an upper one.</param>
    private Func<Scored, bool> BoundOf(byte[] text, int side)
    {
        bool isOpen = text is [(byte)'(', ..];
        Func<Scored, int> compare = (Kind, text) switch
        {
            (RangeKind.Score, _) when Score.Parse(text.AsSpan(isOpen ? 1 : 0), "ERR min or max is not a float") is var bound =>
                member => member.Score.CompareTo(bound),
            (_, [(byte)'-']) => static _ => 1,
            (_, [(byte)'+']) => static _ => -1,
            (_, [(byte)'(' or (byte)'[', .. var bound]) => member => BytesComparer.Instance.Compare(member.Name, bound),
            _ => throw new RedisException("ERR min or max not valid string range item"),
        };
        return member => side * Math.Sign(compare(member)) >= (isOpen ? 1 : 0);
    }
}
