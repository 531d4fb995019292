using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs the <see cref="PopCommands"/> outside of a transaction: key by key, and again until there is an element.</summary>
internal static class BlockingCommands
{
    // The queue, the poll and the place in the index of one key.
    private const int KeyOverheadBytes = 2048;

    private static readonly TimeSpan InputCheck = TimeSpan.FromSeconds(10);

    public static async ValueTask<Reply> RunAsync(RedisClient client, KeyCommand command, Request request)
    {
        TimeSpan timeout = command.TimeoutOf(request);
        _ = client.OperationOnAllOf(request);
        KeyOperation[] attempts = [.. command.Attempts!(request).Select(client.OperationOnAllOf)];
        Reply first = await FirstOfAsync(client, attempts);
        return first.IsNull && command.TimeoutIndex != 0 ? await WaitAsync(client, request, command.Attempts(request), timeout) : first;
    }

    /// <summary>Waits until one of some commands has a reply that is not null. A transaction never waits.</summary>
    /// <param name="requests">One <see cref="KeyCommand"/> for each key.</param>
    public static async ValueTask<Reply> WaitAsync(RedisClient client, Request request, IEnumerable<Request> requests, TimeSpan timeout)
    {
        if (client.Running is not null)
            return client.Resp.NullArray;
        KeyOperation[] attempts = [.. requests.Select(client.OperationOnAllOf)];
        using var memory = new RequestMemory(client.Node.Gate, client.Node.LastingBytes);
        memory.Resize((attempts.Length * KeyOverheadBytes) + client.BatchBytes);
        using ITimer check = client.Node.Clock.CreateTimer(_ => client.AbortIfInputIsPaused(), null, InputCheck, InputCheck);
        using var timer = new CancellationTokenSource(timeout, client.Node.Clock);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, client.Closed, client.Node.Stopping);
        EntryKey[] keys = [.. attempts.Select(static attempt => attempt.Key).Distinct()];
        if (await client.Node.Blocked.WaitAsync(keys, () => AgainAsync(client, request, attempts), ended.Token) is { } reply)
            return reply;

        // The client has left, or the node stops: the commands after this one must not run as if it had timed out.
        return timer.IsCancellationRequested ? client.Resp.NullArray : throw new OperationCanceledException();
    }

    private static async ValueTask<Reply> FirstOfAsync(RedisClient client, KeyOperation[] attempts)
    {
        Reply reply = default;
        foreach (KeyOperation attempt in attempts)
        {
            // An element that is taken for a client that has left is lost.
            client.Closed.ThrowIfCancellationRequested();
            if (!(reply = await client.Node.Router.RunAsync(attempt)).IsNull)
                break;
        }

        return reply;
    }

    // After an error without an effect, the command keeps waiting.
    private static async ValueTask<Reply?> AgainAsync(RedisClient client, Request request, KeyOperation[] attempts)
    {
        Authorization.Require(client, request);
        try
        {
            return await FirstOfAsync(client, attempts) is { IsNull: false } reply ? reply : default(Reply?);
        }
        catch (RedisException error) when (error.Message.Split(' ', 2)[0] is "BUSY" or "TRYAGAIN" or "LOADING")
        {
            return null;
        }
    }
}
