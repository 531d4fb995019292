using System.Globalization;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The commands that hashes, sets and sorted sets have alike: a scan, and random members.</summary>
internal static class SamplingCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Read("hscan", -3, static (key, request) => Scan(key, request, CollectionType.Hash)),
        KeyCommand.Read("sscan", -3, static (key, request) => Scan(key, request, CollectionType.Set)),
        KeyCommand.Read("zscan", -3, static (key, request) => Scan(key, request, CollectionType.SortedSet)),
        KeyCommand.Read("hrandfield", -2, static (key, request) => Sample(key, request, CollectionType.Hash, "withvalues")),
        KeyCommand.Read("srandmember", -2, static (key, request) => Sample(key, request, CollectionType.Set, option: null)),
        KeyCommand.Read("zrandmember", -2, static (key, request) => Sample(key, request, CollectionType.SortedSet, "withscores")),
    ];

    // The whole value was read, so one page has all of it, as in Redis for a small collection.
    private static Reply Scan(KeyState key, Request request, CollectionType type)
    {
        if (!ulong.TryParse(request[2], NumberStyles.None, null, out _))
            throw new RedisException("ERR invalid cursor");
        Collection collection = key.As(type);
        (byte[]? pattern, bool hasValues) = (null, type != CollectionType.Set);
        for (int at = 3; at < request.Count; at++)
        {
            switch (request.Keyword(at))
            {
                case "match" when at + 1 < request.Count: pattern = request[++at]; break;
                case "count" when request.Integer(++at) > 0: break;
                case "novalues" when type == CollectionType.Hash: hasValues = false; break;
                default: throw RedisException.Syntax;
            }
        }

        IEnumerable<byte[]> names = type == CollectionType.SortedSet
            ? SortedRange.Ordered(collection).Select(static member => member.Name)
            : collection.Members.Keys;
        return Reply.Array("0", key.BoundedArray(Glob.Filter(pattern, names)
            .SelectMany(name => hasValues ? new[] { Reply.Bulk(name), ValueOf(collection, name, default) } : [Reply.Bulk(name)])));
    }

    private static Reply Sample(KeyState key, Request request, CollectionType type, string? option)
    {
        long count = request.Count > 2 ? request.Integer(2) : 1;
        if (request.Count > 4 || (request.Count == 4 && request.Keyword(3) != option))
            throw RedisException.Syntax;
        Collection collection = key.As(type);
        byte[][] names = [.. collection.Members.Keys];
        int wanted = int.CreateSaturating(Int128.Abs(count));
        if (count < 0 && names.Length > 0)
            key.RequireReplySize((long)wanted * Reply.Bulk(names.MinBy(static name => name.Length)).Bytes.Length);
        IEnumerable<byte[]> drawn = count >= 0 || names.Length == 0
            ? key.Sample(names, wanted)
            : Enumerable.Range(0, wanted).Select(_ => names[key.Draw(names.Length)]);
        return request.Count switch
        {
            2 => key.Resp.BulkOrNull(drawn.FirstOrDefault()),
            3 => key.BoundedArray(drawn.Select(static name => Reply.Bulk(name))),
            _ => key.Pairs(drawn.Select(name => (Reply.Bulk(name), ValueOf(collection, name, key.Resp)))),
        };
    }

    private static Reply ValueOf(Collection collection, byte[] name, RespVersion resp) =>
        collection.Type == CollectionType.Hash ? Reply.Bulk(collection[name]!.Value) : resp.Double(collection[name]!.Score);
}
