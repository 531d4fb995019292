using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Gives commands to the primaries of their keys. See ADR 84.</summary>
internal sealed class OrderedCommands(ICommandStore commands, KeyStore store, RequestGate gate)
{
    private const int TriesMax = 3;

    public ICommandStore Commands => commands;

    /// <summary>True when no primary has begun a command in time. Programs for Redis expect a slow reply then, but no error.</summary>
    public static bool IsWorthRepeating(KvError? error, RequestOptions options) =>
        error is { Code: KvErrorCode.QuorumNotReached, Outcome: KvOutcome.NotAttempted } && options.Timeout is null;

    /// <returns>No reply when the operation must run unordered, and the store allows that.</returns>
    /// <exception cref="RedisException">The operation has failed.</exception>
    public async ValueTask<Reply> TryRunAsync(KeyOperation operation)
    {
        (string bucket, RequestOptions options) = (operation.Key.Bucket, operation.Options);
        // Several commands or keys arrive here only in place of a transaction. Its script may have chosen another database.
        if (operation is not { IsTransaction: false, Keys: [{ Watched: null }], Requests: [{ Bytes: var bytes } request] })
        {
            return Array.TrueForAll(operation.Keys, used => commands.AllowsUnordered(used.Key.Bucket, options))
                ? Reply.None
                : throw RedisException.Of(OrderErrors.NoMajority());
        }

        if (!commands.Orders(bucket, options))
            return Reply.None;
        if (!store.LargeWrites.TryEnter(bytes, out long began))
            throw RedisException.Of(gate.Shed(WriteWindow.Limit));
        try
        {
            (KvResult<CommandReply> result, int tries) = (default, StrongNames.IsStrong(bucket) ? 1 : TriesMax);
            do
            {
                result = await commands.RunAsync(operation.Key, request.Parts, operation.Resp.IsThree, options);
            }
            while (--tries > 0 && IsWorthRepeating(result.Error, options));
            CommandReply reply = RedisException.Unless(result);
            store.CountReplaced(reply.SiblingsReplaced);
            return new Reply(reply.Bytes);
        }
        catch (RedisException error) when (error.Refusal == KvErrorCode.NotEnoughReplicas && commands.AllowsUnordered(bucket, options))
        {
            return Reply.None;
        }
        finally
        {
            store.LargeWrites.Leave(bytes, began, isDone: true);
        }
    }
}
