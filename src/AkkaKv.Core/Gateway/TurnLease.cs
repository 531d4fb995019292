using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>A coordinator's place in the <see cref="UnorderedTurns"/> of its key.</summary>
/// <param name="plan">It has a reachable owner.</param>
internal sealed class TurnLease(RequestPlan plan, TurnVerb first)
{
    // A second less than the owner waits, which leaves that time for a write.
    private static readonly TimeSpan Validity = (UnorderedTurns.LeasePeriods - 5) * UnorderedTurns.Period;

    private TurnVerb _verb = first;
    private TimeSpan _validUntil;

    public bool IsHeldAt(TimeSpan now) => now < _validUntil;

    /// <summary>The coordinator calls it again for each <see cref="Due"/>, which also makes up for lost messages.</summary>
    public void Request(IActorContext context)
    {
        Send(context, _verb);
        context.StartTimer(UnorderedTurns.Period, new Due());
    }

    /// <remarks>A grant that has waited through a pause of this node is outdated, and does not begin the turn.</remarks>
    public void OnResponse(TurnResponse response, TimeSpan now)
    {
        if (!response.IsGranted)
            _validUntil = TimeSpan.Zero;
        else if (response.SentAt <= now && response.SentAt > now - Validity)
            (_verb, _validUntil) = (TurnVerb.Renew, response.SentAt + Validity);
    }

    public void Release(IActorContext context) => Send(context, TurnVerb.Release);

    // An earlier release knows no turns, so below level 3 only the commands of one node exclude each other.
    private void Send(IActorContext context, TurnVerb verb)
    {
        NodeId owner = plan.Ring.Formats >= FormatLevel.ParallelCommits ? plan.Owners.First(plan.IsReachable) : context.Self.Node;
        context.Send(new Address(owner, ActorRole.Gateway, 0), new TurnRequest(plan.Key, verb, context.Now, context.Self));
    }

    internal sealed record Due : Message;
}
