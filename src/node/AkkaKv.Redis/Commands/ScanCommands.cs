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
        new("dbsize", 1, CountAsync),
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

        using var found = new ReplyList(client.Node.Gate);
        ulong next = 0;
        Dictionary<byte[], string> used = await TypesOfUsedAsync(client, pattern);
        foreach (byte[] name in used.Keys.Where(name => cursor == 0 && Fits(used[name])))
            found.Add(Reply.Bulk(name));
        KeyQuery query = QueryOf(client, pattern, cursor << CursorShift, (int)Math.Clamp(count, CountMin, KeyQuery.LimitMax));
        await foreach (KeyList page in PagesAsync(client, query))
        {
            byte[][] names = NamesOf(client, page.Keys, pattern);
            byte[][] others = await OfTypeAsync(client, Array.FindAll(names, name => !used.ContainsKey(name)), type);
            foreach (byte[] name in others.Concat(names.Where(name => cursor > 0 && used.TryGetValue(name, out string? own) && Fits(own))))
                found.Add(Reply.Bulk(name));
            next = (page.NextCursor ?? 0) >> CursorShift;
            if ((count -= page.Keys.Count) <= 0 && next > cursor)
                break;
        }

        return Reply.Array($"{next}", Reply.Array(found.Items));

        bool Fits(string own) => own != "none" && (type ?? own) == own;
    }

    private static async ValueTask<Reply> KeysAsync(RedisClient client, Request request)
    {
        if (await client.Node.WholeListings.EnterAsync(client.Node.Stopping) is { } refusal)
            throw RedisException.Of(refusal);
        try
        {
            return await KeysInTurnAsync(client, request);
        }
        finally
        {
            client.Node.WholeListings.Leave();
        }
    }

    private static async ValueTask<Reply> KeysInTurnAsync(RedisClient client, Request request)
    {
        using var found = new ReplyList(client.Node.Gate);
        Dictionary<byte[], string> used = await TypesOfUsedAsync(client, request[1]);
        IAsyncEnumerable<byte[]> others = PagesAsync(client, QueryOf(client, request[1]))
            .SelectMany(page => NamesOf(client, page.Keys, request[1]).Where(name => !used.ContainsKey(name)));
        await foreach (byte[] name in others.Concat(used.Keys.Where(name => used[name] != "none").ToAsyncEnumerable()))
            found.Add(Reply.Bulk(name));
        return Reply.Array(found.Items);
    }

    // A listing comes from the index, which does not have the writes of the running transaction.
    private static async ValueTask<Dictionary<byte[], string>> TypesOfUsedAsync(RedisClient client, byte[]? pattern)
    {
        byte[][] names = NamesOf(client, client.Running?.Used.Where(key => key.Bucket == client.Bucket) ?? [], pattern);
        KeyStep[] steps = [.. names.Select(name => new KeyStep(client.KeyOf(name), Request.Of("type", name)))];
        Reply[] types = steps is [] ? [] : await client.Running!.RunAsync(steps);
        return names.Zip(types.Select(static type => type.Text)).ToDictionary(BytesComparer.Instance);
    }

    private static async ValueTask<Reply> CountAsync(RedisClient client, Request request)
    {
        (RedisNode node, KeyQuery query, long count) = (client.Node, QueryOf(client, pattern: null), 0);

        // The indexes have the keys of the running transaction as they were before it.
        if (await TypesOfUsedAsync(client, pattern: null) is { Count: > 0 } used)
            count = (await OfTypeAsync(client, [.. used.Keys], "none")).Length - used.Values.Count(static type => type == "none");
        if (client.Login.Allows(Permissions.Read, query.Bucket, []))
            return count + Unless(await node.Api.CountKeysAsync(query)).Counted;
        await foreach (KeyList page in PagesAsync(client, query))
            count += NamesOf(client, page.Keys).Length;
        return count;
    }

    private static async ValueTask<Reply> RandomKeyAsync(RedisClient client, Request request)
    {
        KeyQuery query = QueryOf(client, pattern: null, (ulong)Random.Shared.NextInt64() << 1, RandomKeys);
        Dictionary<byte[], string> used = await TypesOfUsedAsync(client, pattern: null);
        byte[][] own = [.. used.Keys.Where(name => used[name] != "none")];
        await foreach (KeyList page in PagesAsync(client, query).Concat(PagesAsync(client, query with { Cursor = 0 })))
        {
            if (NamesOf(client, page.Keys).Where(name => !used.ContainsKey(name)).Concat(own).ToArray() is { Length: > 0 } names)
                return Reply.Bulk(names[Random.Shared.Next(names.Length)]);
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
            Exists = async key => await OfTypeAsync(client, [key.Name.ToArray()], "none") is [],
        };

    private static async IAsyncEnumerable<KeyList> PagesAsync(RedisClient client, KeyQuery first)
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

    private static byte[][] NamesOf(RedisClient client, IEnumerable<EntryKey> keys, byte[]? pattern = null)
    {
        IEnumerable<EntryKey> readable = keys.Where(key => client.Login.Allows(Permissions.Read, key.Bucket, key.Name.Span));
        return [.. Glob.Filter(pattern, readable.Select(static key => key.Name.ToArray()))];
    }

    /// <param name="type">Null for any, which takes no reads.</param>
    private static async Task<byte[][]> OfTypeAsync(RedisClient client, byte[][] names, string? type)
    {
        if (type is null)
            return names;
        if (client.Running is not null && !StrongNames.IsStrong(client.Bucket))
            return [.. names.Zip(await CommittedTypesAsync(client, names)).Where(one => one.Second == type).Select(one => one.First)];
        RequestOptions options = client.Options with { WithoutValues = true };
        IReadOnlyList<Reply> types = await client.Node.Router.CollectAsync(
            names.Select(name => client.OperationOf(Request.Of("type", name)) with { Options = options }));
        return [.. names.Where((_, index) => types[index].Text == type)];
    }

    // A command would wait for the holds of its own transaction. A plain read passes them, and waits only for intents.
    private static async Task<List<string>> CommittedTypesAsync(RedisClient client, byte[][] names)
    {
        List<string> types = [];
        foreach (byte[][] some in names.Chunk(ReadsAtOnce))
            types.AddRange(await Task.WhenAll(some.Select(ReadAsync)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding));
        return types;

        async Task<string> ReadAsync(byte[] name)
        {
            var type = new CommandQuery(Request.Of("type", name).Parts, false, client.Node.Api.Limits.ValueBytesMax, 0);
            var options = new RequestOptions(Mode: QuorumMode.Strict) { WithoutContext = true, Part = new PartQuery { Command = type } };
            return Unless(await client.Node.Api.GetAsync(client.KeyOf(name), options)).Part?.Effect is { } effect
                ? new Reply(effect.Reply).UnlessError().Text
                : throw RedisException.Of(OrderErrors.ReadUnconfirmed());
        }
    }
}
