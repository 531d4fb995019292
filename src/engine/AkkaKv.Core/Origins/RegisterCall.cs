using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Origins;

/// <summary>Runs a <see cref="CheckedStrongRequest"/> at the leader of its register.</summary>
internal sealed class RegisterCall(LeaderCalls calls, CheckedStrongRequest strong, TimeSpan startedAt)
{
    private TimeSpan WaitEnd => startedAt + strong.Request.WaitTime;

    public void Send(IActorContext context) => calls.Begin(
        context,
        calls.View.Groups.Of(strong.Plan.Key).Address,
        new LeaderCall(TaskAt(context), OnEnded)
        {
            Writes = !strong.Request.IsRead,
            BeginBy = WaitEnd + strong.Plan.Quorum.Timeout,
            TaskAt = TaskAt,
        });

    // Each sending has the present time, and what is left of the wait for a lock.
    private RegisterTask TaskAt(IActorContext context) => new(
        strong.Plan.Key,
        strong.Request.WaitingAtMost(WaitEnd > context.Now ? WaitEnd - context.Now : TimeSpan.Zero),
        context.ClusterNow.ToUnixTimeMilliseconds(),
        strong.IsClockAhead,
        strong.Command);

    private void OnEnded(IActorContext context, LeaderCall call)
    {
        if (call.Outcome == CallOutcome.Sealed)
        {
            Send(context);
            return;
        }

        KvResult<StrongResult> result = call.Outcome == CallOutcome.Done ? ResultOf(call) : ErrorOf(call);
        context.Count(Counter.QuorumFailures, result.Error?.Code == KvErrorCode.QuorumNotReached ? 1 : 0);
        context.Send(strong.Plan.ReplyTo, new RegisterResponse(result));
        OriginView.EndRequest(context, new RequestEnded(RequestKind.Forward, Latency: null, strong.Plan.Epoch));
    }

    private KvResult<StrongResult> ResultOf(LeaderCall call) =>
        RegisterCodec.DecodeResult(call.Reply) is { } result && result.Steps.Count == strong.Request.Steps.Count
            ? result
            : call.Unreadable();

    // The errors about a quorum are worded for ordinary keys, and name no owners.
    private KvError ErrorOf(LeaderCall call)
    {
        KvError error = call.Error!;
        if (error.Code is not (KvErrorCode.QuorumNotReached or KvErrorCode.NotEnoughReplicas))
            return error;
        IReadOnlyList<string> missing = error.Nodes
            ?? [.. call.Route.Address.Voters.Where(voter => !calls.View.Reachability.IsReachable(voter))
                .Select(static voter => voter.Name)];
        return StrongErrors.NoMajority(mayAppear: error.Outcome == KvOutcome.Indeterminate, missing) with { Code = error.Code };
    }
}
