using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>Keeps the order of a pipeline in a strong database, where each key has votes of its own.</summary>
/// <remarks>A command begins when the one before it has ended. So that long pipelines need no sync for each, they share commits.</remarks>
internal static class StrongPipeline
{
    // A transaction takes about as long as so many single commands.
    private const int CommandsMin = 4;
    private const int CommandsMax = 64;
    private const int BytesMax = 64 << 10;

    /// <summary>Runs at least the first of some consecutive commands on one key each.</summary>
    /// <param name="take">Gets the replies, in order.</param>
    public static async ValueTask RunAsync(RedisClient client, IEnumerable<Request> requests, Func<Reply, ValueTask> take)
    {
        // A transaction has one event for each key, so a key's second command belongs to the next one.
        (HashSet<EntryKey> keys, long bytes) = ([], 0);
        KeyOperation[] operations = [.. requests.Take(CommandsMax).Select(one => client.OperationOf(one))
            .TakeWhile((one, at) => ((bytes += one.Request.Bytes) <= BytesMax && keys.Add(one.Key)) || at == 0)];
        Reply[]? replies = operations.Length < CommandsMin ? null : await TryRunTogetherAsync(client, operations);
        for (int at = 0; at < operations.Length; at++)
            await (replies is null ? client.Node.Router.RunAloneAsync(operations[at], take) : take(replies[at]));
    }

    /// <returns>Null when nothing was changed. Alone, each command gets its own reply or error.</returns>
    private static async ValueTask<Reply[]?> TryRunTogetherAsync(RedisClient client, KeyOperation[] operations)
    {
        KeyStep[] steps = Array.ConvertAll(operations, static one => new KeyStep(one.Key, one.Request, one.Resp));
        var attempts = new Attempts(client, steps.Select(static step => step.Key))
        {
            OnlyReads = !Array.Exists(operations, static one => one.Writes),
        };
        try
        {
            Reply[] replies = [];
            await attempts.RunAsync(async transaction =>
            {
                replies = await transaction.RunLastAsync(steps);
                return Reply.Ok;
            });
            return replies;
        }
        catch (RedisException error)
        {
            // In an outage, each command alone would wait for its own timeout.
            bool isOutage = error.Refusal?.Code is KvErrorCode.NotEnoughReplicas or KvErrorCode.QuorumNotReached or KvErrorCode.NotReady;
            return error.IsIndeterminate || isOutage ? Array.ConvertAll(operations, _ => error.Reply) : null;
        }
    }
}
