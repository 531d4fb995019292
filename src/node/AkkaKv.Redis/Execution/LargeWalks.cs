using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>Lists and searches a held collection, one window of its <see cref="Walk"/> at a time.</summary>
/// <remarks>One instance serves the commands of one request. An error that Redis has too is thrown, before any change.</remarks>
internal sealed class LargeWalks(KeyTransaction transaction)
{
    // About the memory of a found place, beside its name.
    private const int PlaceBytes = 32;
    private const int UnsortedPlacesMax = 1024;

    private readonly KeyState _limits = transaction.StateOf(value: null);
    private long _replyBytes;

    /// <summary>Counts a finished reply.</summary>
    /// <inheritdoc cref="RequireRoom"/>
    public Reply Keep(Reply reply)
    {
        transaction.RequireRoom(_replyBytes += reply.Bytes.Length);
        return reply;
    }

    /// <summary>Checks the size of an unfinished reply.</summary>
    /// <exception cref="RedisException">It is too large, or the transaction must run again with more memory.</exception>
    public void RequireRoom(long bytes)
    {
        _limits.RequireReplySize(bytes);
        transaction.RequireRoom(_replyBytes + bytes);
    }

    /// <summary>Runs a read whose reply is those of its windows in a row.</summary>
    public async ValueTask<Reply> ListAsync(KeyStep read)
    {
        (Reply part, int next) = await WindowAsync(read, skipped: 0);
        if (next == 0)
            return part;
        var all = new JoinedReply();
        while (Remaining(read.Request, all.Add(part)) is { } rest && next > 0)
        {
            RequireRoom(all.Bytes);
            (part, next) = await WindowAsync(read = read with { Request = rest }, next);
        }

        return all.ToReply();
    }

    /// <summary>Runs a DUMP. The pieces stay encoded, because their members would take several times the memory.</summary>
    public async ValueTask<Reply> DumpAsync(KeyStep read)
    {
        if (await WindowAsync(read, skipped: 0) is (var whole, Next: 0))
            return whole;
        (var cursor, List<ReadOnlyMemory<byte>> pieces, long bytes) = (new PieceCursor(transaction, read.Key), [], 0);
        while (await cursor.TryReadAsync())
        {
            pieces.Add(new Piece(cursor.Current!.Type, cursor.Take()).Encode());
            RequireRoom(bytes += pieces[^1].Length);
        }

        IEnumerable<Member> members = pieces.SelectMany(static piece => Piece.Decode(piece.Span).Members);
        return DumpCommands.PayloadOf(new RdbValue.Items(cursor.Current!.Type, members));
    }

    /// <summary>Runs an XINFO STREAM with FULL and COUNT.</summary>
    public async ValueTask<Reply> DescribeAsync(KeyStep read)
    {
        (List<Reply> parts, long bytes, int next) = ([], 0, 0);
        do
        {
            (Reply part, next) = await WindowAsync(read, next);
            parts.Add(new Reply(part.Content));
            RequireRoom(bytes += part.Content.Length);
        }
        while (next > 0);

        return Reply.Join(parts);
    }

    /// <summary>Runs an SRANDMEMBER or one of its relatives. This node draws the ranks, so that the steps repeat no member.</summary>
    public async ValueTask<Reply> SampleAsync(KeyStep read)
    {
        (Reply first, int windowSize) = await WindowAsync(read, skipped: 0);
        if (windowSize == 0)
            return first;
        var all = new JoinedReply();
        foreach (int[] ranks in SamplingCommands.RanksOf(_limits, total: (int)first.Number, read.Request.Integer(2)).Chunk(windowSize))
        {
            Reply part = await transaction.RunPieceAsync(read.Key, SamplingCommands.DrawnRequest(read.Request, ranks), read.Resp);
            all.Add(part.UnlessError());
            RequireRoom(all.Bytes);
        }

        return all.ToReply();
    }

    /// <summary>Runs an LPOS.</summary>
    public async ValueTask<Reply> FindAsync(KeyStep read)
    {
        (ListSearch search, var all, long found, int next) = (ListSearch.Of(read.Request), new JoinedReply(), 0, 0);
        long wanted = (long)search.Skipped + search.Wanted;
        do
        {
            (int[] indexes, next) = await MatchesAsync(read.Key, search, wanted - found, next);
            Reply[] counted = [.. indexes.Skip((int)Math.Max(0, search.Skipped - found))];
            if (!search.HasCount && counted is [var first])
                return first;
            found += indexes.Length;
            all.Add(Reply.Array(counted));
            RequireRoom(all.Bytes);
        }
        while (next > 0 && found < wanted);

        return search.HasCount ? all.ToReply() : read.Resp.Null;
    }

    /// <summary>The indexes of up to so many matches in one window of a list.</summary>
    public async ValueTask<(int[] Indexes, int Next)> MatchesAsync(EntryKey key, ListSearch search, long wanted, int skipped)
    {
        (Reply part, int next) = await WindowAsync(new KeyStep(key, search.ToRequest(key.Name, wanted)), skipped);
        var indexes = new int[part.Number];
        for (int at = 0; at < indexes.Length; at++)
            indexes[at] = (int)(part = part.Rest).Number;
        return (indexes, next);
    }

    /// <summary>Runs a GEOSEARCH or one of its relatives, which may store its result.</summary>
    public async ValueTask<Reply> FindPlacesAsync(KeyStep read)
    {
        (Reply part, int next) = await WindowAsync(read, skipped: 0);
        (var search, List<FoundPlace> all, int sorted, long bytes) = (new GeoSearch(_limits, read.Request), [], 0, 0);
        while (true)
        {
            FoundPlace[] found = GeoSearch.PlacesOf(part);
            all.AddRange(found);
            bytes += found.Sum(BytesOf);

            // With COUNT, most places are dropped on the way.
            if (all.Count > (2 * sorted) + UnsortedPlacesMax)
            {
                all = [.. search.BestOf(all)];
                (sorted, bytes) = (all.Count, all.Sum(BytesOf));
            }

            RequireRoom(bytes);
            if (next == 0 || search.HasEnough(all.Count))
                break;
            (part, next) = await WindowAsync(read, next);
        }

        _limits.Resp = read.Resp;
        if (GeoSearch.TargetOf(read.Request) is not { } target)
            return search.Show(_limits, search.BestOf(all));
        var fill = new CollectionFill(transaction, read.Key with { Name = target }, CollectionType.SortedSet) { IsScattered = true };
        await fill.AddAsync(search.BestOf(all).Select(search.StoredOf).Select(CollectionFill.MemberOf));
        return await fill.EndAsync();

        static long BytesOf(FoundPlace found) => PlaceBytes + found.Place.Name.Length;
    }

    // Only the limit of XPENDING counts matches. Those of the other commands are a part of their range.
    private static Request? Remaining(Request read, long listed)
    {
        if (read.Name != "xpending")
            return read;
        (byte[][] parts, int at) = ([.. read.Parts], StreamGroupCommands.LimitIndexOf(read));
        if (read.Integer(at) <= listed)
            return null;
        parts[at] = Request.Digits(read.Integer(at) - listed);
        return new Request(parts);
    }

    private async ValueTask<(Reply Part, int Next)> WindowAsync(KeyStep read, int skipped) => WalkSteps.WindowOf(
        await transaction.RunPieceAsync(read.Key, WalkSteps.WindowRequest(read.Key.Name, skipped, read.Request), read.Resp));
}
