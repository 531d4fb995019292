using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs the commands of an EXEC, of a script, or of a command with several keys as one transaction.</summary>
internal static class Atomic
{
    /// <summary>Runs a body and commits its changes. Inside another transaction it joins that one.</summary>
    /// <param name="keys">The keys that the body will probably use.</param>
    /// <param name="body">See <see cref="Attempts.RunAsync"/>.</param>
    public static ValueTask<Reply> RunAsync(RedisClient client, IEnumerable<EntryKey> keys, Func<ValueTask<Reply>> body) =>
        new Attempts(client, keys) { IsInteractive = true }.RunAsync(_ => body());

    /// <inheritdoc cref="KeyTransaction.TryDefer"/>
    public static bool TryDefer(RedisClient client, Request request) =>
        CommandTable.Find(request) is KeyCommand { Writes: true } command && command.HasOneKey(request)
        && client.Running!.TryDefer(SplitCommands.StepsOf(command, request, client.Bucket, client.Resp)!);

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
                    transaction.Effects.Add(MessageOf(client, request) ?? (() => publish.RunAsync(client, request)));
                    return 0;
                case { Name: "keys" or "scan" or "dbsize" or "randomkey" or "flushdb" or "flushall" } when transaction.IsShared:
                    throw transaction.Fail(RedisException.Of(TransactionErrors.MustRunAlone));
                case var other: return await ((NodeCommand)other).RunAsync(client, request);
            }
        }
        catch (RedisException error) when (transaction.Failure is null)
        {
            return error.EndsTransaction ? throw transaction.Fail(error) : error.Reply;
        }
    }

    /// <summary>Notes a message that the node of the client may have to send in the place of this one.</summary>
    /// <returns>Its publication; null for other commands, and for a client of this node.</returns>
    public static Func<ValueTask<Reply>>? MessageOf(RedisClient client, Request request)
    {
        if (request.Name is not ("publish" or "spublish") || client.Running!.Messages is not { } messages)
            return null;
        Request call = CommittedMessages.CallOf(request);
        messages.Add(call);
        return () => client.Node.Channels.Committed.PublishAsync(call);
    }

    /// <summary>Runs a command after a commit. Its error is only its own reply.</summary>
    public static async ValueTask<Reply> ReplyOfAsync(Func<ValueTask<Reply>> command)
    {
        try
        {
            return await command();
        }
        catch (RedisException error)
        {
            return error.Reply;
        }
    }
}
