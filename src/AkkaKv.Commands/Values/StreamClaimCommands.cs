using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Gives pending entries to another consumer. An entry that has left the stream stops being pending instead.</summary>
internal static class StreamClaimCommands
{
    private const int ExaminedPerClaimMax = 10;

    public static KeyCommand[] All => [KeyCommand.Write("xclaim", -6, Claim), KeyCommand.Write("xautoclaim", -6, ClaimIdle)];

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
        (List<Reply> claimed, List<Reply> deleted, UInt128 next, long bytes) = ([], [], 0, 0);
        foreach ((int examined, PendingEntry pending) in group.Pending(null, start, UInt128.MaxValue, long.MaxValue).Index())
        {
            if (claimed.Count + deleted.Count == limit || examined == limit * ExaminedPerClaimMax || bytes > key.PageBytesMax)
            {
                next = pending.Id;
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
        }

        return group.Stream.Save(Reply.Array(StreamId.Format(next), Reply.Array(claimed), key.BoundedArray(deleted)));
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
