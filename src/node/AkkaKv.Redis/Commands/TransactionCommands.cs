using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>MULTI and WATCH. <see cref="ExecRun"/> runs the queued commands.</summary>
internal static class TransactionCommands
{
    private static readonly Reply Queued = Reply.Status("QUEUED");

    public static NodeCommand[] All =>
    [
        NodeCommand.Immediate("multi", 1, Begin),
        new("exec", 1, ExecuteAsync),
        NodeCommand.Immediate(
            "discard", 1, static (client, _) => client.Transaction.IsOpen ? End(client) : Reply.Error("ERR DISCARD without MULTI")),
        new("watch", -2, WatchAsync) { Keys = (1, -1, 1) },
        NodeCommand.Immediate("unwatch", 1, static (client, _) => End(client)),
    ];

    /// <exception cref="RedisException">The command is refused, and with it the transaction.</exception>
    public static Reply Queue(RedisClient client, Command command, Request request)
    {
        // Redis refuses the first too. The second would break the reply of EXEC. The others work on siblings, outside of the order.
        if (request.Name is "ssubscribe" || (request.Name == "client" && request.Keyword(1) == "reply")
            || request.Name is "kv.get" or "kv.set")
            throw new RedisException($"ERR '{request.Name}' is not allowed inside a transaction of AkkaKv. Send it before or after.");

        // It runs after the commit, when a refusal could no longer abort the others.
        if (request.Name is "publish" or "spublish")
            Subscriptions.RequireChannel(request[1]);

        // Scripts declare empty names for keys that they do not use.
        IEnumerable<byte[]> names = command is NodeCommand { JoinsTransaction: false } ? [] : command.KeysOf(request);
        if (request.Name.StartsWith("eval", StringComparison.Ordinal))
            names = names.Where(name => ScriptCommands.MayHold(client, name));
        foreach (byte[] name in names.Where(name => name.Length > 0 || command is not NodeCommand))
            client.Transaction.Use(client.KeyOf(name));
        client.Transaction.Add(new QueuedCommand(command, request, client.Database));

        // The keys and permissions of the next commands belong to that database. The end of the transaction undoes this.
        if (request.Name == "select" && Request.TryParseInteger(request[1], out long next) && next >= 0 && next < RedisClient.Buckets.Count)
            client.Database = (int)next;
        return Queued;
    }

    private static Reply Begin(RedisClient client, Request request)
    {
        if (client.Transaction.IsOpen)
            return Reply.Error("ERR MULTI calls can not be nested");
        client.Transaction.IsOpen = true;
        return Reply.Ok;
    }

    private static Reply End(RedisClient client)
    {
        client.Database = client.Transaction.FirstDatabase ?? client.Database;
        client.Transaction.Dispose();
        return Reply.Ok;
    }

    private static async ValueTask<Reply> WatchAsync(RedisClient client, Request request)
    {
        Transaction watching = client.Transaction;
        if (watching.IsOpen)
            return Reply.Error("ERR WATCH inside MULTI is not allowed");
        EntryKey[] keys = [.. request.Parts.Skip(1).Select(client.KeyOf).Distinct().Where(key => key.CanExist && !watching.Has(key))];
        try
        {
            watching.BeginWatch();
            foreach ((EntryKey key, string version) in keys.Zip(await VersionsAsync(client, keys)))
                watching.Use(key, version);
            return Reply.Ok;
        }
        catch (RedisException error)
        {
            watching.HasFailedWatch = true;
            return error.Reply;
        }
    }

    private static async ValueTask<string[]> VersionsAsync(RedisClient client, EntryKey[] keys)
    {
        string[] versions = [];
        await new Attempts(client, keys) { OnlyReads = true }.RunAsync(async transaction =>
        {
            versions = await transaction.VersionsAsync(keys, isLast: true);
            return Reply.Ok;
        });
        return versions;
    }

    private static async ValueTask<Reply> ExecuteAsync(RedisClient client, Request request)
    {
        (Transaction transaction, int selected) = (client.Transaction, client.Database);
        if (!transaction.IsOpen)
            return Reply.Error("ERR EXEC without MULTI");
        Reply reply;
        try
        {
            if (transaction.HasFailed)
                return Reply.Error("EXECABORT Transaction discarded because of previous errors.");
            if (transaction.HasFailedWatch)
                return client.Resp.NullArray;

            // This may be an event loop, or the thread that polls all sockets.
            if (transaction.Commands.Count + transaction.Keys.Count > 64
                || transaction.Commands.Any(static one => one.Command is NodeCommand))
                await Task.Yield();
            Authorization.RequireTransaction(client, request);
            bool mayMissChange = transaction.OutlastsTombstones && await WatchesAbsentKeyAsync(client, transaction);
            reply = mayMissChange ? client.Resp.NullArray : await new ExecRun(client, transaction.Keys, transaction.Commands).RunAsync();
        }
        finally
        {
            End(client);
        }

        client.Database = reply.IsNull ? client.Database : selected;
        return reply;
    }

    private static async ValueTask<bool> WatchesAbsentKeyAsync(RedisClient client, Transaction transaction)
    {
        IReadOnlyList<Reply> types = await client.Node.Router.CollectAsync(transaction.Keys.Where(static used => used.Watched is not null)
            .Select(used => new KeyOperation(used.Key, client.Options, client.Resp, Request.Of("type", used.Key.Name.ToArray()))));
        return types.Any(static type => type.Text == "none");
    }
}
