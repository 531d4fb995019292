using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Commands;

/// <summary>Lets a command wait for an element. The leader of each key serves the clients of all nodes in their order.</summary>
internal static class BlockingCommands
{
    // The wait for one key, here and at its leader.
    private const int KeyOverheadBytes = 2048;

    private static readonly TimeSpan ErrorPause = TimeSpan.FromMilliseconds(20);

    /// <summary>Runs one of the <see cref="PopCommands"/> outside of a transaction.</summary>
    public static async ValueTask<Reply> RunAsync(RedisClient client, KeyCommand command, Request request)
    {
        TimeSpan timeout = command.TimeoutOf(request);

        // An element that is taken for a client that has left is lost.
        if (command.TimeoutIndex != 0)
            client.Closed.ThrowIfCancellationRequested();
        Reply first = await MultiKeyCommands.RunAsync(client, command, request);
        return first.IsNull && command.TimeoutIndex != 0 ? await WaitAsync(client, request, command.Attempts!(request), timeout) : first;
    }

    /// <summary>Waits until one of some commands has a reply that is not null. A transaction never waits.</summary>
    /// <param name="requests">One <see cref="KeyCommand"/> for each key.</param>
    public static async ValueTask<Reply> WaitAsync(RedisClient client, Request request, IEnumerable<Request> requests, TimeSpan timeout)
    {
        if (client.Running is not null)
            return client.Resp.NullArray;
        Request[] attempts = [.. requests];
        using var memory = new RequestMemory(client.Node.Gate, client.Node.LastingBytes);
        memory.Resize((attempts.Length * KeyOverheadBytes) + client.BatchBytes);
        using var timer = new CancellationTokenSource(timeout, client.Node.Clock);
        using Unblocking unblocking = client.Unblocking = new Unblocking();
        using var ended =
            CancellationTokenSource.CreateLinkedTokenSource(timer.Token, unblocking.Token, client.Closed, client.Node.Stopping);
        Task<Reply?> waiting = WaitAtPrimariesAsync(client, request, attempts, ended.Token);
        await client.Output.AwaitAsync(waiting);

        // The client has left, or the node stops: the commands after this one must not run as if it had timed out.
        return await waiting ?? unblocking.Reply
            ?? (timer.IsCancellationRequested ? client.Resp.NullArray : throw new OperationCanceledException());
    }

    private static EntryKey[] KeysOf(RedisClient client, Request attempt) =>
        [.. KeyCommand.ByName[attempt.Name].KeysOf(attempt).Select(client.KeyOf)];

    private static async Task<Reply?> WaitAtPrimariesAsync(RedisClient client, Request request, Request[] attempts, CancellationToken ended)
    {
        (TimeProvider clock, long began) = (client.Node.Clock, client.Node.Clock.GetTimestamp());
        IEnumerable<CommandStep> target = KeysOf(client, attempts[0]).Skip(1).Select(static key => new CommandStep(key, Parts: null));
        EntryKey[] ofMove = target.Any() ? KeysOf(client, attempts[0]) : [];
        CommandStep[] probes = [.. attempts.Select(attempt => ProbeOf(KeysOf(client, attempt), attempt)), .. target];
        try
        {
            while (true)
            {
                AttemptOptions options = Attempts.OptionsOf(client) with { IsRepeated = true, Keys = ofMove };
                using (ICommandTransaction wait = client.Node.Commands.Begin(options))
                {
                    client.IsWaiting = await wait.BlockAsync(probes, clock.GetElapsedTime(began), ended) is null;
                    if (client.IsWaiting && await wait.AwaitAsync(ended) is { } ready
                        && await TryTakeAsync(client, request, attempts[ready], wait) is { } reply)
                        return reply;
                }

                await Task.Delay(ErrorPause, clock, ended);
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            return null;
        }

        // A move waits for its source.
        static CommandStep ProbeOf(EntryKey[] keys, Request attempt) =>
            new(keys[0], (keys.Length == 1 ? attempt : Request.Of("lindex", attempt[1], Request.Digits(0))).Parts);
    }

    // After an error without an effect, the command keeps waiting.
    private static async ValueTask<Reply?> TryTakeAsync(RedisClient client, Request request, Request attempt, ICommandTransaction woken)
    {
        Authorization.Require(client, request);
        client.Closed.ThrowIfCancellationRequested();
        try
        {
            Reply reply = await TakeAsync(client, attempt, woken);
            return !reply.IsNull && await EndsWaitAsync(client, attempt, reply) ? reply : default(Reply?);
        }
        catch (RedisException error) when (error.Message.Split(' ', 2)[0] is "BUSY" or "TRYAGAIN" or "LOADING")
        {
            return null;
        }
    }

    // As in Redis, a value of another type ends only the wait of a group's consumer, and that of a move for which it is the target.
    private static async ValueTask<bool> EndsWaitAsync(RedisClient client, Request attempt, Reply reply) =>
        !reply.IsWrongType || attempt.Name == StreamRead.GroupReadName
        || (KeysOf(client, attempt).Length > 1
            && (await client.Node.Router.RunAsync(client.OperationOf(Request.Of("type", attempt[1])))).Text == "list");

    private static async ValueTask<Reply> TakeAsync(RedisClient client, Request attempt, ICommandTransaction woken)
    {
        EntryKey[] keys = KeysOf(client, attempt);
        try
        {
            return await new Attempts(client, keys) { Woken = woken }.RunAsync(async transaction => keys is [var only]
                ? (await transaction.RunLastAsync([new KeyStep(only, attempt, client.Resp)]))[0]
                : await Atomic.CallAsync(client, attempt));
        }
        catch (RedisException error) when (error.Reply.IsWrongType)
        {
            return error.Reply;
        }
    }
}
