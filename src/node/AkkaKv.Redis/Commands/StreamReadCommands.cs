using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>XREAD and XREADGROUP. They read several streams as one transaction, and may then wait for any of them.</summary>
internal static class StreamReadCommands
{
    public static NodeCommand[] All => [Of("xread", -4), Of("xreadgroup", -7) with { Writes = true }];

    private static NodeCommand Of(string name, int arity) =>
        new(name, arity, ReadAsync) { FindKeys = static request => new StreamRead(request).Keys, JoinsTransaction = true, MayWait = true };

    private static async ValueTask<Reply> ReadAsync(RedisClient client, Request request)
    {
        var read = new StreamRead(request);
        Request[] reads = [];
        Reply reply = await (read.Keys.Length == 1 ? FirstAsync() : Atomic.RunAsync(client, read.Keys.Select(client.KeyOf), FirstAsync));
        return reply.IsNull && read.Timeout is { } timeout ? await BlockingCommands.WaitAsync(client, request, reads, timeout) : reply;

        async ValueTask<Reply> FirstAsync()
        {
            reads = [.. read.Ids is [not [(byte)'$']] ? read.Reads : read.ReadsFrom(await RunAsync(client, read.Starts))];
            try
            {
                // The error of one stream must undo the deliveries of the others.
                Reply[] replies = await RunAsync(client, reads);
                bool deliversSeveral = request.Name == "xreadgroup" && reads.Length > 1;
                return StreamRead.Combine(deliversSeveral ? client.Running!.RequireAll(replies) : replies, client.Resp);
            }
            catch (RedisException error) when (error.Reply.IsWrongType && request.Name == "xread" && read.Ids is [[(byte)'$']])
            {
                // The wait has begun with the read of "$", so a value of another type that was written since then does not end it.
                return client.Resp.NullArray;
            }
        }
    }

    private static async ValueTask<Reply[]> RunAsync(RedisClient client, IEnumerable<Request> steps) => client.Running is { } transaction
        ? await transaction.RunAsync([.. steps.Select(step => new KeyStep(client.KeyOf(step[1]), step, client.Resp))])
        : [await client.Node.Router.RunAsync(client.OperationOf(steps.Single()))];
}
