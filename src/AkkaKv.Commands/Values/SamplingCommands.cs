using System.Globalization;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The commands that hashes, sets and sorted sets have alike: a scan, and random members.</summary>
internal static class SamplingCommands
{
    private const int ScanCountDefault = 10;

    public static KeyCommand[] All =>
    [
        KeyCommand.Read("hscan", -3, static (key, request) => Scan(key, request, CollectionType.Hash)),
        KeyCommand.Read("sscan", -3, static (key, request) => Scan(key, request, CollectionType.Set)),
        KeyCommand.Read("zscan", -3, static (key, request) => Scan(key, request, CollectionType.SortedSet)),
        KeyCommand.Read("hrandfield", -2, static (key, request) => Sample(key, request, CollectionType.Hash, "withvalues")),
        KeyCommand.Read("srandmember", -2, static (key, request) => Sample(key, request, CollectionType.Set, option: null)),
        KeyCommand.Read("zrandmember", -2, static (key, request) => Sample(key, request, CollectionType.SortedSet, "withscores")),
    ];

    private static Reply Scan(KeyState key, Request request, CollectionType type)
    {
        if (!ulong.TryParse(request[2], NumberStyles.None, null, out ulong cursor))
            throw new RedisException("ERR invalid cursor");
        Collection collection = key.As(type);
        (byte[]? pattern, bool hasValues, int count) = (null, type != CollectionType.Set, ScanCountDefault);
        for (int at = 3; at < request.Count; at++)
        {
            switch (request.Keyword(at))
            {
                case "match" when at + 1 < request.Count: pattern = request[++at]; break;
                case "count" when request.Integer(++at) > 0: count = int.CreateSaturating(request.Integer(at)); break;
                case "novalues" when type == CollectionType.Hash: hasValues = false; break;
                default: throw RedisException.Syntax;
            }
        }

        (List<Member> page, ulong next) = collection.Count <= Collection.SmallCountMax && collection.Bytes <= key.PageBytesMax
            ? ([.. type == CollectionType.SortedSet ? collection.ByScore.Range(0, collection.Count) : collection.All], 0)
            : ScanCursor.Read(collection.AsStored, cursor, count);
        HashSet<byte[]> matching = [.. Glob.Filter(pattern, page.Select(static member => member.Name))];
        return Reply.Array(next.ToString(CultureInfo.InvariantCulture), key.BoundedArray(page.Where(one => matching.Contains(one.Name))
            .SelectMany(one => hasValues ? new[] { Reply.Bulk(one.Name), ValueOf(type, one.Item, default) } : [Reply.Bulk(one.Name)])));
    }

    private static Reply Sample(KeyState key, Request request, CollectionType type, string? option)
    {
        long count = request.Count > 2 ? request.Integer(2) : 1;
        if (request.Count > 4 || (request.Count == 4 && request.Keyword(3) != option))
            throw RedisException.Syntax;
        Collection collection = key.As(type);
        int wanted = int.CreateSaturating(Int128.Abs(count));
        bool repeats = count < 0 && collection.Count > 0;
        key.RequireReplySize((long)(repeats ? wanted : Math.Min(wanted, collection.Count)) * KeyState.BulkBytesMin);
        IEnumerable<Member> drawn = repeats
            ? Enumerable.Range(0, wanted).SelectMany(_ => collection.AsStored.Range(key.Draw(collection.Count), 1))
            : key.Sample(collection, wanted);
        return request.Count switch
        {
            2 => key.Resp.BulkOrNull(drawn.FirstOrDefault().Name),
            3 => key.BoundedArray(drawn.Select(static member => Reply.Bulk(member.Name))),
            _ => key.Pairs(drawn.Select(member => (Reply.Bulk(member.Name), ValueOf(type, member.Item, key.Resp)))),
        };
    }

    private static Reply ValueOf(CollectionType type, Item item, RespVersion resp) =>
        type == CollectionType.Hash ? Reply.Bulk(item.Value) : resp.Double(item.Score);
}
