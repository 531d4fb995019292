using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Transfer;

/// <summary>Removes the keys of one partition, a few at a time, in passes until one finds nothing.</summary>
internal sealed class PartitionClear(int partition, ClearDependencies means, Action<IActorContext, PartitionClear> ended)
{
    private int _met;
    private int _waiting;

    public int Partition => partition;

    public long Stamp { get; private set; }

    /// <summary>Only keys that cannot be read, or that are not to be cleared, are left.</summary>
    public bool IsCleared { get; private set; }

    public long Removed { get; private set; }

    public int Damaged { get; private set; }

    /// <summary>Keys that are not to be cleared: requests with a larger N write them.</summary>
    public int Stay { get; private set; }

    /// <summary>Requests the stamp before the comparison: keys written from now on are not removed.</summary>
    public void Stamped(IActorContext context, Action<IActorContext> then)
    {
        ulong ticket = means.Calls.Ask((at, answer) =>
        {
            Stamp = answer is ReplicaClearBeginResponse begun ? begun.Stamp : -1;
            then(at);
        });
        var replica = new Address(context.Self.Node, ActorRole.Replica, (ulong)partition);
        context.Send(replica, new ReplicaClearBeginRequest(means.Ring.Epoch, ticket, context.Self));
    }

    /// <summary>Asks only whether the partition has keys.</summary>
    public void Look(IActorContext context, Action<IActorContext, bool> then)
    {
        ulong ticket = means.Calls.Ask((at, answer) => then(at, answer is ClearStepResponse { Met: > 0 }));
        context.Send(SourceOf(context), new ClearStepRequest(0, 0, 0, ticket, context.Self));
    }

    public void Begin(IActorContext context)
    {
        (_met, _waiting, Damaged, Stay) = (0, 0, 0, 0);
        Step(context, 0);
    }

    private void Step(IActorContext context, long cursor)
    {
        ulong ticket = means.Calls.Ask(OnStep);
        context.Send(SourceOf(context), new ClearStepRequest(cursor, means.Options.ClearKeys, Stamp, ticket, context.Self));
    }

    private void OnStep(IActorContext context, Message answer)
    {
        if (answer is not ClearStepResponse done)
            return;
        _met += done.Met;
        _waiting += Math.Max(0, done.Met - done.Removed - done.Damaged - done.Stay);
        Removed += done.Removed;
        Damaged += done.Damaged;
        Stay += done.Stay;
        if (done.NextCursor >= 0)
            means.Calls.After(context, means.Pace.Pause, at => Step(at, done.NextCursor));
        else
            EndPass(context);
    }

    // Keys that are left were written since the comparison or could not be removed: they need another comparison first.
    private void EndPass(IActorContext context)
    {
        IsCleared = _met <= Damaged + Stay;
        if (IsCleared || _waiting > 0)
            ended(context, this);
        else
            means.Calls.After(context, means.Pace.Pause, Begin);
    }

    /// <summary>Ends the clearing of the partition.</summary>
    public static void End(IActorContext context, int partition) =>
        context.Send(new Address(context.Self.Node, ActorRole.Replica, (ulong)partition), new ReplicaClearEnd());

    private Address SourceOf(IActorContext context) => new(context.Self.Node, ActorRole.TransferSource, (ulong)partition);
}
