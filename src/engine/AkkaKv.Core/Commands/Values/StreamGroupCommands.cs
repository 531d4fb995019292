using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Manages consumer groups, and lists and acknowledges their pending entries.</summary>
internal static class StreamGroupCommands
{
    private const string ReleaseName = "kv.xrelease";

    public static KeyCommand[] All =>
    [
        KeyCommand.Write("xgroup", -4, Manage) with { Keys = (2, 2, 1) },
        KeyCommand.Write("xack", -4, Acknowledge),
        KeyCommand.Read("xpending", -3, static (key, request) => request.Count == 3 ? Summarize(key, request) : ListPending(key, request)),
        KeyCommand.Write(ReleaseName, 4, Release) with { IsInternal = true },
    ];

    /// <summary>Drops some pending entries of an XGROUP DELCONSUMER, and replies with their number.</summary>
    public static Request ReleaseRequest(Request removal) => Request.Of(ReleaseName, removal.Parts[2..]);

    /// <summary>The position of the count in an XPENDING that lists entries.</summary>
    public static int LimitIndexOf(Request request) => RangeIndexOf(request) + 2;

    private static Reply Manage(KeyState key, Request request)
    {
        Func<StreamLog, Request, Reply> change = (request.Keyword(1), request.Count) switch
        {
            ("create" or "setid", > 4) => SetPosition,
            ("destroy", 4) => static (stream, request) => new StreamGroup(stream, StreamGroup.NameOf(request[3])).Destroy() ? 1 : 0,
            ("createconsumer", 5) => CreateConsumer,
            ("delconsumer", 5) => static (stream, request) =>
                StreamGroup.Existing(stream, request).RemoveConsumer(StreamGroup.NameOf(request[4])),
            _ => throw RedisException.Subcommand(request),
        };
        if (!OptionsOf(request).Creates && key.Value is null)
        {
            throw new RedisException("ERR The XGROUP subcommand requires the key to exist. "
                + "Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.");
        }

        var changed = new StreamLog(key);
        return changed.Save(change(changed, request));
    }

    private static (bool Creates, long? Read) OptionsOf(Request request)
    {
        (bool creates, long read) = (false, -1);
        for (int at = 5; at < request.Count; at++)
        {
            switch (request.Keyword(at))
            {
                case "mkstream" when request.Keyword(1) == "create": creates = true; break;
                case "entriesread": read = request.Integer(++at); break;
                default: throw RedisException.Subcommand(request);
            }
        }

        return read < -1 ? throw new RedisException("ERR value for ENTRIESREAD must be positive or -1") : (creates, read < 0 ? null : read);
    }

    private static Reply SetPosition(StreamLog stream, Request request)
    {
        bool isNew = request.Keyword(1) == "create";
        StreamGroup group = isNew ? new(stream, StreamGroup.NameOf(request[3])) : StreamGroup.Existing(stream, request);
        UInt128 id = request[4] is [(byte)'$'] ? stream.LastId : isNew ? StreamId.Parse(request[4]) : StreamId.ParseBound(request[4], 0);
        if (isNew && group.Exists)
            throw new RedisException("BUSYGROUP Consumer Group name already exists");
        group.Position = (id, OptionsOf(request).Read);
        return Reply.Ok;
    }

    private static Reply CreateConsumer(StreamLog stream, Request request)
    {
        (StreamGroup group, string consumer) = (StreamGroup.Existing(stream, request), StreamGroup.NameOf(request[4]));
        if (group.SeenAt(consumer) is not null)
            return 0;
        group.Touch(consumer);
        return 1;
    }

    private static Reply Acknowledge(KeyState key, Request request) =>
        new StreamGroup(new StreamLog(key), StreamGroup.NameOf(request[2])) is { Exists: true } group
            ? group.Stream.Save(request.Parts.Skip(3).Count(id => group.Acknowledge(StreamId.Parse(id))))
            : 0;

    private static Reply Release(KeyState key, Request request)
    {
        StreamGroup group = StreamGroup.Existing(key, request);
        return group.Stream.Save(group.Release(StreamGroup.NameOf(request[3]), Piece.MembersMax / 2));
    }

    private static Reply Summarize(KeyState key, Request request)
    {
        StreamGroup group = StreamGroup.Existing(key, request);
        if (group.PendingCount() == 0)
            return Reply.Array(0, key.Resp.Null, key.Resp.Null, key.Resp.NullArray);
        return Reply.Array(group.PendingCount(), EndOf(isLast: false), EndOf(isLast: true), key.BoundedArray(group.Consumers
            .Where(consumer => group.PendingCount(consumer) > 0)
            .Select(consumer => Reply.Array(StreamRows.TextOf(consumer), $"{group.PendingCount(consumer)}"))));

        string EndOf(bool isLast) =>
            StreamId.Format(group.Pending(null, 0, UInt128.MaxValue, 1, isLast).FirstOrDefault()?.Id ?? throw StreamRows.Malformed);
    }

    private static bool HasIdleMin(Request request) => request.Keyword(3) == "idle";

    private static int RangeIndexOf(Request request) => HasIdleMin(request) ? 5 : 3;

    private static Reply ListPending(KeyState key, Request request)
    {
        if (request.Count is < 6 or > 9)
            throw RedisException.Syntax;
        (long idleMin, int at) = (HasIdleMin(request) ? request.Integer(4) : 0, RangeIndexOf(request));
        int limit = int.CreateSaturating(request.Integer(LimitIndexOf(request)));
        (UInt128 first, UInt128 last) = (StreamId.ParseStart(request[at]), StreamId.ParseEnd(request[at + 1]));
        string? consumer = at + 3 < request.Count ? StreamGroup.NameOf(request[at + 3]) : null;
        return key.BoundedArray(StreamGroup.Existing(key, request).Search(consumer, first, last)
            .Where(one => one.IdleAt(key.Now) >= idleMin).Take(limit)
            .Select(one => Reply.Array(StreamId.Format(one.Id), StreamRows.TextOf(one.Consumer), one.IdleAt(key.Now), one.Deliveries)));
    }
}
