using System.Globalization;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The commands that hashes, sets and sorted sets have alike: a scan, and random members.</summary>
internal static class SamplingCommands
{
    private const int ScanCountDefault = 10;
    private const string DrawnName = "kv.drawn";

    public static KeyCommand[] All =>
    [
        KeyCommand.Read("hscan", -3, static (key, request) => Scan(key, request, CollectionType.Hash)),
        KeyCommand.Read("sscan", -3, static (key, request) => Scan(key, request, CollectionType.Set)),
        KeyCommand.Read("zscan", -3, static (key, request) => Scan(key, request, CollectionType.SortedSet)),
        KeyCommand.Read("hrandfield", -2, static (key, request) => Sample(key, request, "withvalues")),
        KeyCommand.Read("srandmember", -2, static (key, request) => Sample(key, request, option: null)),
        KeyCommand.Read("zrandmember", -2, static (key, request) => Sample(key, request, "withscores")),
        KeyCommand.Read(DrawnName, -5, ShowDrawn) with { IsInternal = true },
    ];

    /// <summary>Draws the ranks of a sample from so many members. A negative count lets them repeat.</summary>
    public static IEnumerable<int> RanksOf(KeyState key, int total, long count) => count < 0
        ? Enumerable.Range(0, SizeOf(total, count)).Select(_ => key.Draw(total))
        : key.DrawRanks(total, SizeOf(total, count));

    /// <summary>A step of a long sample: its reply for the members of these ranks.</summary>
    public static Request DrawnRequest(Request sample, int[] ranks) =>
        Request.Of(DrawnName, [sample[1], sample[0], Request.Digits(sample.Count - 3), .. ranks.Select(Request.Digits)]);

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
        Member[] matching = [.. Glob.Filter(pattern, page, static member => member.Name)];
        return Reply.Array(next.ToString(CultureInfo.InvariantCulture), key.BoundedArray(matching
            .SelectMany(one => hasValues ? new[] { Reply.Bulk(one.Name), ValueOf(type, one.Item, default) } : [Reply.Bulk(one.Name)])));
    }

    // The reply of a window that is too small is the number of members, from which the client's node draws.
    private static Reply Sample(KeyState key, Request request, string? option)
    {
        long count = request.Count > 2 ? request.Integer(2) : 1;
        if (request.Count > 4 || (request.Count == 4 && request.Keyword(3) != option))
            throw RedisException.Syntax;
        Collection all = key.As(TypeOf(request.Name));
        key.RequireReplySize((long)SizeOf(all.Count, count) * KeyState.BulkBytesMin);
        if (Walk.PassesWindow(key, all, SizeOf(all.Count, count)))
            return all.Count;
        IEnumerable<int> ranks = RanksOf(key, all.Count, count);
        return request.Count == 2
            ? key.Resp.BulkOrNull(MembersAt(all, ranks).FirstOrDefault().Name)
            : Show(key, all, ranks, withValues: request.Count == 4);
    }

    private static Reply ShowDrawn(KeyState key, Request step)
    {
        IEnumerable<int> ranks = Enumerable.Range(4, step.Count - 4).Select(at => int.CreateSaturating(step.Natural(at)));
        return Show(key, key.As(TypeOf(step.Keyword(2))), ranks, withValues: step.Integer(3) == 1);
    }

    private static Reply Show(KeyState key, Collection all, IEnumerable<int> ranks, bool withValues) => withValues
        ? key.Pairs(MembersAt(all, ranks).Select(member => (Reply.Bulk(member.Name), ValueOf(all.Type, member.Item, key.Resp))))
        : key.BoundedArray(MembersAt(all, ranks).Select(static member => Reply.Bulk(member.Name)));

    private static IEnumerable<Member> MembersAt(Collection all, IEnumerable<int> ranks) =>
        ranks.SelectMany(rank => all.AsStored.Range(rank, 1));

    private static int SizeOf(int total, long count) =>
        Math.Min(int.CreateSaturating(Int128.Abs(count)), count < 0 && total > 0 ? int.MaxValue : total);

    private static CollectionType TypeOf(string command) =>
        command switch { "hrandfield" => CollectionType.Hash, "srandmember" => CollectionType.Set, _ => CollectionType.SortedSet };

    private static Reply ValueOf(CollectionType type, Item item, RespVersion resp) =>
        type == CollectionType.Hash ? Reply.Bulk(item.Value) : resp.Double(item.Score);
}
