using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Legacy;

namespace AkkaKv.Redis.Legacy;

/// <summary>Brings a change to the <see cref="KeyQueues"/> of its slot's node. Nothing fences that node. See ADRs 49 and 50.</summary>
/// <remarks>It serves only below format level 3, where a member of an earlier release may do the same (ADR 102).</remarks>
internal sealed class SlotRouter(KeyQueues queues, ILegacyRelay relay, RequestGate gate)
{
    // The wait in the queue, the read and the write.
    private const int TimeoutsPerOperation = 3;

    // A node that starts or stops declines with an empty reply.
    public async ValueTask<Reply> RunAsync(KeyOperation operation, int slot)
    {
        TimeSpan timeout = TimeoutsPerOperation * gate.Limits.RequestTimeout;
        foreach (string node in relay.ReachableMembersAt(HashSlot.TokenOf(slot)))
        {
            Reply reply = node == relay.Self
                ? await queues.RunAsync(operation)
                : ReplyOf(await relay.CallAsync(node, operation.Encode(), timeout), operation);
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
