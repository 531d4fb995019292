using System.Collections.Frozen;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>A sorted set is a map whose registers are the scores.</summary>
internal static class SortedSetCommands
{
    /// <summary>The commands that list a range.</summary>
    public static IReadOnlyDictionary<string, SortedRange> Ranges { get; } = new SortedList<string, SortedRange>(StringComparer.Ordinal)
    {
        ["zrange"] = new(null, null), ["zrevrange"] = new(RangeKind.Rank, true),
        ["zrangebyscore"] = new(RangeKind.Score, false), ["zrevrangebyscore"] = new(RangeKind.Score, true),
        ["zrangebylex"] = new(RangeKind.Name, false), ["zrevrangebylex"] = new(RangeKind.Name, true),
    };

    private static readonly FrozenSet<string> OnlyIncrement = ["incr"];

    public static KeyCommand[] All =>
    [
        KeyCommand.Read("zcard", 2, static (key, _) => SetOf(key).Count),
        KeyCommand.Read("zscore", 3, static (key, request) => ScoreOf(key, request[2])),
        KeyCommand.Read("zmscore", -3, static (key, request) => key.BoundedArray(request.Parts.Skip(2).Select(one => ScoreOf(key, one)))),
        KeyCommand.Read("zrank", -3, Rank),
        KeyCommand.Read("zrevrank", -3, Rank),
        Count("zcount", RangeKind.Score), Count("zlexcount", RangeKind.Name),
        .. Ranges.Select(static form => Range(form.Key, form.Value)),
        Remove("zremrangebyrank"),
        Remove("zremrangebyscore"),
        Remove("zremrangebylex"),
        KeyCommand.Write("zadd", -4, Add),
        KeyCommand.Write("zincrby", 4, Add),
        KeyCommand.Write("zrem", -3, static (key, request) => key.Remove(CollectionType.SortedSet, request.Parts.Skip(2))),
        KeyCommand.Write("zpopmin", -2, Pop),
        KeyCommand.Write("zpopmax", -2, Pop),
        KeyCommand.Write("zrangestore", -5, StoreRange, keys: (1, 2, 1)),
    ];

    /// <summary>The form of the range that a command removes; null for other commands.</summary>
    public static SortedRange? RemovedBy(string name) => name switch
    {
        "zremrangebyrank" => new(RangeKind.Rank, false),
        "zremrangebyscore" => new(RangeKind.Score, false),
        "zremrangebylex" => new(RangeKind.Name, false),
        _ => null,
    };

    /// <summary>Whether a ZADD has the option INCR.</summary>
    public static bool ShowsScore(Request add) =>
        Enumerable.Range(2, add.Count - 2).Select(add.Keyword).TakeWhile(IsOption).Contains("incr", StringComparer.Ordinal);

    /// <summary>An array within <see cref="KeyState.ReplyBytesMax"/>. With scores, RESP3 has an array for each member.</summary>
    public static Reply Show(KeyState key, IEnumerable<Scored> members, bool hasScores)
    {
        (var output, long count) = (new RespWriter(capacity: 256), 0);
        foreach ((byte[] name, double score) in members)
        {
            if (hasScores && key.Resp.IsThree)
                output.Header('*', 2);
            output.Bulk(name);
            if (hasScores)
                output.Append(key.Resp.Double(score).Bytes.Span);
            key.RequireReplySize(output.Length);
            count += hasScores && !key.Resp.IsThree ? 2 : 1;
        }

        return Reply.Join([Reply.Header('*', count), new Reply(output.Written)]);
    }

    /// <summary>Replaces a key of any type, and its expiry.</summary>
    /// <returns>The number of members.</returns>
    public static int Replace(KeyState key, CollectionType type, IEnumerable<Scored> members)
    {
        Collection stored = new Collection(type).With(members.Select(static one => (one.Name, (Item?)new Item([]) { Score = one.Score })));
        key.Set(StoredValue.Of(stored, expiresAt: null));
        return stored.Count;
    }

    /// <summary>Removes members at an end, and returns each with its score.</summary>
    public static Reply[][] Take(KeyState key, long count, bool isLowest)
    {
        Sequence all = SetOf(key).ByScore;
        int length = (int)Math.Min(count, all.Count);
        List<Member> taken = key.Collect(all.Range(isLowest ? 0 : all.Count - length, length, isReversed: !isLowest));
        key.Remove(CollectionType.SortedSet, taken.Select(static member => member.Name));
        return [.. taken.Select(member => new[] { Reply.Bulk(member.Name), key.Resp.Double(member.Item.Score) })];
    }

    private static Collection SetOf(KeyState key) => key.As(CollectionType.SortedSet);

    private static Reply ScoreOf(KeyState key, byte[] name) => SetOf(key)[name] is { } found ? key.Resp.Double(found.Score) : key.Resp.Null;

    private static KeyCommand Count(string name, RangeKind kind) =>
        KeyCommand.Read(name, 4, (key, request) => new SortedRange(kind, false).RanksOf(key, request, 2).Count);

