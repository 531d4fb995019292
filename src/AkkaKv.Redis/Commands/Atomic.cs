using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Legacy;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs the commands of an EXEC, of a script, or of a command with several keys as one transaction.</summary>
internal static class Atomic
{
    /// <summary>Runs a body and commits its changes. Inside another transaction it joins that one.</summary>
    /// <param name="keys">The keys that the body will probably use.</param>
    /// <param name="body">Runs again after a conflict. It throws a <see cref="RedisException"/> to abort.</param>
    public static async ValueTask<Reply> RunAsync(RedisClient client, IEnumerable<EntryKey> keys, Func<ValueTask<Reply>> body)
    {
        if (client.Running is not null)
            return await body();
        (RedisNode node, long began) = (client.Node, client.Node.Clock.GetTimestamp());
        foreach (EntryKey key in keys)
            _ = node.Router.SlotOf(key);
        do
        {
            using var transaction = new SlotTransaction(node.Store, node.Router, node.Gate, client.Options) { Now = node.Store.Now };
            try
            {
                return await AttemptAsync(client, transaction, body);
            }
            catch (RedisException conflict) when (conflict.Refusal == KvErrorCode.PreconditionFailed)
            {
                await Task.Yield();
            }
        }
        while (node.Clock.GetElapsedTime(began) < 2 * node.Gate.Limits.RequestTimeout);
        throw new RedisException("TRYAGAIN Other clients kept changing the keys. Nothing was changed.");
    }

    /// <summary>Runs a command in the client's running transaction. The caller has checked its permissions.</summary>
    /// <exception cref="RedisException">The transaction has ended. The error of the command itself is its reply.</exception>
    public static async ValueTask<Reply> CallAsync(RedisClient client, Request request)
    {
        KeyTransaction transaction = client.Running!;
        try
        {
            switch (CommandTable.Find(request))
            {
                case KeyCommand command: return await new SplitCommands(transaction, client.Bucket, client.Resp).RunAsync(command, request);
                case NodeCommand { Name: "publish" or "spublish" } publish:
                    Subscriptions.RequireChannel(request[1]);
                    transaction.Effects.Add(() => publish.RunAsync(client, request));
                    return 0;
                case var other: return await ((NodeCommand)other).RunAsync(client, request);
            }
        }
        catch (RedisException error) when (transaction.Failure is null)
        {
            return error.EndsTransaction ? throw transaction.Fail(error) : error.Reply;
        }
    }

    private static async ValueTask<Reply> AttemptAsync(RedisClient client, KeyTransaction transaction, Func<ValueTask<Reply>> body)
    {
        Reply reply;
        try
        {
            client.Running = transaction;
            reply = await body();
        }
        catch (RedisException error)
        {
            throw transaction.Fail(error);
        }
        finally
        {
            client.Running = null;
        }

        if (transaction.Failure is { } failure)
            throw failure;
        await transaction.CommitAsync();
        foreach (Func<ValueTask<Reply>> effect in transaction.Effects)
            await effect();
        return reply;
    }
}
