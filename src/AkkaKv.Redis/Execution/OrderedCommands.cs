using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Gives commands to the core, which runs them at their primaries or in turns. See ADRs 84 and 102.</summary>
internal sealed class OrderedCommands(ICommandStore commands, KeyStore store, RequestGate gate)
{
    public ICommandStore Commands => commands;

    /// <returns>No reply when the operation must be relayed.</returns>
    /// <exception cref="RedisException">The operation has failed.</exception>
    public async ValueTask<Reply> TryRunAsync(KeyOperation operation)
    {
        (string bucket, RequestOptions options) = (operation.Key.Bucket, operation.Options);
        // Several commands or keys arrive here only for a relayed attempt. Its script may have chosen another database.
        if (operation is not { IsTransaction: false, Keys: [{ Watched: null }], Requests: [{ Bytes: var bytes } request] })
        {
            return Array.TrueForAll(operation.Keys, used => commands.AllowsUnordered(used.Key.Bucket, options))
                ? Reply.None
                : throw RedisException.Of(OrderErrors.NoMajority());
        }

        if (!commands.Orders(bucket, options) && commands.Relays(bucket, options))
            return Reply.None;
        if (!store.LargeWrites.TryEnter(bytes, out long began))
            throw RedisException.Of(gate.Shed(WriteWindow.Limit));
        try
        {
            (KvResult<CommandReply> result, NextAttempt next) = (default, NextAttempt.Same);
            for (int tries = 1; next == NextAttempt.Same; tries++)
            {
                result = await commands.RunAsync(operation.Key, request.Parts, operation.Resp.IsThree, options);
                next = result.Error is { } error ? commands.After(error, tries, bucket, options) : NextAttempt.None;
            }

            if (next == NextAttempt.Unordered)
                return Reply.None;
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
