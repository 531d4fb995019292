using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Coordination;

/// <summary>Waits until a key has no intent. Sent only within a node, and answered by <see cref="SettleResponse"/>.</summary>
public sealed record SettleRequest(StoreKey Key, Address ReplyTo) : Message;

public sealed record SettleResponse(KvError? Error) : Message;

/// <summary>Continues a read that has met an intent: its transaction may have committed, and be visible in other keys.</summary>
/// <remarks>
/// The second read ignores intents. One that it meets was prepared after the first read began, so the value below it is recent enough.
/// </remarks>
internal sealed class SettledRead(RequestPlan plan, ReadPolicy policy, long beganUnder, TimeSpan deadline) : Actor
{
    // A read that promises no recent value does not depend on a leader.
    private bool MayBeOld => !plan.Quorum.Strict || plan.IsLocalRead || plan.Quorum.R <= plan.Quorum.N / 2;

    /// <summary>Takes over the request of a read, unless that is the second one.</summary>
    public static bool TryReplace(IActorContext context, RequestPlan plan, ReadPolicy policy, long beganUnder, TimeSpan deadline)
    {
        if (policy.Resumes is not null)
            return false;
        context.Spawn(ActorRole.Request, new SettledRead(plan, policy, beganUnder, deadline));
        return true;
    }

    public override void Start(IActorContext context)
    {
        TimeSpan timeLeft = deadline - context.Now;
        context.Send(plan.Gateway with { Role = ActorRole.Origin }, new SettleRequest(plan.Key, context.Self));
        context.StartTimer(timeLeft > TimeSpan.Zero ? timeLeft : TimeSpan.Zero, new SettleResponse(TransactionErrors.Unsettled));
    }

    public override void Receive(IActorContext context, Message message)
    {
        if (message is not SettleResponse { Error: var error })
            return; // Reply to a different request; ignore.
        if (context.Now < deadline && (error is null || (error.Code == KvErrorCode.NotEnoughReplicas && MayBeOld)))
        {
            RequestPlan again = plan.Within(deadline - context.Now);
            context.Spawn(ActorRole.Request, new QuorumCoordinator(new QuorumRead(again, policy with { Resumes = beganUnder })));
        }
        else
        {
            context.Send(plan.ReplyTo, new GetResponse(TransactionErrors.Unsettled with { Code = KvErrorCode.QuorumNotReached }));
            context.Send(plan.Gateway, new RequestEnded(RequestKind.Read, null, beganUnder));
        }

        context.Stop();
    }
}
