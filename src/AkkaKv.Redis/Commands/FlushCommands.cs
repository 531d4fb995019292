using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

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
        KvError? error = await client.Node.AdmitAsync(() => client.Node.Api.Buckets.EmptyAllAsync(buckets, options, client.Closed));
        return error is null ? Reply.Ok : RedisException.Of(error).Reply;
    }

    private static ValueTask<Reply> FlushAsync(RedisClient client, Request request, IReadOnlyList<string> buckets)
    {
        if (request.Count > 2 || (request.Count == 2 && request.Keyword(1) is not ("sync" or "async")))
            throw RedisException.Syntax;
        return EmptyAsync(client, AccessRules.ActionOf(request), buckets);
    }
}
