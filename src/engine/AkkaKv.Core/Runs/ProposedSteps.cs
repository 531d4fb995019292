using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Runs;

/// <summary>The batched steps for registers, while the proposers of this event loop have them.</summary>
internal sealed class ProposedSteps(LoopPartitions partitions, LoopWrites writes)
{
    // A response that waits for woken clients passes the inbox of another event loop, and may be dropped there.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private readonly SortedDictionary<ulong, (Address Coordinator, ulong Ticket, TimeSpan Deadline)> _open = [];
    private ulong _lastTicket;

    public bool IsBusy => _open.Count > 0;

    public void Add(IActorContext context, OrderRequest step, Address coordinator)
    {
        _open.Add(++_lastTicket, (coordinator, step.Ticket, step.Deadline));
        StrongRequest request = RegisterRequest.Naming(step.Key, step.Deadline - context.Now);
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        context.Send(
            new Address(context.Self.Node, ActorRole.Replica, (ulong)partitions.PartitionOf(step.Key)),
            new RegisterRequest(step.Key, request, now, IsClockAhead: false, _lastTicket, context.Self) { Operation = step.Operation });
    }

    // A step that another owner may run is turned back, because the gateway finds that owner.
    public void OnResponse(IActorContext context, RegisterResponse response)
    {
        if (!_open.Remove(response.Ticket, out var step))
            return;
        KvResult<OperationResult> result = response.ToStepResult();
        var done = new StepDone(step.Ticket, RegisterResponse.LetsOthersTry(result.Error) ? default(KvResult<OperationResult>?) : result);
        if (done.IsLarge)
            context.Send(step.Coordinator, new StepsResponse([done], context.Now));
        else
            writes.Answer(context, step.Coordinator, done);
    }

    public void OnTick(IActorContext context)
    {
        while (IsBusy && _open.First() is var (ticket, oldest) && context.Now > oldest.Deadline + Grace)
            _open.Remove(ticket);
    }
}
