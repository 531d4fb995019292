using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>Commands that empty databases.</summary>
internal static class FlushCommands
{
    public static NodeCommand[] All =>
    [
        new("flushdb", -1, static (client, request) => FlushAsync(client, request, [client.Bucket])) { Writes = true },
        new("flushall", -1, static (client, request) => FlushAsync(client, request, RedisClient.Buckets)) { Writes = true },
    ];

    /// <summary>Deletes all keys of the buckets.</summary>
    /// <param name="action">The command, for the audit log.</param>
    public static async ValueTask<Reply> EmptyAsync(RedisClient client, string action, IReadOnlyList<string> buckets)
    {
        client.Login.AuditChange(action, $"Deletes all keys of {string.Join(' ', buckets)}.");
        // The W of this connection says nothing about those of others.
        RequestOptions options = client.Options with { W = null };
        KvError? error =
            await client.Node.AdmitAsync(() => client.Node.Api.Buckets.EmptyAllAsync(buckets, options, CancellationToken.None));
        return error is null ? Reply.Ok : RedisException.Of(error).Reply;
    }

    private static ValueTask<Reply> FlushAsync(RedisClient client, Request request, IReadOnlyList<string> buckets)
    {
        if (request.Count > 2 || (request.Count == 2 && request.Keyword(1) is not ("sync" or "async")))
            throw RedisException.Syntax;
        return client.Running is null
            ? EmptyAsync(client, AccessRules.ActionOf(request), buckets)
            : DeleteEachAsync(client, request, buckets);
    }

    // Emptying a bucket cannot be undone, so the transaction deletes the keys that a scan finds, and its own.
    private static async ValueTask<Reply> DeleteEachAsync(RedisClient client, Request request, IReadOnlyList<string> buckets)
    {
        KeyTransaction transaction = client.Running!;
        HashSet<EntryKey> found = [.. transaction.Used.Where(key => buckets.Contains(key.Bucket))];
        (TransactionLimits limits, long bytes) = (transaction.Limits, 0);
        foreach (string bucket in buckets)
        {
            for (ulong? cursor = 0; cursor is { } from && found.Count <= limits.Keys;)
            {
                if (!(await client.Node.Api.ScanAsync(bucket, from)).TryGetValue(out KeyPage? page, out KvError? error))
                    throw transaction.Fail(RedisException.Of(error));
                found.UnionWith(page.IsComplete ? page.Keys : throw transaction.Fail(RedisException.Of(OrderErrors.NoMajority())));
                if ((bytes += page.Keys.Sum(static key => key.Name.Length)) > limits.Bytes)
                    throw transaction.Fail(RedisException.Of(limits.TooManyBytes()));
                cursor = page.NextCursor;
            }
        }

        client.Login.AuditChange(AccessRules.ActionOf(request), $"Deletes all keys of {string.Join(' ', buckets)}.");
        transaction.RequireAll(
            await transaction.RunAsync([.. found.Select(static key => new KeyStep(key, KeyTransaction.WriteOf(key, null)))]));
        return Reply.Ok;
    }
}
