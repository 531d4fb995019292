using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Legacy;

namespace AkkaKv.Redis.Legacy;

/// <summary>Brings a change to the <see cref="KeyQueues"/> of its slot's node. Nothing fences that node. See ADRs 49 and 50.</summary>
/// <remarks>
/// It serves only below format level 3, where a member of an earlier release may do the same (ADR 102). It receives each change first,
/// and leaves it to the core wherever that has primaries or turns.
/// </remarks>
/// <param name="commands">Null for a store without primaries.</param>
internal sealed class SlotRouter(KeyQueues queues, KeyStore store, ICommandStore? commands, ILegacyRelay relay, RequestGate gate)
{
    // The wait in the queue, the read and the write.
    private const int TimeoutsPerOperation = 3;

    private readonly OrderedCommands? _ordered = commands is null ? null : new(commands, store, gate);

    /// <inheritdoc cref="ChangeRunner"/>
    public async ValueTask<Reply> RunAsync(KeyOperation operation, ResponseLease lease, bool isPipelined)
    {
        (string bucket, RequestOptions options) = (operation.Key.Bucket, operation.Options);
        if (operation is { Writes: false, Keys.Length: 1 })
            return await ReadHereAsync(operation, lease);

        // Several commands or keys arrive here only for a relayed attempt. Its script may have chosen another database.
        if (operation is not { IsTransaction: false, Keys.Length: 1 })
        {
            if (commands is not null && !Array.TrueForAll(operation.Keys, used => commands.AllowsUnordered(used.Key.Bucket, options)))
                throw RedisException.Of(OrderErrors.NoMajority());
        }
        else if (commands is not null && (commands.Orders(bucket, options) || !commands.Relays(bucket, options)))
        {
            try
            {
                return await _ordered!.RunAsync(operation);
            }
            catch (RedisException error) when (error.Refusal == KvErrorCode.NotEnoughReplicas && commands.Relays(bucket, options))
            {
                // At this level the gateway does not run it without an order.
            }
        }

        return await RelayAsync(new RelayedOperation(operation, isPipelined));
    }

    // One read serves a whole transaction that changes nothing.
    private async ValueTask<Reply> ReadHereAsync(KeyOperation transaction, ResponseLease lease)
    {
        KeyReading reading = await store.ReadAsync(transaction.Key, transaction.Options, lease);
        if (transaction.MayTakeLong)
            await Task.Yield();
        return transaction.ApplyAtSlot(reading);
    }

    // A node that starts or stops declines with an empty reply.
    private async ValueTask<Reply> RelayAsync(RelayedOperation relayed)
    {
        KeyOperation operation = relayed.Operation;
        int slot = OperationRunner.SlotOf(operation.Key, gate);
        TimeSpan timeout = TimeoutsPerOperation * gate.Limits.RequestTimeout;
        foreach (string node in relay.ReachableMembersAt(HashSlot.TokenOf(slot)))
        {
            Reply reply = node == relay.Self
                ? await queues.RunAsync(operation)
                : ReplyOf(await relay.CallAsync(node, relayed.Encode(), timeout), operation);
            if (!reply.Bytes.IsEmpty)
                return reply;
        }

        return RedisException.NoPrimary.Reply;
    }

    private static Reply ReplyOf(KvResult<byte[]> relayed, KeyOperation operation) =>
        relayed.Error is { Outcome: KvOutcome.Indeterminate } && !operation.Writes
            ? Reply.Error("TRYAGAIN The node that orders the commands of these keys did not respond.")
            : new Reply(RedisException.Unless(relayed));
}
