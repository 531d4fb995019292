using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Gives commands to the core, which runs them at their primaries or in turns. See ADRs 84 and 102.</summary>
internal sealed class OrderedCommands(ICommandStore commands, KeyStore store, RequestGate gate)
{
    /// <param name="operation">One command on one key.</param>
    /// <exception cref="RedisException">The operation has failed.</exception>
    public async ValueTask<Reply> RunAsync(KeyOperation operation)
    {
        (Request request, RequestOptions options, long bytes) = (operation.Requests[0], operation.Options, operation.Requests[0].Bytes);
        if (!store.LargeWrites.TryEnter(bytes, out long began))
            throw RedisException.Of(gate.Shed(WriteWindow.Limit));
        try
        {
            KvResult<CommandReply> result;
            int tries = 0;
            do
                result = await commands.RunAsync(operation.Key, request.Parts, operation.Resp.IsThree, options);
            while (result.Error is { } error && commands.Repeats(error, ++tries, operation.Key.Bucket, options));
            CommandReply reply = RedisException.Unless(result);
            store.CountReplaced(reply.SiblingsReplaced);
            return new Reply(reply.Bytes);
        }
        finally
        {
            store.LargeWrites.Leave(bytes, began, isDone: true);
        }
    }
}
