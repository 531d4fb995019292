using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The search of an LPOS, an LREM or an LINSERT.</summary>
/// <param name="Wanted">The most matches after the skipped ones.</param>
internal readonly record struct ListSearch(byte[] Value, bool IsReversed, int Wanted)
{
    /// <summary>The first matches, which do not count.</summary>
    public int Skipped { get; private init; }

    /// <summary>An LPOS with COUNT replies with an array.</summary>
    public bool HasCount { get; private init; }

    private int LengthMax { get; init; } = int.MaxValue;

    /// <exception cref="RedisException">An argument is malformed.</exception>
    public static ListSearch Of(Request request) => request.Name switch
    {
        "lrem" => new(request[3], IsReversed: request.Integer(2) < 0, LimitOf(request.Integer(2))),
        "linsert" => request.Keyword(2) is "before" or "after" ? new(request[3], IsReversed: false, 1) : throw RedisException.Syntax,
        _ => OfPositions(request),
    };

    /// <summary>The indexes of the matches, in the order of the search.</summary>
    public IEnumerable<int> RunOn(KeyState key)
    {
        (Collection list, byte[] value, bool isReversed) = (ListCommands.ListOf(key), Value, IsReversed);
        int length = Math.Min(list.Count, LengthMax);
        var walk = Walk.Through(key, list, isReversed ? list.Count - length : 0, length, isReversed);
        return walk.Members.Index().Where(one => one.Item.Item.Value.SequenceEqual(value))
            .Select(one => walk.Start + (isReversed ? walk.Count - 1 - one.Index : one.Index)).Skip(Skipped).Take(Wanted);
    }

    /// <summary>An LPOS for so many matches, with the skipped ones.</summary>
    public Request ToRequest(ReadOnlyMemory<byte> key, long matches) => Request.Of(
        "lpos", key.ToArray(), Value, "rank"u8.ToArray(), Request.Digits(IsReversed ? -1 : 1), "count"u8.ToArray(), Request.Digits(matches),
        "maxlen"u8.ToArray(), Request.Digits(LengthMax));

    private static ListSearch OfPositions(Request request)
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

        return new(request[2], IsReversed: rank < 0, LimitOf(count ?? 1))
        {
            Skipped = LimitOf(rank) - 1,
            HasCount = count is not null,
            LengthMax = LimitOf(lengthMax),
        };
    }

    // The magnitude of a count, of which 0 means all.
    private static int LimitOf(long count) => count == 0 ? int.MaxValue : int.CreateSaturating(Int128.Abs(count));
}
