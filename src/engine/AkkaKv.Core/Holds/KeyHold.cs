using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>The stages of a hold, in their order.</summary>
internal enum HoldStage
{
    /// <summary>The key is taken, but its value is not known yet. The hold has no draft.</summary>
    Reading,

    /// <summary>It runs commands on its draft. Nothing of it is stored.</summary>
    Open,

    /// <summary>Its confirmation, commit or intent has entered the key's queue. It takes no further commands.</summary>
    Finishing,
}

/// <summary>A transaction's exclusive use of a key. It is in the primary's memory.</summary>
/// <remarks>It may be lost at any time. Each further step then fails, so the transaction runs again.</remarks>
internal sealed class KeyHold(HoldLease lease, NodeId? via)
{
    // Together they are shorter than the timeout of the requests that wait.
    private static readonly TimeSpan WantedSilenceMax = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan RenewalPatience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(4);

    // Others wait less for a coordinator that the question has probably not reached.
    private static readonly TimeSpan CutPatience = TimeSpan.FromMilliseconds(400);

    private TimeSpan _wantedAt;

    public KeyHold(IActorContext context, TransactionId id, NodeId? via)
        : this(LoopHolds.Of(context).Lease(id, context.Now), via)
    {
    }

    public TransactionId Id => lease.Id;

    /// <summary>The primary has begun it, to wake a blocked client.</summary>
    public bool IsWakeUp { get; init; }

    /// <summary>Once its changes are applied, the key waits for its <see cref="WaiterTurn"/>.</summary>
    public bool DefersWaiters { get; set; }

    public HoldStage Stage { get; private set; }

    public KeyDraft? Draft { get; private set; }

    /// <summary>Set once an intent may exist.</summary>
    public DecisionId? Decision { get; private set; }

    /// <summary>The coordinator knows that an older transaction waits.</summary>
    public bool IsWanted { get; private set; }

    public void BecomeOpen(KeyDraft draft)
    {
        Invariant.Require(Stage == HoldStage.Reading, "a hold has one draft", Stage);
        (Stage, Draft) = (HoldStage.Open, draft);
    }

    public void BecomeFinishing(TransactionOperation step)
    {
        Invariant.Require(Stage == HoldStage.Open, "a hold finishes once", Stage);
        (Stage, Decision) = (HoldStage.Finishing, step.Verb == TransactionVerb.Prepare ? step.Decision : null);
    }

    public void Renew(TimeSpan now) => lease.Renew(now);

    public void Notify(IActorContext context, StoreKey key, HoldEvent what, int command = 0)
    {
        if (what == HoldEvent.Wanted)
            (IsWanted, _wantedAt) = (true, context.Now);
        else
            lease.AskedAt = context.Now;
        Address to = via is { } third ? new Address(third, ActorRole.Transactions, 0) : Id.Coordinator;
        context.Send(to, new HoldNotice(Id, key, what, command));
    }

    /// <summary>Asks a silent coordinator for a renewal.</summary>
    /// <returns>False when that has not come.</returns>
    public bool TryKeep(IActorContext context, StoreKey key, bool othersWait)
    {
        Draft?.Large?.Renew();

        // All holds of a dead node must lapse together. A client that takes its keys in turn would otherwise wait at each.
        bool isCut = LoopHolds.Of(context).IsCut(Id.Coordinator.Node);

        // The notice of an older transaction may have been lost.
        IsWanted &= context.Now - _wantedAt <= WantedSilenceMax;
        if (lease.AskedAt is { } asked)
            return context.Now - asked < (isCut && othersWait && via is null ? CutPatience : RenewalPatience);
        if (context.Now - lease.HeardAt > (othersWait || isCut ? WantedSilenceMax : SilenceMax))
            Notify(context, key, HoldEvent.Lapsing);
        return true;
    }
}
