using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Commands that list the keys of a database. They read each key, because a scan also lists deleted and expired ones.</summary>
internal static class ScanCommands
{
    // A cursor is the upper 53 bits of a hash, which every client can keep as a number.
    private const int CursorShift = 11;
    private const int CountMax = 10_000;

    // Reserved for a page until its size is known.
    private const int PageBytes = 2 << 20;
    private const int KeyOverheadBytes = 256;

    public static NodeCommand[] All =>
    [
        new("scan", -2, ScanAsync),
        new("keys", 2, KeysAsync),
        new("dbsize", 1, CountAsync),
        new("randomkey", 1, RandomKeyAsync),
        new("flushdb", -1, static (client, request) => FlushAsync(client, request, [client.Bucket])) { Writes = true },
        new("flushall", -1, static (client, request) => FlushAsync(client, request, RedisClient.Buckets)) { Writes = true },
    ];

    /// <summary>Deletes all keys of the buckets.</summary>
    /// <param name="action">The command, for the audit log.</param>
    public static ValueTask<Reply> EmptyAsync(RedisClient client, string action, IEnumerable<string> buckets)
    {
        client.Login.AuditChange(action, $"Deletes all keys of {string.Join(' ', buckets)}.");
        return MultiKeyCommands.InStepsAsync(() => DeleteAllAsync(client, buckets));
    }

    private static async ValueTask<Reply> DeleteAllAsync(RedisClient client, IEnumerable<string> buckets)
    {
        foreach (string bucket in buckets)
        {
            await foreach (KeyPage page in PagesAsync(client, bucket, first: 0))
            {
                await client.Node.Router.CollectAsync(
                    page.Keys.Select(key => client.OperationOf(Request.Of("del", key.Name.ToArray()), bucket)));
            }
        }

        return Reply.Ok;
    }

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
        await foreach (KeyPage page in PagesAsync(client, client.Bucket, cursor << CursorShift))
        {
            Array.ForEach(await LiveKeysAsync(client, page, pattern, type), name => found.Add(Reply.Bulk(name)));
            next = (page.NextCursor ?? 0) >> CursorShift;
            if ((count -= page.Keys.Count) <= 0 && next > cursor)
                break;
        }

        return Reply.Array($"{next}", Reply.Array(found.Items));
    }

    private static async ValueTask<Reply> KeysAsync(RedisClient client, Request request)
    {
        using var found = new ReplyList(client.Node.Gate);
        await foreach (KeyPage page in PagesAsync(client, client.Bucket, first: 0))
            Array.ForEach(await LiveKeysAsync(client, page, request[1]), name => found.Add(Reply.Bulk(name)));
        return Reply.Array(found.Items);
    }

    private static async ValueTask<Reply> CountAsync(RedisClient client, Request request)
    {
        long count = 0;
        await foreach (KeyPage page in PagesAsync(client, client.Bucket, first: 0))
            count += (await LiveKeysAsync(client, page)).Length;
        return count;
    }

    private static async ValueTask<Reply> RandomKeyAsync(RedisClient client, Request request)
    {
        ulong start = (ulong)Random.Shared.NextInt64() << 1;
        await foreach (KeyPage page in PagesAsync(client, client.Bucket, start).Concat(PagesAsync(client, client.Bucket, first: 0)))
        {
            if (await LiveKeysAsync(client, page) is { Length: > 0 } names)
                return Reply.Bulk(names[Random.Shared.Next(names.Length)]);
        }

        return client.Resp.Null;
    }

    private static ValueTask<Reply> FlushAsync(RedisClient client, Request request, IEnumerable<string> buckets)
    {
        if (request.Count > 2 || (request.Count == 2 && request.Keyword(1) is not ("sync" or "async")))
            throw RedisException.Syntax;
        return EmptyAsync(client, AccessRules.ActionOf(request), buckets);
    }

    private static async IAsyncEnumerable<KeyPage> PagesAsync(RedisClient client, string bucket, ulong first)
    {
        RedisNode node = client.Node;
        using ResponseLease lease = node.Gate.Responses.Open();
        for (ulong? cursor = first; cursor is { } from;)
        {
            client.Closed.ThrowIfCancellationRequested();
            Hold(PageBytes);
            KeyPage page = RedisException.Unless(await node.AdmitAsync(() => node.Api.ScanAsync(bucket, from, client.Closed)));
            Hold(page.Keys.Sum(static key => (2L * key.Name.Length) + KeyOverheadBytes));
            if (!page.IsComplete)
                throw new RedisException($"TRYAGAIN Keys may be missing, because {string.Join(", ", page.MissingOwners)} did not respond.");
            yield return page;
            cursor = page.NextCursor;
        }

        void Hold(long bytes)
        {
            if (!lease.TryHold(bytes))
                throw RedisException.Of(node.Gate.Responses.Busy());
        }
    }

    private static async Task<byte[][]> LiveKeysAsync(RedisClient client, KeyPage page, byte[]? pattern = null, string? type = null)
    {
        // Matching may take long, and the page has arrived on an event loop.
        await Task.Yield();
        IEnumerable<EntryKey> readable = page.Keys.Where(key => client.Login.Allows(Permissions.Read, key.Bucket, key.Name.Span));
        byte[][] names = [.. Glob.Filter(pattern, readable.Select(static key => key.Name.ToArray()))];
        RequestOptions options = client.Options with { WithoutValues = true };
        IReadOnlyList<Reply> types = await client.Node.Router.CollectAsync(
            names.Select(name => client.OperationOf(Request.Of("type", name)) with { Options = options }));
        return [.. names.Where((_, index) => types[index].Text is not "none" and var found && (type ?? found) == found)];
    }
}
