using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Runs reads on this node, and changes on the leader of their key.</summary>
internal sealed class OperationRunner(KeyStore store, ICommandStore commands, RequestGate gate)
{
    public const int UncountedReplyBytesMax = 1 << 10;

    private const int WindowMax = 64;

    public static Reply ReplyLost { get; } =
        Reply.Error("INDETERMINATE The command has run, but the node has no memory for its reply (Limits:ResponseBytesInFlightMax).");

    /// <param name="take">Gets the replies, in order.</param>
    public Pipeline OpenPipeline(Func<Reply, ValueTask> take) => new(commands, this, store, gate, take);

    /// <summary>Runs an operation that cannot be a part of a run.</summary>
    public async ValueTask RunAloneAsync(KeyOperation operation, Func<Reply, ValueTask> take)
    {
        using ResponseLease lease = gate.Responses.Open(hasPlace: true);
        await take(await RunAsync(operation, lease));
    }

    /// <exception cref="RedisException">The reply is an error.</exception>
    public async ValueTask<Reply> RunAsync(KeyOperation operation)
    {
        using ResponseLease lease = gate.Responses.Open(hasPlace: true);
        return (await RunAsync(operation, lease)).UnlessError();
    }

    /// <summary>Runs operations, and passes on their replies in order.</summary>
    /// <remarks>Where they cannot form runs, as on strong keys, only those of one key keep their order.</remarks>
    public async ValueTask RunAllAsync(IEnumerable<KeyOperation> operations, Func<Reply, ValueTask> take)
    {
        var window = new List<Running>();
        Pipeline pipeline = OpenPipeline(take);
        try
        {
            foreach (KeyOperation next in operations)
            {
                if (!pipeline.IsEmpty && pipeline.TryAdd(next))
                    continue;
                await pipeline.FinishAsync();
                if (pipeline.TryAdd(next))
                {
                    await FinishAsync(window, take);
                    continue;
                }

                if (window.Count == WindowMax || gate.IsCrowded || DependsOnAny(next, window))
                    await FinishAsync(window, take);
                ResponseLease lease = gate.Responses.Open(hasPlace: true);
                // A read can be repeated when there is no memory for its reply; a write cannot.
                lease.LeavesHalf = window.Count > 0 && !next.Writes;
                window.Add(new Running(next, lease, RunAsync(next, lease)));
            }

            await pipeline.FinishAsync();
            await FinishAsync(window, take);
        }
        finally
        {
            foreach (Running running in window)
            {
                await ((Task)running.Reply).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                running.Lease.Dispose();
            }
        }
    }

    /// <summary>Runs operations and returns their replies.</summary>
    /// <exception cref="RedisException">One has failed. The others may have run.</exception>
    public async ValueTask<IReadOnlyList<Reply>> CollectAsync(IEnumerable<KeyOperation> operations)
    {
        using var replies = new ReplyList(gate);
        await RunAllAsync(operations, reply =>
        {
            replies.Add(reply.UnlessError());
            return default;
        });
        return replies.Items;
    }

    /// <summary>Counts a reply in the budget of responses, or replaces it by an error.</summary>
    public Reply Hold(Reply reply, ResponseLease lease, bool hadEffect)
    {
        if (reply.Bytes.Length <= UncountedReplyBytesMax || lease.TryHold(reply.Bytes.Length))
            return reply;
        return hadEffect ? ReplyLost : RedisException.Of(gate.Responses.Busy()).Reply;
    }

    private static bool DependsOnAny(KeyOperation later, List<Running> window)
    {
        foreach ((KeyOperation earlier, _, _) in window)
        {
            if ((later.Writes || earlier.Writes) && later.Key == earlier.Key)
                return true;
        }

        return false;
    }

    private async ValueTask FinishAsync(List<Running> window, Func<Reply, ValueTask> take)
    {
        foreach ((KeyOperation operation, ResponseLease lease, Task<Reply> running) in window)
        {
            Reply reply = await running;
            // The window itself may have reached the limit.
            if (reply.IsBusy && window.Count > 1)
            {
                await Task.WhenAll(window.Select(static other => other.Reply));
                lease.LeavesHalf = false;
                reply = await RunAsync(operation, lease);
            }

            await take(reply);
            lease.Dispose();
        }

        window.Clear();
    }

    private async Task<Reply> RunAsync(KeyOperation operation, ResponseLease lease)
    {
        if (!gate.TryEnter())
            return RedisException.Of(gate.TooManyRequests()).Reply;
        try
        {
            if (!operation.Key.CanExist)
                return AbsentKeys.Run(new(operation.Key, operation.Request, operation.Resp), store.StateOf(value: null, store.Now));
            return Hold(await (operation.Writes ? WriteAsync(operation) : ReadAsync(operation, lease)), lease, operation.Writes);
        }
        catch (RedisException error)
        {
            return error.Reply;
        }
        finally
        {
            gate.Leave();
        }
    }

    private async ValueTask<Reply> WriteAsync(KeyOperation operation)
    {
        (EntryKey key, RequestOptions options, RespVersion resp, Request request) = operation;
        long bytes = request.Bytes;
        if (!store.LargeWrites.TryEnter(bytes, out long began))
            throw RedisException.Of(gate.Shed(WriteWindow.Limit));
        try
        {
            KvResult<CommandReply> result;
            int tries = 0;
            do
                result = await commands.RunAsync(key, request.Parts, resp.IsThree, options);
            while (result.Error is { } error && commands.Repeats(error, ++tries, key.Bucket, options));
            CommandReply reply = RedisException.Unless(result);
            store.CountReplaced(reply.SiblingsReplaced);
            return new Reply(reply.Bytes);
        }
        finally
        {
            store.LargeWrites.Leave(bytes, began, isDone: true);
        }
    }

    private async ValueTask<Reply> ReadAsync(KeyOperation operation, ResponseLease lease)
    {
        Request request = operation.Request;

        // The node sees only a read of the key, and not the command.
        bool isUse = GenericCommands.IsUse(request, operation.Options.WithoutUse);
        if (isUse == operation.Options.WithoutUse)
            operation = operation with { Options = operation.Options with { WithoutUse = !isUse } };
        bool readsPart = !KeyCommand.ReadsString(request);
        if (readsPart && await store.TryRunAtOwnerAsync(operation, lease) is { Bytes.IsEmpty: false } reply)
            return reply;
        try
        {
            KeyReading reading = await store.ReadAsync(operation.Key, operation.Options, lease, objectBytes: operation.ObjectBytes);
            if (KeyOperation.TakesLong(request))
                await Task.Yield();
            (reading.State.Resp, reading.State.SharesValue) = (operation.Resp, true);
            return KeyCommand.ByName[request.Name].Apply(reading.State, request);
        }
        catch (RedisException error) when (error.Refusal?.Code == KvErrorCode.CollectionTooLarge && !readsPart)
        {
            // The command decides what a value of another type means.
            return await store.TryRunAtOwnerAsync(operation, lease) is { Bytes.IsEmpty: false } typed ? typed : error.Reply;
        }
    }

    private readonly record struct Running(KeyOperation Operation, ResponseLease Lease, Task<Reply> Reply);
}
