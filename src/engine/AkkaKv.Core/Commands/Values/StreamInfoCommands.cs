using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>XINFO, with the fields of Redis 7.0.</summary>
internal static class StreamInfoCommands
{
    private const int DefaultLimit = 10;

    public static KeyCommand[] All => [KeyCommand.Read("xinfo", -3, Describe) with { Keys = (2, 2, 1) }];

    private static Reply Describe(KeyState key, Request request) => (request.Keyword(1), request.Count) switch
    {
        ("stream", 3) => Summarize(StreamLog.Existing(key)),
        ("stream", 4) when request.Keyword(3) == "full" => Detail(StreamLog.Existing(key), DefaultLimit).Read(0, int.MaxValue),
        ("stream", 6) when (request.Keyword(3), request.Keyword(4)) == ("full", "count") =>
            WalkDetail(StreamLog.Existing(key), request.Integer(5) switch { 0 => long.MaxValue, < 0 => DefaultLimit, var max => max }),
        ("groups", 3) => EachGroup(StreamLog.Existing(key), static group =>
            ["consumers", group.ConsumerCount, "pending", group.PendingCount(), .. ProgressOf(group)]),
        ("consumers", 4) => EachConsumer(StreamGroup.Existing(StreamLog.Existing(key), request), (group, consumer) =>
            ["pending", group.PendingCount(consumer), "idle", Math.Max(0, key.Now - (group.SeenAt(consumer) ?? 0))]),
        _ => throw RedisException.Subcommand(request),
    };

    private static Reply Summarize(StreamLog stream)
    {
        return stream.Key.Resp.Map(
            [.. HeadOf(stream), "groups", stream.Rows.Count(StreamGroup.Table), "first-entry", EndOf(false), "last-entry", EndOf(true)]);

        Reply EndOf(bool isLast) =>
            stream.Range(0, UInt128.MaxValue, 1, isLast).Select(static one => one.Entry).FirstOrDefault(stream.Key.Resp.Null);
    }

    // The reply of a window is a bulk string with its part of the whole reply.
    private static Reply WalkDetail(StreamLog stream, long limit)
    {
        (KeyState key, NestedReply detail) = (stream.Key, Detail(stream, limit));
        (int skipped, int taken) = Walk.PartOf(key, key.As(CollectionType.Stream), detail.Count);
        if (key.Window is not null)
            return Reply.Bulk(detail.Read(skipped, taken).Bytes);
        return taken < detail.Count ? throw RedisException.NeedsPieces : detail.Read(0, taken);
    }

    private static NestedReply Detail(StreamLog stream, long limit)
    {
        var reply = new NestedReply(stream.Key);
        reply.BeginMap(HeadOf(stream), laterPairs: 2);
        reply.AddArray("entries", (int)Math.Min(limit, stream.Length), stream.At);
        reply.Add("groups", Reply.Header('*', stream.Rows.Count(StreamGroup.Table)));
        foreach (string name in stream.Rows.Names(StreamGroup.Table))
        {
            var group = new StreamGroup(stream, name);
            reply.BeginMap(["name", StreamRows.TextOf(name), .. ProgressOf(group)], laterPairs: 3);
            AddPending(reply, group, consumer: null, limit);
            reply.Add("consumers", Reply.Header('*', group.ConsumerCount));
            foreach (string consumer in group.Consumers)
            {
                reply.BeginMap(["name", StreamRows.TextOf(consumer), "seen-time", group.SeenAt(consumer) ?? 0], laterPairs: 2);
                AddPending(reply, group, consumer, limit);
            }
        }

        return reply;
    }

    // There is no radix tree, but some clients read the fields by their positions.
    private static Reply[] HeadOf(StreamLog stream) =>
    [
        "length", stream.Length, "radix-tree-keys", 0, "radix-tree-nodes", 0, "last-generated-id", StreamId.Format(stream.LastId),
        "max-deleted-entry-id", StreamId.Format(stream.HighestDeleted), "entries-added", stream.Added,
        "recorded-first-entry-id", StreamId.Format(stream.FirstId),
    ];

    private static Reply[] ProgressOf(StreamGroup group) =>
    [
        "last-delivered-id", StreamId.Format(group.Position.Id), "entries-read", group.Position.Read ?? group.Stream.Key.Resp.Null,
        "lag", group.Lag ?? group.Stream.Key.Resp.Null,
    ];

    private static void AddPending(NestedReply reply, StreamGroup group, string? consumer, long limit)
    {
        int pending = group.PendingCount(consumer);
        reply.Add("pel-count", pending);
        reply.AddArray("pending", (int)Math.Min(limit, pending), (index, count) => group.PendingAt(consumer, index, count).Select(Show));

        Reply Show(PendingEntry one) => consumer is null
            ? Reply.Array(StreamId.Format(one.Id), StreamRows.TextOf(one.Consumer), one.DeliveredAt, one.Deliveries)
            : Reply.Array(StreamId.Format(one.Id), one.DeliveredAt, one.Deliveries);
    }

    private static Reply EachGroup(StreamLog stream, Func<StreamGroup, Reply[]> fields) =>
        EachName(stream.Key, stream.Rows.Names(StreamGroup.Table), name => fields(new StreamGroup(stream, name)));

    private static Reply EachConsumer(StreamGroup group, Func<StreamGroup, string, Reply[]> fields) =>
        EachName(group.Stream.Key, group.Consumers, name => fields(group, name));

    private static Reply EachName(KeyState key, IEnumerable<string> names, Func<string, Reply[]> fields) =>
        key.BoundedArray(names.Select(name => key.Resp.Map(["name", StreamRows.TextOf(name), .. fields(name)])));
}
