using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>A coordinator's place in the <see cref="UnorderedTurns"/> of its key.</summary>
/// <remarks>It ends when another owner comes first, because that one knows nothing of this turn, and soon grants its own.</remarks>
internal sealed class TurnLease(RequestPlan plan, TurnVerb first)
{
    // A second less than the owner waits, which leaves that time for a write.
    private static readonly TimeSpan Validity = (UnorderedTurns.LeasePeriods - 5) * UnorderedTurns.Period;

    private readonly List<NodeId> _stopping = [];
    private TurnVerb _verb = first;
    private NodeId? _owner;
    private TimeSpan _validUntil;

    public bool IsHeld(IActorContext context) => context.Now < _validUntil && IsAtFirstOwner(context);

    /// <summary>The coordinator calls it again for each <see cref="Due"/>, which also makes up for lost messages.</summary>
    public void Request(IActorContext context)
    {
        Ask(context);
        context.StartTimer(UnorderedTurns.Period, new Due());
    }

    /// <remarks>A grant that has waited through a pause of this node is outdated, and does not begin the turn.</remarks>
    /// <returns>False when the turn is refused or lost.</returns>
    public bool OnResponse(IActorContext context, TurnResponse response)
    {
        if (response.Owner != _owner)
            return true;
        if (response.IsStopping)
            _stopping.Add(response.Owner);
        if (_verb != TurnVerb.Renew && !IsAtFirstOwner(context))
        {
            Ask(context);
            return true;
        }

        if (!response.IsGranted)
            _validUntil = TimeSpan.Zero;
        else if (response.SentAt <= context.Now && response.SentAt > context.Now - Validity)
            (_verb, _validUntil) = (TurnVerb.Renew, response.SentAt + Validity);
        return response.IsGranted;
    }

    public void Release(IActorContext context) => Send(context, TurnVerb.Release);

    // Until all owners grant turns, only the commands of one node exclude each other.
    private NodeId[] Candidates(IActorContext context) => plan.Ring.Capabilities.Turns
        ? [.. TurnOwners.Of(context).InOrder(plan).Except(_stopping)]
        : [context.Self.Node];

    private bool IsAtFirstOwner(IActorContext context) => Candidates(context) is [var owner, ..] && owner == _owner;

    private void Ask(IActorContext context)
    {
        if (_verb != TurnVerb.Renew && !IsAtFirstOwner(context))
        {
            Release(context);
            _owner = Candidates(context) is [var owner, ..] ? owner : null;
        }

        Send(context, _verb);
    }

    private void Send(IActorContext context, TurnVerb verb)
    {
        if (_owner is not { } owner)
            return;
        var request = new TurnRequest(plan.Key, verb, context.Now, context.Self) { HasOtherOwner = Candidates(context).Length > 1 };
        context.Send(new Address(owner, ActorRole.Gateway, 0), request);
    }

    internal sealed record Due : Message;
}
