using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The result of an XAUTOCLAIM, or of one of its steps. The three numbers include the earlier steps.</summary>
/// <param name="Examined">Pending entries.</param>
/// <param name="Found">Those of them that were claimed, or had left the stream.</param>
/// <param name="Bytes">The size of the claimed entries.</param>
internal sealed record ClaimedPiece(long Examined, long Found, long Bytes)
{
    /// <summary>The command needs a further step.</summary>
    public bool IsCut { get; init; }

    /// <summary>The id of the first entry that was not examined, as a bulk string.</summary>
    public Reply Next { get; init; }

    /// <summary>The array of the entries that this step has claimed.</summary>
    public Reply Claimed { get; init; }

    /// <summary>The array of the ids that this step has not found in the stream.</summary>
    public Reply Deleted { get; init; }

    /// <exception cref="RedisException">The command has this error.</exception>
    public static ClaimedPiece Of(Reply step)
    {
        Reply examined = step.UnlessError().Rest, found = examined.Rest, bytes = found.Rest, isCut = bytes.Rest;
        Reply next = isCut.Rest, claimed = next.AfterBulk;
        return new ClaimedPiece(examined.Number, found.Number, bytes.Number)
        {
            IsCut = isCut.Number == 1,
            Next = Reply.Bulk(next.Content),
            Claimed = new Reply(claimed.Content),
            Deleted = claimed.AfterBulk,
        };
    }

    public Reply ToReply() => Reply.Array(Examined, Found, Bytes, IsCut ? 1 : 0, Next, Reply.Bulk(Claimed.Bytes), Deleted);
}
