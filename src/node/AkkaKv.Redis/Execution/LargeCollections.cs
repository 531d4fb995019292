using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>Runs the commands that go through whole collections as many bounded steps of one transaction. See ADR 113.</summary>
internal sealed class LargeCollections(KeyTransaction transaction)
{
    // So many sources of a command get whole pieces. More share their memory.
    private const int SourcesWithWholePieces = 16;

    public CollectionFill FillOf(EntryKey key, CollectionType type) => new(transaction, key, type);

    /// <summary>The values of a list, or the names of another collection. A sorted set comes by score.</summary>
    public async ValueTask<byte[][]> ElementsAsync(EntryKey key)
    {
        (var cursor, List<byte[]> all, long bytes) = (new PieceCursor(transaction, key) { IsByScore = true }, [], 0);
        for (KeyState limits = transaction.StateOf(value: null); await cursor.TryReadAsync(); limits.RequireReplySize(bytes))
        {
            foreach ((byte[] name, Item item) in cursor.Take())
            {
                all.Add(cursor.Current!.Type == CollectionType.List ? item.Value : name);
                bytes += KeyState.BulkBytesMin + all[^1].Length;
            }
        }

        return [.. all];
    }

    /// <summary>Gives the target the value of the source, which exists.</summary>
    /// <returns>1, or 0 for a target that stays; null when the source has no collection.</returns>
    public async ValueTask<Reply?> CopyAsync(EntryKey source, EntryKey target, bool replaces)
    {
        Reply[] types = await transaction.SendAsync([.. new[] { source, target }.Select(static key => StepOf("type", key))]);
        if (source == target || (!replaces && types[1].Text != "none"))
            return (Reply)0;
        var cursor = new PieceCursor(transaction, source);
        if (types[0].Text is "string" or "structure" || !await cursor.TryReadAsync())
            return default(Reply?);
        CollectionFill fill = FillOf(target, cursor.Current!.Type);
        await cursor.CopyToAsync(fill);
        await fill.EndAsync(cursor.Current.ExpiresAt);
        return (Reply)1;
    }

    /// <summary>Runs a ZRANGESTORE.</summary>
    public async ValueTask<Reply> StoreRangeAsync(EntryKey source, EntryKey target, Request request)
    {
        (int start, int count, _) = PieceSteps.RanksOf(await transaction.RunPieceAsync(source, PieceSteps.RanksRequest(request)));
        var fill = new CollectionFill(transaction, target, CollectionType.SortedSet) { IsScattered = true };
        await new PieceCursor(transaction, source, start, start + count) { IsByScore = true }.CopyToAsync(fill);
        return await fill.EndAsync();
    }

    /// <summary>Runs a union, an intersection or a difference by merging its sources, which all have the same stored order.</summary>
    public async ValueTask<Reply> CombineAsync(EntryKey[] sources, Request request, RespVersion resp)
    {
        if (CombiningCommands.Stores(request))
        {
            CollectionFill fill = FillOf(new EntryKey(sources[0].Bucket, request[1]), CombiningCommands.TypeOf(request));
            await foreach (IEnumerable<Scored> part in PartsAsync(sources, request))
                await fill.AddAsync(part.Select(CollectionFill.MemberOf));
            return await fill.EndAsync();
        }

        IAsyncEnumerable<Scored> members = PartsAsync(sources, request).SelectMany(static part => part);
        if (CombiningCommands.LimitOf(request) is { } limit)
            return await members.Take(limit).CountAsync();
        (KeyState reader, List<Scored> all, long bytes) = (transaction.StateOf(value: null), [], 0);
        await foreach (Scored member in members)
        {
            reader.RequireReplySize(bytes += KeyState.BulkBytesMin + member.Name.Length);
            all.Add(member);
        }

        reader.Resp = resp;
        return CombiningCommands.ReplyOf(reader, request, all);
    }

    /// <summary>Runs commands, of which some <see cref="WalkSteps.MayBeLong"/>.</summary>
    public async ValueTask<Reply[]> RunAsync(IReadOnlyList<KeyStep> steps)
    {
        (var replies, var walks) = (new List<Reply>(steps.Count), new LargeWalks(transaction));
        while (replies.Count < steps.Count)
        {
            if (WalkSteps.MayBeLong(steps[replies.Count].Request))
                replies.Add(walks.Keep(await RunInPiecesAsync(walks, steps[replies.Count])));
            KeyStep[] others = [.. steps.Skip(replies.Count).TakeWhile(static one => !WalkSteps.MayBeLong(one.Request))];
            replies.AddRange((await transaction.SendAsync(others)).Select(walks.Keep));
        }

        return [.. replies];
    }

    /// <summary>Runs a GEOSEARCHSTORE, or a GEORADIUS with STORE.</summary>
    public ValueTask<Reply> StorePlacesAsync(EntryKey source, Request request) =>
        new LargeWalks(transaction).FindPlacesAsync(new KeyStep(source, request));

    private static KeyStep StepOf(string name, EntryKey key) => new(key, Request.Of(name, key.Name.ToArray()));

    private async ValueTask<Reply> RunInPiecesAsync(LargeWalks walks, KeyStep step)
    {
        try
        {
            return await (step.Request switch
            {
                { Name: "lpos" } => walks.FindAsync(step),
                { Name: "dump" } => walks.DumpAsync(step),
                { Name: "xinfo" } => walks.DescribeAsync(step),
                { Name: "hrandfield" or "srandmember" or "zrandmember" } => walks.SampleAsync(step),
                var request when WalkSteps.IsEdit(request) => new LargeEdit(transaction, walks, step).RunAsync(),
                var request when GeoSearch.Is(request) => walks.FindPlacesAsync(step),
                var request when CombiningCommands.Has(request) => CombineAsync([step.Key], request, step.Resp),
                _ => walks.ListAsync(step),
            });
        }
        catch (RedisException error) when (transaction.Failure is null)
        {
            return error.EndsTransaction ? throw transaction.Fail(error) : error.Reply;
        }
    }

    // Each round takes the members up to the lowest name after which a source has unread ones.
    private async IAsyncEnumerable<IEnumerable<Scored>> PartsAsync(EntryKey[] sources, Request request)
    {
        int share = 1 + (sources.Length / SourcesWithWholePieces);
        PieceCursor[] cursors = Array.ConvertAll(sources, key => new PieceCursor(transaction, key) { Share = share });
        for (bool isFirst = true, hasMore = true; hasMore; isFirst = false)
        {
            foreach (PieceCursor cursor in cursors)
                await cursor.TryReadAsync();

            // A wrong type or option must show before anything is written.
            if (isFirst)
                _ = Combine(static cursor => cursor.Current!.Members);
            byte[]? last = cursors.Where(static one => one.HasUnread)
                .Select(static one => SortKey.Of(MemberOrder.Stored, one.Current!.Members[^1])).Min(BytesComparer.Instance);
            hasMore = last is not null;
            yield return Combine(cursor => cursor.Take(last));
        }

        IEnumerable<Scored> Combine(Func<PieceCursor, Member[]> partOf)
        {
            Dictionary<EntryKey, KeyState> parts = sources.Zip(cursors.Select(cursor => transaction.StateOf(
                cursor.Current is { } piece ? StoredValue.Of(new Collection(piece.Type, new ArraySource(partOf(cursor))), null) : null)))
                .ToDictionary();
            return CombiningCommands.MembersOf(name => parts[new EntryKey(sources[0].Bucket, name)], request);
        }
    }
}
