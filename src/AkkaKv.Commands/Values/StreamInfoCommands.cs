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
        ("stream", 4) when request.Keyword(3) == "full" => Detail(StreamLog.Existing(key), DefaultLimit),
        ("stream", 6) when (request.Keyword(3), request.Keyword(4)) == ("full", "count") =>
            Detail(StreamLog.Existing(key), request.Integer(5) switch { 0 => long.MaxValue, < 0 => DefaultLimit, var limit => limit }),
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

    private static Reply Detail(StreamLog stream, long limit) => stream.Key.Resp.Map(
    [
        .. HeadOf(stream), "entries", stream.Key.BoundedArray(stream.After(0, limit).Select(static one => one.Entry)),
        "groups", EachGroup(stream, group =>
        [
            .. ProgressOf(group), .. PendingOf(group, consumer: null, limit),
            "consumers", EachConsumer(group, (_, name) => ["seen-time", group.SeenAt(name) ?? 0, .. PendingOf(group, name, limit)]),
        ]),
    ]);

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

    private static Reply[] PendingOf(StreamGroup group, string? consumer, long limit) =>
    [
        "pel-count", group.PendingCount(consumer),
        "pending", group.Stream.Key.BoundedArray(group.Pending(consumer, 0, UInt128.MaxValue, limit).Select(one => consumer is null
            ? Reply.Array(StreamId.Format(one.Id), StreamRows.TextOf(one.Consumer), one.DeliveredAt, one.Deliveries)
            : Reply.Array(StreamId.Format(one.Id), one.DeliveredAt, one.Deliveries))),
    ];

    private static Reply EachGroup(StreamLog stream, Func<StreamGroup, Reply[]> fields) =>
        EachName(stream.Key, stream.Rows.Names(StreamGroup.Table), name => fields(new StreamGroup(stream, name)));

    private static Reply EachConsumer(StreamGroup group, Func<StreamGroup, string, Reply[]> fields) =>
        EachName(group.Stream.Key, group.Consumers, name => fields(group, name));

    private static Reply EachName(KeyState key, IEnumerable<string> names, Func<string, Reply[]> fields) =>
        key.BoundedArray(names.Select(name => key.Resp.Map(["name", StreamRows.TextOf(name), .. fields(name)])));
}
