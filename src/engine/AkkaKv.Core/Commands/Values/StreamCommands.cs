using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The commands on the entries of a stream. None of its writes merges, so all need a majority.</summary>
internal static class StreamCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Read("xlen", 2, static (key, _) => new StreamLog(key).Length),
        KeyCommand.Read("xrange", -4, Range),
        KeyCommand.Read("xrevrange", -4, Range),
        KeyCommand.Write("xadd", -5, Add),
        KeyCommand.Write("xdel", -3, Delete),
        KeyCommand.Write("xtrim", -4, Trim),
        KeyCommand.Write("xsetid", -3, SetId),
        .. StreamGroupCommands.All, .. StreamClaimCommands.All, .. StreamInfoCommands.All, .. StreamRead.Steps,
    ];

    private static Reply Range(KeyState key, Request request)
    {
        bool isReversed = request.Name == "xrevrange";
        (UInt128 first, UInt128 last) = (StreamId.ParseStart(request[isReversed ? 3 : 2]), StreamId.ParseEnd(request[isReversed ? 2 : 3]));
        long limit = long.MaxValue;
        for (int at = 4; at < request.Count; at += 2)
            limit = request.Keyword(at) == "count" ? request.Integer(at + 1) : throw RedisException.Syntax;
        var stream = new StreamLog(key);
        return stream.Exists && limit <= 0 ? key.Resp.NullArray : stream.Show(first, last, limit, isReversed);
    }

    private static Reply Add(KeyState key, Request request)
    {
        var trim = new StreamTrim(request);
        (UInt128? given, bool isExact) = request.Parts.ElementAtOrDefault(trim.End) switch
        {
            null or [(byte)'*'] => (default(UInt128?), false),
            [.. var millis, (byte)'-', (byte)'*'] when !millis.Contains((byte)'-') => (StreamId.Parse(millis), false),
            var text => (StreamId.Parse(text), true),
        };
        trim.Validate(needsThreshold: false);
        if (request.Count - trim.End < 3 || (request.Count - trim.End) % 2 == 0)
            throw RedisException.Arity(request.Name);
        if (isExact && given == UInt128.Zero)
            throw new RedisException("ERR The ID specified in XADD must be greater than 0-0");
        var stream = new StreamLog(key);
        if (!stream.Exists && !trim.Creates)
            return key.Resp.Null;
        if (stream.LastId == UInt128.MaxValue)
            throw new RedisException("ERR The stream has exhausted the last possible ID, unable to add more items");
        UInt128 id = UInt128.Max(stream.LastId + 1, given ?? new UInt128((ulong)key.Now, 0));
        if (given is { } wanted && (isExact ? id != wanted : StreamId.MillisOf(id) != StreamId.MillisOf(wanted)))
            throw new RedisException("ERR The ID specified in XADD is equal or smaller than the target stream top item");
        stream.Add(id, request.Parts[(trim.End + 1)..]);
        trim.Apply(stream);
        return stream.Save(StreamId.Format(id));
    }

    private static Reply Delete(KeyState key, Request request) => new StreamLog(key) is { Exists: true } stream
        ? stream.Save(request.Parts.Skip(2).Count(id => stream.Delete(StreamId.Parse(id))))
        : 0;

    private static Reply Trim(KeyState key, Request request)
    {
        var trim = new StreamTrim(request);
        if (trim.End < request.Count)
            throw RedisException.Syntax;
        trim.Validate(needsThreshold: true);
        return new StreamLog(key) is { Exists: true } stream ? stream.Save(trim.Apply(stream)) : 0;
    }

    private static Reply SetId(KeyState key, Request request)
    {
        (UInt128 id, UInt128 deleted, long? added) = (StreamId.Parse(request[2]), 0, null);
        for (int at = 3; at < request.Count; at += 2)
        {
            switch (at + 1 < request.Count ? request.Keyword(at) : "")
            {
                case "entriesadded": added = request.Integer(at + 1); break;
                case "maxdeletedid": deleted = StreamId.Parse(request[at + 1]); break;
                default: throw RedisException.Syntax;
            }

            if (added < 0)
                throw new RedisException("ERR entries_added must be positive");
            if (id < deleted)
                throw Smaller("ID", "the provided max_deleted_entry_id");
        }

        StreamLog stream = StreamLog.Existing(key);
        if (stream.After(id, 1).Any())
            throw Smaller("ID", "the target stream top item");
        if (added < stream.Length)
            throw Smaller("entries_added", "the target stream length");
        (stream.LastId, stream.Added, stream.HighestDeleted) = (id, added ?? stream.Added, deleted > 0 ? deleted : stream.HighestDeleted);
        return stream.Save(Reply.Ok);

        static RedisException Smaller(string given, string bound) => new($"ERR The {given} specified in XSETID is smaller than {bound}");
    }
}
