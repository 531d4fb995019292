using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>The commands that Redis does not have: siblings, quorums and unique ids.</summary>
internal static class AkkaKvCommands
{
    public static NodeCommand[] All =>
    [
        new("kv.get", 2, GetAsync) { Keys = (1, 1, 1) },
        new("kv.set", -3, SetAsync) { Keys = (1, 1, 1), Writes = true },
        new("kv.quorum", -3, SetQuorumAsync),
        new("id.next", -1, NextIdsAsync),
    ];

    private static async ValueTask<Reply> GetAsync(RedisClient client, Request request)
    {
        using ResponseLease lease = client.Node.Gate.Responses.Open();
        EntrySnapshot entry = (await client.Node.AdmitAsync(
            () => client.Node.Store.ReadAsync(client.KeyOf(request[1]), client.Options, lease, withJson: true))).Entry;
        Reply values = Reply.Array([.. entry.Siblings.Select(static sibling => Reply.Bulk(sibling.Value))]);
        return client.Resp.Map("context", Show(client, entry.Context), "values", values);
    }

    private static async ValueTask<Reply> SetAsync(RedisClient client, Request request)
    {
        CausalContext? context = null;
        if (request.Count != 3 && (request.Count != 5 || request.Keyword(3) != "context"))
            throw RedisException.Syntax;
        if (request.Count == 5 && !CausalContext.TryParse(Encoding.Latin1.GetString(request[4]), out context))
            return Reply.Error($"ERR the context must be one that KV.GET returned for this key; found '{request.Shown(4)}'");
        (var put, RequestOptions plain) = (new PutRequest(request[2], Context: context), client.Options with { KeepsSiblings = true });
        WriteReceipt receipt = RedisException.Unless(await client.Node.AdmitAsync(
            () => client.Node.Api.PutAsync(client.KeyOf(request[1]), put, plain, CancellationToken.None)));
        return client.Resp.Map("context", Show(client, receipt.Context), "siblings", receipt.Siblings);
    }

    private static async ValueTask<Reply> SetQuorumAsync(RedisClient client, Request request)
    {
        if (request.Count != 3 && (request.Count != 4 || request.Keyword(3) != "strict"))
            throw RedisException.Syntax;
        var options = new RequestOptions(
            R: int.CreateSaturating(request.Integer(1)),
            W: int.CreateSaturating(request.Integer(2)),
            Mode: request.Count == 4 ? QuorumMode.Strict : null);

        // The node checks the numbers against the bucket's N, as it does for any key.
        RedisException.Unless(await client.Node.Api.PlacementAsync(client.KeyOf(request[0]), options, CancellationToken.None));
        client.Options = options with { Connection = client.Options.Connection, WithoutUse = client.Options.WithoutUse };
        return Reply.Ok;
    }

    // As strings, because clients in JavaScript lose digits of large integers.
    private static async ValueTask<Reply> NextIdsAsync(RedisClient client, Request request)
    {
        if (request.Count > 2)
            throw RedisException.Arity(request.Name);
        int count = request.Count == 1 ? 1 : int.CreateSaturating(request.Integer(1));
        IdBatch batch = RedisException.Unless(
            await client.Node.AdmitAsync(() => client.Node.Api.Ids.NextAsync(IdScheme.Snowflake, count, CancellationToken.None)));
        return request.Count == 1 ? batch.Ids[0] : Reply.Array([.. batch.Ids]);
    }

    private static Reply Show(RedisClient client, CausalContext? context) => context is null ? client.Resp.Null : context.ToString();
}
