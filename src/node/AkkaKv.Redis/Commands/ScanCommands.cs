using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Commands that list and count the keys of a database.</summary>
internal static class ScanCommands
{
    // A cursor is the upper 53 bits of a hash, which every client can keep as a number.
    private const int CursorShift = 11;
    private const int CountMax = 10_000;

    // COUNT is a hint, and each page is a round trip to the owners.
    private const int CountMin = 250;
    private const int RandomKeys = 16;
    private const int ReadsAtOnce = 64;

    public static NodeCommand[] All =>
    [
        new("scan", -2, ScanAsync),
        new("keys", 2, KeysAsync),
        new("dbsize", 1, static (client, _) => InTransactionAsync(client, isOnlyStep => CountAsync(client, isOnlyStep))),
        new("randomkey", 1, RandomKeyAsync),
    ];

    private static async ValueTask<Reply> ScanAsync(RedisClient client, Request request)
    {
        if (!ulong.TryParse(request[1], NumberStyles.None, null, out ulong cursor) || cursor > ulong.MaxValue >> CursorShift)
            return Reply.Error("ERR invalid cursor");
        (byte[]? pattern, string? type, long count) = (null, null, 10);
        for (int at = 2; at < request.Count; at += 2)
        {
            switch (at + 1 < request.Count ? request.Keyword(at) : "")
            {
                case "match": pattern = request[at + 1]; break;
                case "type": type = request.Keyword(at + 1); break;
                case "count" when request.Integer(at + 1) > 0: count = Math.Min(request.Integer(at + 1), CountMax); break;
                default: throw RedisException.Syntax;
            }
        }

        using var found = new NameList(client.Node.Gate);
        ulong next = 0;
        Dictionary<EntryKey, string> used = cursor == 0 ? await TypesOfUsedAsync(client, pattern) : [];
        found.Add([.. used.Keys.Where(key => Fits(used[key]))]);
        KeyQuery query = QueryOf(client, pattern, cursor << CursorShift, (int)Math.Clamp(count, CountMin, KeyQuery.LimitMax));
        await foreach (KeyList page in PagesAsync(client, query))
        {
            EntryKey[] keys = Shown(client, page.Keys, pattern);
            if (cursor > 0 && client.Running is { } running)
                used = await TypesInAsync(running, Array.FindAll(keys, running.Used.Contains));
            found.Add(await OfTypeAsync(client, Unused(keys, used), type));
            if (cursor > 0 && used.Count > 0)
                found.Add(Array.FindAll(keys, key => used.TryGetValue(key, out string? own) && Fits(own)));
            next = (page.NextCursor ?? 0) >> CursorShift;
            if ((count -= page.Keys.Count) <= 0 && next > cursor)
                break;
        }

        return found.ToReply(Reply.Header('*', 2), $"{next}");

        bool Fits(string own) => own != "none" && (type ?? own) == own;
    }

    private static async ValueTask<Reply> KeysAsync(RedisClient client, Request request)
    {
        if (await client.Node.WholeListings.EnterAsync(client.Node.Stopping) is { } refusal)
            throw RedisException.Of(refusal);
        try
        {
            return await InTransactionAsync(client, isOnlyStep => KeysInTurnAsync(client, request, isOnlyStep));
        }
        finally
        {
            client.Node.WholeListings.Leave();
        }
    }

    private static async ValueTask<Reply> KeysInTurnAsync(RedisClient client, Request request, bool isOnlyStep)
    {
        using var found = new NameList(client.Node.Gate);
        Dictionary<EntryKey, string> used = await TypesOfUsedAsync(client, request[1]);
        await HoldRangeAsync(client, Glob.PrefixOf(request[1]), isOnlyStep);
        await foreach (KeyList page in PagesAsync(client, QueryOf(client, request[1])))
            found.Add(Unused(Shown(client, page.Keys, request[1]), used));
        found.Add(Existing(used));
        return found.ToReply();
    }

    // The commit shows that the range was held throughout the listing.
    private static ValueTask<Reply> InTransactionAsync(RedisClient client, Func<bool, ValueTask<Reply>> list) =>
        client.Running is null
            ? new Attempts(client, keys: []) { OnlyReads = true }.RunAsync(_ => list(true))
            : list(false);

    private static ValueTask HoldRangeAsync(RedisClient client, byte[] prefix, bool isOnlyStep) =>
        client.Running is { } running ? running.HoldRangeAsync(client.Bucket, prefix, isOnlyStep) : default;

    // A listing comes from the index, which does not have the writes of the running transaction.
    private static ValueTask<Dictionary<EntryKey, string>> TypesOfUsedAsync(RedisClient client, byte[]? pattern) =>
        TypesInAsync(client.Running, Shown(client, client.Running?.Used.Where(key => key.Bucket == client.Bucket) ?? [], pattern));

    /// <param name="running">Null only without keys.</param>
    private static async ValueTask<Dictionary<EntryKey, string>> TypesInAsync(KeyTransaction? running, EntryKey[] keys)
    {
        KeyStep[] steps = Array.ConvertAll(keys, static key => new KeyStep(key, TypeRequestOf(key)));
        Reply[] types = steps is [] ? [] : await running!.RunAsync(steps);
        return keys.Zip(types.Select(static type => type.Text)).ToDictionary();
    }

    private static Request TypeRequestOf(EntryKey key) => Request.Of("type", key.Name.ToArray());

    private static EntryKey[] Existing(Dictionary<EntryKey, string> used) => [.. used.Keys.Where(key => used[key] != "none")];

