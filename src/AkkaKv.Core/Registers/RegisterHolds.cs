using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Registers;

/// <summary>Lets a register's writes wait, in their order, while a transaction is between its reads and its commit.</summary>
/// <remarks>A hold gives only progress. Other proposers do not know it, so the commit requires the versions that were read.</remarks>
/// <param name="requestsMax">Bounds the holds and the waiting requests. Further ones run at once.</param>
internal sealed class RegisterHolds(Proposer proposer, int requestsMax)
{
    // This only matters when the node of the transaction has died.
    private static readonly TimeSpan HoldTimeMax = TimeSpan.FromSeconds(1);

    private readonly RequestBound _bound = new(requestsMax);

    // The holder comes first, and has been proposed.
    private readonly Dictionary<StoreKey, List<Queued>> _queues = [];

    public void Add(IActorContext context, RegisterRequest call)
    {
        List<Queued>? queue = _queues.GetValueOrDefault(call.Key);
        if (call.Operation is ReleaseOperation release)
        {
            proposer.Propose(context, call);
            if (queue?[0].Call.Operation!.Hold == release.Hold)
                Release(context, call.Key);
        }
        else if (!(call.Operation is HoldOperation || (queue is not null && WritesKeys(call))) || !_bound.TryEnter())
        {
            proposer.Propose(context, call);
        }
        else if (queue is null)
        {
            _queues.Add(call.Key, [Grant(context, call)]);
        }
        else
        {
            queue.Add(new Queued(call, context.Now, context.StartTimer(call.Request.Timeout!.Value / 2, new HoldDue(call))));
        }
    }

    // A write that has waited for half of its time disturbs the holder rather than fail.
    public void OnDue(IActorContext context, RegisterRequest call)
    {
        List<Queued> queue = _queues[call.Key];
        int index = queue.FindIndex(queued => ReferenceEquals(queued.Call, call));
        if (index == 0)
        {
            Release(context, call.Key);
            return;
        }

        RegisterRequest rest = Remove(context, queue, index);
        if (call.Operation is HoldOperation)
            context.Send(call.ReplyTo, new RegisterResponse(OrderErrors.Changed(), call.Ticket));
        else
            proposer.Propose(context, rest);
    }

    private static bool WritesKeys(RegisterRequest call) =>
        call.Request.Steps.Any(static step => step.Kind is StepKind.Put or StepKind.Delete);

    // The request is answered after the earlier writes, so the transaction reads their results.
    private Queued Grant(IActorContext context, RegisterRequest call)
    {
        proposer.Propose(context, call);
        return new Queued(call, context.Now, context.StartTimer(HoldTimeMax, new HoldDue(call)));
    }

    private void Release(IActorContext context, StoreKey key)
    {
        List<Queued> queue = _queues[key];
        Remove(context, queue, 0);
        while (queue is [{ Call.Operation: not HoldOperation }, ..])
            proposer.Propose(context, Remove(context, queue, 0));
        if (queue.Count == 0)
            _queues.Remove(key);
        else
            queue[0] = Grant(context, queue[0].Stop(context));
    }

    private RegisterRequest Remove(IActorContext context, List<Queued> queue, int index)
    {
        Queued queued = queue[index];
        queue.RemoveAt(index);
        _bound.Leave();
        return queued.Stop(context);
    }

    private sealed record Queued(RegisterRequest Call, TimeSpan Since, TimerId Timer)
    {
        /// <returns>The request with the time that it has left.</returns>
        public RegisterRequest Stop(IActorContext context)
        {
            context.CancelTimer(Timer);
            TimeSpan left = Call.Request.Timeout!.Value - (context.Now - Since);
            return Call with { Request = Call.Request with { Timeout = left > TimeSpan.Zero ? left : TimeSpan.Zero } };
        }
    }
}
