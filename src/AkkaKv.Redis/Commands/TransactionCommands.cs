using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Transactions on the keys of one slot. Its primary applies all their commands, and writes each key once.</summary>
internal static class TransactionCommands
{
    public static NodeCommand[] All =>
    [
        NodeCommand.Immediate("multi", 1, Begin),
        new("exec", 1, ExecuteAsync),
        NodeCommand.Immediate(
            "discard", 1, static (client, _) => client.Transaction.IsOpen ? End(client) : Reply.Error("ERR DISCARD without MULTI")),
        new("watch", -2, WatchAsync) { Keys = (1, -1, 1) },
        NodeCommand.Immediate("unwatch", 1, static (client, _) => End(client)),
    ];

    private static Reply Begin(RedisClient client, Request request)
    {
        if (client.Transaction.IsOpen)
            return Reply.Error("ERR MULTI calls can not be nested");
        client.Transaction.IsOpen = true;
        return Reply.Ok;
    }

    private static Reply End(RedisClient client)
    {
        client.Transaction.Dispose();
        return Reply.Ok;
    }

    private static async ValueTask<Reply> WatchAsync(RedisClient client, Request request)
    {
        Transaction transaction = client.Transaction;
        if (transaction.IsOpen)
            return Reply.Error("ERR WATCH inside MULTI is not allowed");
        try
        {
            using ResponseLease lease = client.Node.Gate.Responses.Open();
            // Repetitions are removed before the first read, which ends on an event loop. Use refuses the key past the limit.
            EntryKey[] keys = [.. request.Parts.Skip(1).Select(client.KeyOf).Distinct().Take(KeyOperation.KeysMax + 1)];
            foreach (EntryKey key in keys.Where(key => !transaction.Has(key)))
                transaction.Use(key, (await client.ReadAsync(key, lease)).Version);
        }
        catch (RedisException error)
        {
            transaction.HasFailedWatch = true;
            return error.Reply;
        }

        return Reply.Ok;
    }

    private static async ValueTask<Reply> ExecuteAsync(RedisClient client, Request request)
    {
        if (!client.Transaction.IsOpen)
            return Reply.Error("ERR EXEC without MULTI");
        using Transaction transaction = client.Transaction;
        if (transaction.HasFailed)
            return Reply.Error("EXECABORT Transaction discarded because of previous errors.");
        if (transaction.HasFailedWatch)
            return client.Resp.NullArray;
        Authorization.RequireTransaction(client, request);
        return transaction.Keys.Count == 0
            ? Reply.Array()
            : await client.Node.Router.RunAsync(client.TransactionOf(transaction.Keys, transaction.Requests));
    }
}