    private static EntryKey[] Unused(EntryKey[] keys, Dictionary<EntryKey, string> used) =>
        used.Count == 0 ? keys : Array.FindAll(keys, key => !used.ContainsKey(key));

    private static async ValueTask<Reply> CountAsync(RedisClient client, bool isOnlyStep)
    {
        (RedisNode node, KeyQuery query, long count) = (client.Node, QueryOf(client, pattern: null), 0);

        // The indexes have the keys of the running transaction as they were before it.
        Dictionary<EntryKey, string> used = await TypesOfUsedAsync(client, pattern: null);
        await HoldRangeAsync(client, prefix: [], isOnlyStep);
        if (used.Count > 0)
            count = (await OfTypeAsync(client, [.. used.Keys], "none")).Length - used.Values.Count(static type => type == "none");
        if (client.Login.Allows(Permissions.Read, query.Bucket, []))
            return count + Unless(await node.Api.CountKeysAsync(query)).Counted;
        await foreach (KeyList page in PagesAsync(client, query))
            count += Shown(client, page.Keys).Length;
        return count;
    }

    private static async ValueTask<Reply> RandomKeyAsync(RedisClient client, Request request)
    {
        KeyQuery query = QueryOf(client, pattern: null, (ulong)Random.Shared.NextInt64() << 1, RandomKeys);
        Dictionary<EntryKey, string> used = await TypesOfUsedAsync(client, pattern: null);
        await foreach (KeyList page in PagesAsync(client, query).Concat(PagesAsync(client, query with { Cursor = 0 })))
        {
            if ((EntryKey[])[.. Unused(Shown(client, page.Keys), used), .. Existing(used)] is { Length: > 0 } keys)
                return Reply.Bulk(keys[Random.Shared.Next(keys.Length)].Name);
        }

        return client.Resp.Null;
    }

    // A collection without items has a value, but is no key of Redis.
    private static KeyQuery QueryOf(RedisClient client, byte[]? pattern, ulong cursor = 0, int limit = KeyQuery.LimitMax) =>
        new(client.Bucket)
        {
            Prefix = Glob.PrefixOf(pattern),
            Cursor = cursor,
            Limit = limit,
            Exists = async key => await OfTypeAsync(client, [key], "none") is [],
        };

    /// <exception cref="RedisException">The node is busy, or keys may be missing.</exception>
    public static async IAsyncEnumerable<KeyList> PagesAsync(RedisClient client, KeyQuery first)
    {
        RedisNode node = client.Node;
        for (KeyQuery? next = first; next is { } query;)
        {
            if (client.Output.IsClosed)
                throw new OperationCanceledException();
            KeyList page = Unless(await node.Api.ListKeysAsync(query));
            using ResponseLease lease = node.Gate.Responses.Open();
            yield return lease.TryHold(page) ? page : throw RedisException.Of(node.Gate.Responses.Busy());
            next = query.After(page);
        }
    }

    private static T Unless<T>(KvResult<T> result)
        where T : class => result.Error is { Code: KvErrorCode.QuorumNotReached, Nodes: { } owners }
            ? throw new RedisException($"TRYAGAIN Keys may be missing, because {string.Join(", ", owners)} did not respond.")
            : RedisException.Unless(result);

    /// <summary>The keys of the client's bucket that it may read, and that match.</summary>
    private static EntryKey[] Shown(RedisClient client, IEnumerable<EntryKey> keys, byte[]? pattern = null)
    {
        if (client.Login.IsRequired)
            keys = keys.Where(key => client.Login.Allows(Permissions.Read, key.Bucket, key.Name.Span));
        return Glob.Filter(pattern, keys, static key => key.Name).ToArray();
    }

    /// <param name="type">Null for any, which takes no reads.</param>
    private static async Task<EntryKey[]> OfTypeAsync(RedisClient client, EntryKey[] keys, string? type)
    {
        if (type is null)
            return keys;
        if (client.Running is not null && !StrongNames.IsStrong(client.Bucket))
            return [.. keys.Zip(await CommittedTypesAsync(client, keys)).Where(one => one.Second == type).Select(one => one.First)];
        RequestOptions options = client.Options with { WithoutValues = true };
        IReadOnlyList<Reply> types = await client.Node.Router.CollectAsync(
            keys.Select(key => client.OperationOf(TypeRequestOf(key)) with { Options = options }));
        return [.. keys.Where((_, index) => types[index].Text == type)];
    }

    // A command would wait for the holds of its own transaction. A plain read passes them, and waits only for intents.
    private static async Task<List<string>> CommittedTypesAsync(RedisClient client, EntryKey[] keys)
    {
        List<string> types = [];
        foreach (EntryKey[] some in keys.Chunk(ReadsAtOnce))
            types.AddRange(await Task.WhenAll(some.Select(ReadAsync)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding));
        return types;

        async Task<string> ReadAsync(EntryKey key)
        {
            var type = new CommandQuery(TypeRequestOf(key).Parts, false, client.Node.Api.Limits.ValueBytesMax, 0);
            var options = new RequestOptions(Mode: QuorumMode.Strict) { WithoutContext = true, Part = new PartQuery { Command = type } };
            return Unless(await client.Node.Api.GetAsync(key, options)).Part?.Effect is { } effect
                ? new Reply(effect.Reply).UnlessError().Text
                : throw RedisException.Of(OrderErrors.ReadUnconfirmed());
        }
    }
}
