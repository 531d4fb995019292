using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Holds;

/// <summary>Runs a step on the stored value of its key.</summary>
/// <param name="Ends">The hold that ends with the step.</param>
internal record StepAccess(KeyGate Gate, KeyRequest Request, KeyHold? Ends) : KeyAccess(AccessRules.ModeOf(Request.Step!))
{
    internal override bool IsReadingStep => Request.Step!.IsReadingStep;

    public override bool MayJoinBatch =>
        Request.Step is { Verb: TransactionVerb.Stage or TransactionVerb.DecideCommit, Keys.Count: <= 256 };

    public override KvResult<AccessResult> Run(IActorContext context, HeldValue stored) =>
        AccessRules.Apply(context, stored, Request.Step!, Gate.BytesMax);

    public sealed override void End(IActorContext context, KvResult<OperationResult>? result) => Gate.End(context, Request, Ends, result);
}

/// <summary>Confirms, commits or prepares the draft of the holder.</summary>
/// <param name="Reply">That of the commands in the step.</param>
internal sealed record FinishAccess(KeyGate Gate, KeyRequest Request, KeyHold? Ends, KeyDraft Draft, TransactionReply Reply)
    : StepAccess(Gate, Request, Ends)
{
    public override HeldValue? Expected => Draft.Stored;

    public override bool MayJoinBatch => Request.Step!.Verb == TransactionVerb.Prepare && Draft.IsSmall;

    public override KvResult<AccessResult> Run(IActorContext context, HeldValue stored)
    {
        // A successor may begin while this write is synced.
        Gate.Resume(context);
        return Draft.Finish(context, stored, Request.Step!).TryGetValue(out HeldValue? after, out KvError? error)
            ? new AccessResult(after, Reply.Version == stored.WriteVersion ? Reply : Reply with { Version = stored.WriteVersion })
            : error;
    }
}

/// <summary>Replaces the intent of the holder by the result of its draft.</summary>
internal sealed record ApplyAccess(KeyGate Gate, KeyRequest Request, KeyHold? Ends) : StepAccess(Gate, Request, Ends)
{
    public override HeldValue? Expected => Ends!.Draft!.Stored;

    public override bool MayJoinBatch => !IsFollowed && Ends!.Draft!.IsSmall;

    public override KvResult<AccessResult> Run(IActorContext context, HeldValue stored) =>
        new AccessResult(Ends!.Draft!.Apply(context, stored, Request.Step!), TransactionReply.Empty);
}
