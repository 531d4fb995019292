using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>An XREAD or an XREADGROUP, and its steps on one stream each.</summary>
internal sealed class StreamRead
{
    public const string GroupReadName = "kv.xreadgroup";

    private const string StartName = "kv.xstart";
    private const string ReadName = "kv.xread";
    private const string GroupContext = " in XREADGROUP with GROUP option";

    private readonly long _limit;
    private readonly bool _isAcknowledged;

    // The group and the consumer; empty for XREAD.
    private readonly byte[][] _reader = [];

    /// <exception cref="RedisException">The request is malformed.</exception>
    public StreamRead(Request request)
    {
        (bool isGroup, int at) = (request.Name == "xreadgroup", 1);
        for (; request.Keyword(at) != "streams" || at + 1 == request.Count; at++)
        {
            switch (request.Keyword(at), request.Count - at - 1)
            {
                case ("count", > 0): _limit = request.Integer(++at); break;
                case ("block", > 0): Timeout = TimeoutOf(request[++at]); break;
                case ("group", > 1): _reader = isGroup ? [request[++at], request[++at]] : throw OnlyForGroups("GROUP"); break;
                case ("noack", _): _isAcknowledged = isGroup ? true : throw OnlyForGroups("NOACK"); break;
                default: throw RedisException.Syntax;
            }
        }

        if (Math.DivRem(request.Count - at - 1, 2) is not (var streams, 0))
            throw new RedisException("ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
        if (isGroup && _reader is [])
            throw new RedisException("ERR Missing GROUP option for XREADGROUP");
        (Keys, Ids) = (request.Parts[(at + 1)..^streams], request.Parts[^streams..]);
    }

    public static KeyCommand[] Steps =>
    [
        KeyCommand.Read(StartName, -3, Start) with { IsInternal = true },
        KeyCommand.Read(ReadName, 4, Read) with { IsInternal = true },
        KeyCommand.Write(GroupReadName, 7, ReadForGroup) with { IsInternal = true },
    ];

    public byte[][] Keys { get; }

    public byte[][] Ids { get; }

    /// <summary>Null when it does not wait.</summary>
    public TimeSpan? Timeout { get; }

    /// <summary>Requests that check each stream and its id before any is read. Their replies are for <see cref="ReadsFrom"/>.</summary>
    public IEnumerable<Request> Starts => Keys.Zip(Ids, (key, id) => Request.Of(StartName, [key, .. _reader, id]));

    /// <summary>A request for each stream. Its reply is that of the whole command with only this stream.</summary>
    public IEnumerable<Request> Reads => Keys.Zip(Ids, ReadOf);

    /// <summary>Milliseconds, as BLOCK and WAIT take them. A time that no timer holds is endless, like 0.</summary>
    public static TimeSpan TimeoutOf(byte[] text) => (Request.TryParseInteger(text, out long millis), millis) switch
    {
        (false, _) => throw new RedisException("ERR timeout is not an integer or out of range"),
        (_, < 0) => throw new RedisException("ERR timeout is negative"),
        (_, 0 or >= uint.MaxValue) => System.Threading.Timeout.InfiniteTimeSpan,
        _ => TimeSpan.FromMilliseconds(millis),
    };

    /// <summary>Makes one reply from those of the streams.</summary>
    public static Reply Combine(IEnumerable<Reply> replies, RespVersion resp)
    {
        Reply[] streams = [.. replies.Where(static one => !one.UnlessError().IsNull).Select(static one => one.Rest)];
        return streams is [] ? resp.NullArray : Reply.Join([Reply.Header(resp.IsThree ? '%' : '*', streams.Length), .. streams]);
    }

    /// <summary>As <see cref="Reads"/>, with the id that "$" meant at the start.</summary>
    public IEnumerable<Request> ReadsFrom(IEnumerable<Reply> starts) =>
        Keys.Zip(starts, (key, start) => ReadOf(key, Encoding.ASCII.GetBytes(start.UnlessError().Text)));

    private static RedisException OnlyForGroups(string option) =>
        new($"ERR The {option} option is only supported by XREADGROUP. You called XREAD instead.");

    private static Reply Start(KeyState key, Request request)
    {
        if (request.Count == 3)
            return Reply.Status(StreamId.Format(StartOf(new StreamLog(key), request[2])));
        _ = StreamGroup.Existing(key, request, GroupContext);
        return Reply.Status(StartOfHistory(request.Parts[^1]) is { } id ? StreamId.Format(id) : ">");
    }

    private static UInt128 StartOf(StreamLog stream, byte[] id) => id switch
    {
        [(byte)'$'] => stream.LastId,
        [(byte)'>'] => throw new RedisException(
            "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option."),
        _ => StreamId.Parse(id),
    };

    private static UInt128? StartOfHistory(byte[] id) => id switch
    {
        [(byte)'>'] => null,
        [(byte)'$'] => throw new RedisException("ERR The $ ID is meaningless in the context of XREADGROUP. Use > for new entries."),
        _ => StreamId.Parse(id),
    };

    // The arguments are the key, the id and the limit.
    private static Reply Read(KeyState key, Request request)
    {
        var stream = new StreamLog(key);
        List<Reply> entries = Fitting(key, stream.After(StartOf(stream, request[2]), request.Integer(3)).Select(static one => one.Entry));
        return entries is [] ? key.Resp.NullArray : ReplyOf(key, request, entries);
    }

    // The arguments are the key, the group, the consumer, the id, the limit, and 1 for NOACK.
    private static Reply ReadForGroup(KeyState key, Request request)
    {
        (StreamGroup group, string consumer) = (StreamGroup.Existing(key, request, GroupContext), StreamGroup.NameOf(request[3]));
        UInt128? history = StartOfHistory(request[4]);
        List<Reply> entries = Fitting(key, history is { } after
            ? DeliverAgain(group, consumer, after, request.Integer(5))
            : Deliver(group, request.Integer(6) == 1 ? null : consumer, request.Integer(5)));

        // As in Redis 7.0, a poll of an empty stream does not count as a sign of life. So it writes nothing.
        if (entries is [] && history is null)
            return key.Resp.NullArray;
        group.Touch(consumer);
        return group.Stream.Save(ReplyOf(key, request, entries));
    }

    private static IEnumerable<Reply> Deliver(StreamGroup group, string? consumer, long limit)
    {
        // Ranks cost more after each change, so the entries come from an unchanged view.
        (StreamLog stream, (UInt128 last, long? read)) = (new StreamLog(group.Stream.Key), group.Position);
        foreach ((UInt128 id, Reply entry) in stream.After(last, limit))
        {
            read = read is null || stream.HasGapFrom(id) ? stream.AddedUpTo(id) : read + 1;
            group.Position = (id, read);
            if (consumer is not null)
                group.Assign(new PendingEntry(id, consumer, stream.Key.Now, Deliveries: 1));
            yield return entry;
        }
    }

    private static IEnumerable<Reply> DeliverAgain(StreamGroup group, string consumer, UInt128 after, long limit)
    {
        foreach (PendingEntry pending in after == UInt128.MaxValue ? [] : group.Pending(consumer, after + 1, UInt128.MaxValue, limit))
        {
            Reply? entry = group.Stream.Find(pending.Id);
            if (entry is not null)
                group.Assign(pending with { DeliveredAt = group.Stream.Key.Now, Deliveries = pending.Deliveries + 1 });
            yield return entry ?? Reply.Array(StreamId.Format(pending.Id), group.Stream.Key.Resp.NullArray);
        }
    }

    // A reader continues from its last id, so a long backlog gives a shorter reply and no error.
    private static List<Reply> Fitting(KeyState key, IEnumerable<Reply> entries)
    {
        (List<Reply> taken, long bytes) = ([], 0);
        foreach (Reply entry in entries)
        {
            taken.Add(entry);
            if ((bytes += entry.Bytes.Length) > key.PageBytesMax)
                break;
        }

        return taken;
    }

    private static Reply ReplyOf(KeyState key, Request request, List<Reply> entries)
    {
        Reply pair = key.Resp.Map(Reply.Bulk(request[1]), Reply.Array(entries));
        return key.Resp.IsThree ? pair : Reply.Array(pair);
    }

    private Request ReadOf(byte[] key, byte[] id)
    {
        byte[] limit = Request.Digits(_limit > 0 ? _limit : long.MaxValue);
        return _reader is []
            ? Request.Of(ReadName, key, id, limit)
            : Request.Of(GroupReadName, [key, .. _reader, id, limit, Request.Digits(_isAcknowledged ? 1 : 0)]);
    }
}
