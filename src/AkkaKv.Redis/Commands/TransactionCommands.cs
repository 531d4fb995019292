using AkkaKv.AspNetCore;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Commands;

/// <summary>Transactions on one key. The owner applies all their commands, and writes the result once.</summary>
internal static class TransactionCommands
{
    // No key has this version. A client that pipelines does not see the error of its WATCH before its EXEC runs.
    private const string FailedWatch = "failed";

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
        string? earlier = transaction.Watched;
        transaction.Watched = FailedWatch;
        foreach (byte[] name in request.Parts.Skip(1))
            transaction.Use(client.KeyOf(name));
        using ResponseLease lease = client.Node.Gate.Responses.Open();
        transaction.Watched = earlier ?? (await client.Node.Store.ReadAsync(transaction.Key!, client.Options, lease)).Version;
        return Reply.Ok;
    }

    private static async ValueTask<Reply> ExecuteAsync(RedisClient client, Request request)
    {
        if (!client.Transaction.IsOpen)
            return Reply.Error("ERR EXEC without MULTI");
        using Transaction transaction = client.Transaction;
        if (transaction.HasFailed)
            return Reply.Error("EXECABORT Transaction discarded because of previous errors.");
        if (transaction.Key is not { } key)
            return Reply.Array();
        var operation = new KeyOperation(key, client.Options, client.Resp, transaction.Requests);
        return await client.Node.Router.RunAsync(operation with { IsTransaction = true, Watched = transaction.Watched });
    }
}
