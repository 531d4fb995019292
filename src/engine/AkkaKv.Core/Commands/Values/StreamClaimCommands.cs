using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Gives pending entries to another consumer. An entry that has left the stream stops being pending instead.</summary>
internal static class StreamClaimCommands
{
    private const int ExaminedPerClaimMax = 10;
    private const string PieceName = "kv.claims";

    public static KeyCommand[] All =>
    [
        KeyCommand.Write("xclaim", -6, Claim),
        KeyCommand.Write("xautoclaim", -6, ClaimIdle),
        KeyCommand.Write(PieceName, -11, ClaimPiece) with { IsInternal = true },
    ];

    /// <summary>True for an XAUTOCLAIM whose COUNT lets it examine more entries than one step may.</summary>
    public static bool MayExamineMany(Request request) => request.Parts.Skip(7)
        .Any(static part => Request.TryParseInteger(part, out long count) && count > PieceSteps.ShortRangeMax / ExaminedPerClaimMax);

    /// <summary>A step of such a command.</summary>
    /// <param name="last">The result of the step before it; null for the first.</param>
    public static Request PieceRequest(Request claim, ClaimedPiece? last) => Request.Of(PieceName,
    [
        claim[1], Request.Digits(last?.Examined ?? 0), Request.Digits(last?.Found ?? 0), Request.Digits(last?.Bytes ?? 0),
        .. claim.Parts[..5], last?.Next.Content.ToArray() ?? claim[5], .. claim.Parts[6..],
    ]);

    private static Reply Claim(KeyState key, Request request)
    {
        StreamGroup group = StreamGroup.Existing(key, request);
        var claim = ClaimOptions.Of(key, request);
        UInt128[] ids =
            [.. request.Parts.Skip(5).Select(static id => StreamId.TryParse(id)).TakeWhile(id => id.HasValue).OfType<UInt128>()];
        for (int at = 5 + ids.Length; at < request.Count; at++)
        {
            claim = (request.Keyword(at), HasValue: at + 1 < request.Count) switch
            {
                ("force", _) => claim with { Forces = true },
                ("justid", _) => claim with { IsIdOnly = true },
                ("idle", true) => claim with { DeliveredAt = key.Now - IntegerOf(request, ++at, "IDLE option") },
                ("time", true) => claim with { DeliveredAt = IntegerOf(request, ++at, "TIME option") },
                ("retrycount", true) => claim with { Deliveries = IntegerOf(request, ++at, "RETRYCOUNT option") },
                ("lastid", true) => claim with { LastId = StreamId.Parse(request[++at]) },
                _ => throw new RedisException($"ERR Unrecognized XCLAIM option '{request.Shown(at)}'"),
            };
        }

        if (claim.DeliveredAt < 0 || claim.DeliveredAt > key.Now)
            claim = claim with { DeliveredAt = key.Now };
        if (claim.LastId > group.Position.Id)
            group.Position = (claim.LastId, group.Position.Read);
        return group.Stream.Save(key.BoundedArray(ids.Select(id => TryClaim(group, id, claim)).OfType<Reply>()));
    }

    private static Reply ClaimIdle(KeyState key, Request request)
    {
        long examinedMax = key.Work.AsksForPieces ? PieceSteps.ShortRangeMax : long.MaxValue;
        (StreamLog stream, ClaimedPiece all) = Examine(key, request, before: new ClaimedPiece(0, 0, 0), examinedMax);
        return all.IsCut ? throw RedisException.NeedsPieces : stream.Save(Reply.Array(all.Next, all.Claimed, all.Deleted));
    }

    private static Reply ClaimPiece(KeyState key, Request step)
    {
        var before = new ClaimedPiece(step.Natural(2), step.Natural(3), step.Natural(4));
        (StreamLog stream, ClaimedPiece piece) = Examine(key, new Request(step.Parts[5..]), before, before.Examined + Piece.MembersMax);
        return stream.Save(piece.ToReply());
    }

    // The stream is not saved yet.
    private static (StreamLog Stream, ClaimedPiece Piece) Examine(KeyState key, Request request, ClaimedPiece before, long examinedMax)
    {
        const string BadCount = "ERR COUNT must be > 0";
        (ClaimOptions claim, UInt128 start, long limit) = (ClaimOptions.Of(key, request), StreamId.ParseStart(request[5]), 100);
        for (int at = 6; at < request.Count; at++)
        {
            switch (request.Keyword(at))
            {
                case "count" when at + 1 < request.Count: limit = request.Natural(++at, BadCount, min: 1); break;
                case "justid": claim = claim with { IsIdOnly = true }; break;
                default: throw RedisException.Syntax;
            }
        }

        StreamGroup group = limit <= long.MaxValue / 16 ? StreamGroup.Existing(key, request) : throw new RedisException(BadCount);
        (List<Reply> claimed, List<Reply> deleted, UInt128 next, bool isCut) = ([], [], 0, false);
        (long examined, long found, long bytes) = before;
        foreach (PendingEntry pending in group.Pending(null, start, UInt128.MaxValue, long.MaxValue))
        {
            bool isOver = found == limit || examined == limit * ExaminedPerClaimMax || bytes > key.PageBytesMax;
            if (isOver || examined == examinedMax)
            {
                (next, isCut) = (pending.Id, !isOver);
                break;
            }

            if (TryClaim(group, pending.Id, claim) is { } entry)
            {
                claimed.Add(entry);
                bytes += entry.Bytes.Length;
            }
            else if (group.Find(pending.Id) is null)
            {
                deleted.Add(StreamId.Format(pending.Id));
            }

            (examined, found) = (examined + 1, before.Found + claimed.Count + deleted.Count);
        }

        return (group.Stream, new ClaimedPiece(examined, found, bytes)
        {
            IsCut = isCut,
            Next = StreamId.Format(next),
            Claimed = Reply.Array(claimed),
            Deleted = key.BoundedArray(deleted),
        });
    }

    private static Reply? TryClaim(StreamGroup group, UInt128 id, ClaimOptions claim)
    {
        if (group.Stream.Find(id) is not { } entry)
        {
            group.Acknowledge(id);
            return null;
        }

        PendingEntry? pending = group.Find(id);
        if (pending is null ? !claim.Forces : pending.IdleAt(group.Stream.Key.Now) < claim.IdleMin)
            return null;
        long deliveries = claim.Deliveries >= 0 ? claim.Deliveries : (pending?.Deliveries ?? 1) + (claim.IsIdOnly ? 0 : 1);
        group.Touch(claim.Consumer);
        group.Assign(new PendingEntry(id, claim.Consumer, claim.DeliveredAt, deliveries));
        return claim.IsIdOnly ? StreamId.Format(id) : entry;
    }

    private static long IntegerOf(Request request, int at, string meaning) =>
        Request.TryParseInteger(request[at], out long number)
            ? number
            : throw new RedisException($"ERR Invalid {meaning} argument for {request.Name.ToUpperInvariant()}");

    private sealed record ClaimOptions(string Consumer, long IdleMin, long DeliveredAt)
    {
        public bool Forces { get; init; }

        public bool IsIdOnly { get; init; }

        /// <summary>Negative to count this delivery.</summary>
        public long Deliveries { get; init; } = -1;

        public UInt128 LastId { get; init; }

        public static ClaimOptions Of(KeyState key, Request request) =>
            new(StreamGroup.NameOf(request[3]), IntegerOf(request, 4, "min-idle-time"), key.Now);
    }
}
