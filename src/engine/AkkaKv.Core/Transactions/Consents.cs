using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Gets the consent of the origins of a group. After it, each can learn the outcome without this node. See ADR 103.</summary>
/// <param name="forwarded">The members that have an origin.</param>
internal sealed class Consents(List<GroupMember> forwarded, TransactionId id, TransactionCoordinator coordinator)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    private readonly List<GroupMember> _missing = [];
    private Action<IActorContext, bool>? _done;
    private TimeSpan _askedAt;

    /// <summary>True when an origin would run its program again if this node died, and a second run would have an effect.</summary>
    public bool NeedRecord(TimeSpan now, bool writes) =>
        forwarded.Exists(one => (writes || one.Request!.HasEffects) && now >= one.Attempt.Origin!.UnrecordedUntil);

    public void Ask(IActorContext context, DecisionId decision, bool hasWideQuorum, Action<IActorContext, bool> done)
    {
        Invariant.Require(_missing.Count == 0, "an origin consents to one decision", id.Number);
        (_done, _askedAt) = (done, context.Now);
        _missing.AddRange(forwarded);
        foreach (GroupMember member in forwarded)
        {
            ProgramRequest origin = member.Attempt.Origin!;
            context.Send(origin.ReplyTo, new ConsentRequest(origin.Ticket, id.Number, decision, member.ResultIn(coordinator), context.Self)
            {
                HasWideQuorum = hasWideQuorum,
            });
        }
    }

    public void OnResponse(IActorContext context, ConsentResponse response)
    {
        if (_missing.FindIndex(one => one.Attempt.Origin!.Ticket == response.Ticket) is not (>= 0 and var at))
            return;
        if (response.IsGiven)
            _missing.RemoveAt(at);
        if (!response.IsGiven || _missing.Count == 0)
            End(context);
    }

    public void OnTick(IActorContext context)
    {
        if (context.Now - _askedAt > Patience)
            End(context);
    }

    private void End(IActorContext context)
    {
        (Action<IActorContext, bool>? done, _done) = (_done, null);
        done?.Invoke(context, _missing.Count == 0);
    }
}
