using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The internal commands by which a transaction reads and changes a large collection in pieces. See ADR 113.</summary>
/// <remarks>A client repeats the steps that ask a draft until their reply is 1.</remarks>
internal static class PieceSteps
{
    /// <summary>Asks whether the draft of a held key takes further changes. The first one makes the draft large.</summary>
    public const string PaceName = "kv.pace";

    /// <summary>Adds a piece to a new collection in a large draft. The first piece removes the key's value.</summary>
    public const string AddName = "kv.add";

    /// <summary>Follows the last piece, and asks whether the new collection takes other commands.</summary>
    public const string FilledName = "kv.filled";

    /// <summary>Follows the last change of a large draft, and asks whether it can be committed.</summary>
    public const string SealName = "kv.seal";

    /// <summary>See <see cref="ReadRequest"/>.</summary>
    public const string ReadName = "kv.piece";

    /// <summary>So many members are removed in one write.</summary>
    public const int ShortRangeMax = 4096;

    /// <summary>An intent with more bytes of commands is tried first. Its replay forms other writes, which could pass a limit.</summary>
    public const int UntriedBytesMax = 256 << 10;

    // The members of a range must also be within this size.
    private const int ShortRangeBytesMax = 4 << 20;

    private const string RanksName = "kv.ranks";
    private const string CutName = "kv.cut";

    public static KeyCommand[] All =>
    [
        KeyCommand.Read(ReadName, 6, Read) with { IsInternal = true },
        KeyCommand.Read(RanksName, -5, FindRanks) with { IsInternal = true },
        KeyCommand.Write(CutName, 4, Cut) with { IsInternal = true },
        KeyCommand.Write(AddName, 3, Add) with { IsInternal = true, Overwrites = static _ => true },
    ];

    /// <summary>True when the removal of so many members takes too long for one write.</summary>
    public static bool IsLong(Collection all, int count) =>
        count < all.Count && (count > ShortRangeMax || all.Bytes / all.Count * count > ShortRangeBytesMax);

    /// <summary>For a command that takes up to so many members.</summary>
    /// <exception cref="RedisException">It must run in pieces.</exception>
    public static void RequireFew(KeyState key, Collection all, long wanted)
    {
        if (key.Work.AsksForPieces && !all.IsWhole && Math.Min(wanted, all.Count) > ShortRangeMax)
            throw RedisException.NeedsPieces;
    }

    /// <summary>Reads a piece of the members from a rank on: by score, or else in the order in which a copy is written best.</summary>
    /// <param name="share">As in <see cref="Piece.FirstOf"/>.</param>
    public static Request ReadRequest(ReadOnlyMemory<byte> key, int start, int count, bool isByScore, int share) => Request.Of(
        ReadName, key.ToArray(), Request.Digits(start), Request.Digits(count), Request.Digits(isByScore ? 1 : 0), Request.Digits(share));

    /// <returns>Null for an absent key.</returns>
    /// <exception cref="RedisException">The key has no collection.</exception>
    public static Piece? PieceOf(Reply read) =>
        read.UnlessError().IsNull ? null : Piece.Decode(read.Content.Span);

    /// <summary>Finds the range of a ZRANGESTORE, or of a ZREMRANGEBYSCORE and its relatives.</summary>
    public static Request RanksRequest(Request command) => command.Name == "zrangestore"
        ? Request.Of(RanksName, [command[2], command[0], .. command.Parts[3..]])
        : Request.Of(RanksName, [command[1], command[0], .. command.Parts[2..]]);

    /// <exception cref="RedisException">The command has this error.</exception>
    public static (int Start, int Count, bool IsLong) RanksOf(Reply found) =>
        RequestParser.ReadAll(found.UnlessError().Bytes) is [{ Count: 3 } parts]
            ? ((int)parts.Integer(0), (int)parts.Integer(1), parts.Integer(2) == 1)
            : throw RedisException.OtherRelease;

    /// <summary>Removes the first piece of a range of a sorted set. Its reply is the number of these members.</summary>
    public static Request CutRequest(ReadOnlyMemory<byte> key, int start, int count) =>
        Request.Of(CutName, key.ToArray(), Request.Digits(start), Request.Digits(count));

    public static Request AddRequest(ReadOnlyMemory<byte> key, Piece piece) => Request.Of(AddName, key.ToArray(), piece.Encode().ToArray());

    private static Reply Read(KeyState key, Request request)
    {
        if (key.Value is null)
            return key.Resp.Null;
        Collection all = key.Value.AsCollection() ?? throw RedisException.WrongType;
        (int start, int count) = (NumberAt(request, 2), NumberAt(request, 3));
        IEnumerable<Member> members = all.Type switch
        {
            CollectionType.List or CollectionType.Stream => all.Range(start, count),
            CollectionType.SortedSet when request.Integer(4) == 1 => all.ByScore.Range(start, count),
            _ => all.AsStored.Range(start, count),
        };
        Member[] first = Piece.FirstOf(members, share: Math.Max(1, NumberAt(request, 5)));
        return Reply.Bulk(new Piece(all.Type, first) { Total = all.Count, ExpiresAt = key.Value.ExpiresAt }.Encode());
    }

    private static Reply FindRanks(KeyState key, Request request)
    {
        SortedRange range = SortedSetCommands.RemovedBy(request.Keyword(2))
            ?? new SortedRange(null, null).WithOptions(Request.Of("zrangestore", request.Parts[1..]), first: 5);
        (int start, int count) = range.RanksOf(key, request, 3);
        Collection all = key.As(CollectionType.SortedSet);
        int[] numbers = [start, Math.Max(0, count), count > 0 && IsLong(all, count) ? 1 : 0];
        return Reply.Bulks(numbers.Select(Request.Digits));
    }

    private static Reply Cut(KeyState key, Request request)
    {
        IEnumerable<Member> range = key.As(CollectionType.SortedSet).ByScore.Range(NumberAt(request, 2), NumberAt(request, 3));
        return key.Remove(CollectionType.SortedSet, Piece.FirstOf(range).Select(static member => member.Name));
    }

    private static Reply Add(KeyState key, Request request)
    {
        key.Set(StoredValue.Adding(Piece.Decode(request[2]).ToAddition()));
        return Reply.Ok;
    }

    private static int NumberAt(Request request, int index) => int.CreateSaturating(request.Natural(index));
}
