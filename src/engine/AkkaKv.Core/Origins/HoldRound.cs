using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Origins;

/// <summary>Takes the keys of a transaction's request at their leaders, and runs its steps there.</summary>
/// <param name="isOrdered">It asks one group after the other. Transactions that take all their keys in such a round never deadlock.</param>
/// <param name="ended">Gets null when each step has its result. It is not called after the transaction has released its keys.</param>
internal sealed class HoldRound(GroupParts parts, bool isOrdered, Action<IActorContext, KvError?> ended)
{
    // More steps in one handler would delay the other clients of the event loop.
    private const int StepsAtOnceMax = 64;

    private TimeSpan _deadline;
    private int _open;
    private long _replyBytes;

    /// <summary>Runs the steps of a group within this handler, if this node leads it and their keys are free.</summary>
    /// <returns>False when nothing was done.</returns>
    public static bool TryAtOnce(IActorContext context, GroupParts parts, GroupPart part, out KvError? error)
    {
        error = null;
        LogRoute route = parts.Calls.RouteOf(context, part.Group.Address);
        if (route.Leader != context.Self.Node || !route.HasMajority || part.Steps.Count > StepsAtOnceMax || part.Copies > 0
            || context.Shared.Find<Leaderships>()?.TryHold(context, route.Name, route.Term, parts.HoldOf(part)) is not { } ran)
            return false;
        part.NeedsRelease = true;
        if (ran.TryGetValue(out OperationResult[]? results, out error))
            parts.Take(part, results);
        return true;
    }

    /// <summary>It may end within this call.</summary>
    public void Begin(IActorContext context)
    {
        _deadline = context.Now + parts.RoundTime;
        Continue(context);
    }

    private void Continue(IActorContext context)
    {
        foreach (GroupPart part in parts.All)
        {
            if (part.Steps.Count == 0 || part.Call is not null)
                continue;
            (part.NeedsRelease, _open) = (true, _open + 1);
            var call = new LeaderCall(parts.HoldOf(part), OnEnded) { Copies = part.Copies, BeginBy = _deadline };
            part.Call = parts.Calls.Begin(context, part.Group.Address, call);
            if (isOrdered)
                return;
        }

        if (_open == 0)
            ended(context, null);
    }

    private void OnEnded(IActorContext context, LeaderCall call)
    {
        if (call.IsAbandoned)
        {
            // The release may have overtaken a large request.
            if (call.Outcome == CallOutcome.Done)
                parts.Calls.Tell(context, call.Route.Name, new ReleaseTask(parts.Id.Number));
            return;
        }

        GroupPart part = parts.Find(call.Route.Name)!;
        (part.Call, _open) = (null, _open - 1);
        if (!call.Results().TryGetValue(out StepResults? reply, out KvError? error))
        {
            ended(context, error);
            return;
        }

        foreach (OperationResult result in reply.Results)
            _replyBytes += result.Reply.Length;
        parts.Take(part, reply.Results);
        if (_replyBytes > parts.Attempt.ReplyBytesMax)
            ended(context, RequestErrors.ObjectTooLarge(_replyBytes, parts.Attempt.ReplyBytesMax));
        else
            Continue(context);
    }
}
