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
    public IEnumerable<Scored> Select(KeyState key, Request request, int at) => Select(key, RanksOf(key, request, at));

    public IEnumerable<Scored> Select(KeyState key, (int Start, int Count) ranks) =>
        MembersOf(key).Range(ranks.Start, ranks.Count, IsReversed is true).Select(static one => new Scored(one.Name, one.Item.Score));

    /// <param name="at">The position of the first of the two bounds.</param>
    public (int Start, int Count) RanksOf(KeyState key, Request request, int at)
    {
        bool isReversed = IsReversed is true;
        if (Kind is null or RangeKind.Rank)
            return RanksIn(request.Integer(at), request.Integer(at + 1), MembersOf(key).Count);

        // Redis reports a malformed bound before a wrong type.
        Func<Sequence, int> lower = BoundOf(request[isReversed ? at + 1 : at], isUpper: false);
        Func<Sequence, int> upper = BoundOf(request[isReversed ? at : at + 1], isUpper: true);
        return Limited(lower(MembersOf(key)), upper(MembersOf(key)));
    }

    /// <summary>For a range of ranks, in a set of this size.</summary>
    public (int Start, int Count) RanksIn(long start, long stop, int size)
    {
        (int first, int length) = ListCommands.RanksOf(start, stop, size);
        return (IsReversed is true ? size - first - length : first, length);
    }

    /// <summary>For a caller without a <see cref="Sequence"/>: whether a member is before the start of the range, or its end.</summary>
    public Func<Scored, bool> IsBefore(Request request, int at, bool isUpper)
    {
        byte[] text = request[isUpper == (IsReversed is true) ? at : at + 1];
        _ = BoundOf(text, isUpper);
        bool isOpen = text is [(byte)'(', ..];
        return member => (isOpen != isUpper ? 1 : 0) > (Kind, text) switch
        {
            (RangeKind.Score, _) => member.Score.CompareTo(Score.Parse(text.AsSpan(isOpen ? 1 : 0))),
            (_, [(byte)'-']) => 1,
            (_, [(byte)'+']) => -1,
            _ => member.Name.AsSpan().SequenceCompareTo(text.AsSpan(1)),
        };
    }

    /// <summary>Applies LIMIT to the ranks between the bounds.</summary>
    public (int Start, int Count) Limited(int start, int end)
    {
        if (Limit.Offset < 0 || Limit.Offset >= end - start)
            return (0, 0);
        int offset = (int)Limit.Offset, count = (int)Math.Min(end - start - offset, Limit.Count < 0 ? int.MaxValue : Limit.Count);
        return (IsReversed is true ? end - offset - count : start + offset, count);
    }

    private static Sequence MembersOf(KeyState key) => key.As(CollectionType.SortedSet).ByScore;

    // As in Redis, a range of names is defined only where the names ascend with the ranks, as they do among equal scores.
    private static int RankOfName(Sequence members, byte[] name)
    {
        (int low, int high) = (0, members.Count);
        if (high > 0 && members.Range(0, 1).First().Item.Score is var score && members.RankOf(SortKey.Above(score)) == high)
            return members.RankOf(SortKey.Of(score, name));
        while (low < high)
        {
            int middle = (low + high) / 2;
            bool isBelow = BytesComparer.Instance.Compare(members.Range(middle, 1).First().Name, name) < 0;
            (low, high) = isBelow ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <returns>Finds the rank at which the range begins, or ends.</returns>
    private Func<Sequence, int> BoundOf(byte[] text, bool isUpper)
    {
        bool isOpen = text is [(byte)'(', ..], isPastEqual = isOpen != isUpper;
        return (Kind, text) switch
        {
            (RangeKind.Score, _) when Score.Parse(text.AsSpan(isOpen ? 1 : 0), "ERR min or max is not a float") is var score =>
                members => members.RankOf(isPastEqual ? SortKey.Above(score) : SortKey.Of(score, [])),
            (_, [(byte)'-']) => static _ => 0,
            (_, [(byte)'+']) => static members => members.Count,
            (_, [(byte)'(' or (byte)'[', .. var name]) => members => RankOfName(members, isPastEqual ? [.. name, 0] : name),
            _ => throw new RedisException("ERR min or max not valid string range item"),
        };
    }
}
