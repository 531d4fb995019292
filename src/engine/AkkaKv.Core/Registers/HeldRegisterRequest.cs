using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Registers;

/// <summary>A request on a register, for the table of holds.</summary>
/// <param name="since">Its timeout and its wall clock are of this time.</param>
internal sealed class HeldRegisterRequest(Proposer proposer, RegisterRequest call, TimeSpan since) : KeyRequest
{
    public override StoreKey Key => call.Key;

    public override TransactionOperation? Step => call.Operation as TransactionOperation;

    // The coordinator of another node has passed the step on.
    public override NodeId? Via =>
        call.ReplyTo.Role == ActorRole.Request && call.ReplyTo.Node != Step?.Id.Coordinator.Node ? call.ReplyTo.Node : null;

    // A request that uses all its time makes its node avoid this proposer.
    public override TimeSpan Deadline => since + (call.Request.Timeout!.Value * 0.8);

    public override bool Writes => Step?.Writes ?? call.Request.Steps.Any(static step => step.WritesKey);

    // A lease must not run out behind a hold.
    public override bool KeepsOrder => Writes;

    /// <summary>The reply of a step of a transaction is the value of the request's only step.</summary>
    public static KvResult<StrongResult> ResultOf(ReadOnlyMemory<byte> reply) =>
        new StrongResult(Succeeded: true, [new StepResult(0) { Value = reply }]);

    public override void Submit(IActorContext context) => proposer.Propose(context, At(context.Now, timeout: null));

    public override void Submit(IActorContext context, KeyAccess access, TimeSpan? timeout = null)
    {
        RegisterRequest timed = At(context.Now, timeout);
        StrongRequest write = RegisterRequest.Naming(Key, timed.Request.Timeout);
        proposer.Propose(context, timed with { Request = write, Operation = access, Yields = false });
    }

    public override void Answer(IActorContext context, KvResult<OperationResult>? result) => proposer.Respond(
        context, call, result?.ValueOrDefault is { } done ? ResultOf(done.Reply) : result?.Error ?? TransactionErrors.Unsettled);

    public override void TimeOut(IActorContext context) =>
        Fail(context, Step is null ? TransactionErrors.Unsettled : TransactionErrors.Conflict);

    private RegisterRequest At(TimeSpan now, TimeSpan? timeout)
    {
        TimeSpan waited = now - since, left = timeout ?? (call.Request.Timeout!.Value - waited);
        return call with
        {
            Request = call.Request with { Timeout = left > TimeSpan.Zero ? left : TimeSpan.Zero },
            NowMillis = call.NowMillis + (long)waited.TotalMilliseconds,
        };
    }
}