    private static KeyCommand Range(string name, SortedRange form) => KeyCommand.Read(name, -4, (key, request) =>
    {
        SortedRange range = form.WithOptions(request, first: 4);
        (int start, int count) = range.RanksOf(key, request, 2);
        var walk = Walk.Through(key, SetOf(key), start, count, range.IsReversed is true);
        key.RequireReplySize((long)walk.Count * KeyState.BulkBytesMin);
        return Show(key, walk.Members.Select(static one => new Scored(one.Name, one.Item.Score)), range.HasScores);
    });

    private static KeyCommand Remove(string name) => KeyCommand.Write(name, 4, (key, request) =>
    {
        SortedRange range = RemovedBy(name)!;
        (int Start, int Count) ranks = range.RanksOf(key, request, 2);
        if (ranks.Count > 0 && ranks.Count == SetOf(key).Count)
        {
            key.Set(null);
            return ranks.Count;
        }

        if (ranks.Count > 0)
        {
            if (key.Work.AsksForPieces && PieceSteps.IsLong(SetOf(key), ranks.Count))
                throw RedisException.NeedsPieces;
            key.Store(KeyState.WithoutRange(SetOf(key), ranks.Start, ranks.Count, (start, count) =>
                range.Select(key, (start, count)).Select(static one => new Member(one.Name, new Item([]) { Score = one.Score }))));
        }

        return Math.Max(0, ranks.Count);
    });

    private static Reply StoreRange(KeyLookup keys, Request request)
    {
        SortedRange range = new SortedRange(null, null).WithOptions(request, first: 5);
        return Replace(keys(request[1]), CollectionType.SortedSet, range.Select(keys(request[2]), request, 3));
    }

    private static Reply Rank(KeyState key, Request request)
    {
        if (request.Count > 3 && (request.Count, request.Keyword(3)) != (4, "withscore"))
            throw RedisException.Syntax;
        Collection set = SetOf(key);
        if (set[request[2]] is not { } member)
            return request.Count == 3 ? key.Resp.Null : key.Resp.NullArray;
        int rank = set.ByScore.RankOf(SortKey.Of(member.Score, request[2]));
        rank = request.Name == "zrank" ? rank : set.Count - 1 - rank;
        return request.Count == 3 ? rank : Reply.Array(rank, key.Resp.Double(member.Score));
    }

    private static Reply Pop(KeyState key, Request request)
    {
        if (request.Count > 3)
            throw RedisException.Syntax;
        long wanted = request.Count == 3 ? request.Natural(2) : 1;
        PieceSteps.RequireFew(key, SetOf(key), wanted);
        Reply[][] taken = Take(key, wanted, isLowest: request.Name == "zpopmin");
        return request.Count == 3 && key.Resp.IsThree
            ? Reply.Array([.. taken.Select(static pair => Reply.Array(pair))])
            : Reply.Array([.. taken.SelectMany(static pair => pair)]);
    }

    private static Reply Add(KeyState key, Request request)
    {
        IReadOnlySet<string> options = OptionsOf(request, out Scored[] given);
        Collection read = SetOf(key);
        (Collection set, long counted, double? last) = (read, 0, null);
        foreach ((byte[] name, double amount) in given)
        {
            double? old = set[name]?.Score;
            if (options.Contains(old is null ? "xx" : "nx"))
                continue;
            double score = options.Contains("incr") && old is { } present ? present + amount : amount;
            if (double.IsNaN(score))
                throw new RedisException("ERR resulting score is not a number (NaN)");
            if ((options.Contains("gt") && score <= old) || (options.Contains("lt") && score >= old))
                continue;
            counted += old is null || (options.Contains("ch") && score != old) ? 1 : 0;
            (set, last) = (key.IsOrdered && score == old ? set : set.With(name, new Item([]) { Score = score }), score);
        }

        if (set != read)
            key.Store(set);
        return !options.Contains("incr") ? counted : last is { } result ? key.Resp.Double(result) : key.Resp.Null;
    }

    private static bool IsOption(string word) => word is "nx" or "xx" or "gt" or "lt" or "ch" or "incr";

    private static IReadOnlySet<string> OptionsOf(Request request, out Scored[] members)
    {
        // No option begins with a digit.
        if (request.Parts is [_, _, [>= (byte)'0' and <= (byte)'9', ..] score, var name])
        {
            members = [new Scored(name, Score.Parse(score))];
            return request.Name == "zincrby" ? OnlyIncrement : FrozenSet<string>.Empty;
        }

        HashSet<string> options = request.Name == "zincrby" ? ["incr"] : [];
        int at = 2;
        while (IsOption(request.Keyword(at)))
            options.Add(request.Keyword(at++));
        if (at == request.Count || (request.Count - at) % 2 == 1)
            throw RedisException.Syntax;
        if (options.IsSupersetOf(["nx", "xx"]))
            throw new RedisException("ERR XX and NX options at the same time are not compatible");
        if (options.Count(static option => option is "nx" or "gt" or "lt") > 1)
            throw new RedisException("ERR GT, LT, and/or NX options at the same time are not compatible");
        if (options.Contains("incr") && request.Count - at > 2)
            throw new RedisException("ERR INCR option supports a single increment-element pair");
        members = [.. request.Parts.Skip(at).Chunk(2).Select(static pair => new Scored(pair[1], Score.Parse(pair[0])))];
        return options;
    }
}
