using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>Tells subscribers which members are reachable, at once and whenever that changes.</summary>
internal sealed class ReachabilityPublisher
{
    private readonly List<Address> _subscribers = [];
    private readonly HashSet<Address> _subscribed = [];
    private ReachabilitySnapshot? _snapshot;
    private long _version;

    public void Subscribe(IActorContext context, Address subscriber, IReadOnlyList<MemberOpinion?> opinions)
    {
        if (_subscribed.Add(subscriber))
            _subscribers.Add(subscriber);
        context.Send(subscriber, new ReachabilityChanged(Snapshot(context, opinions)));
    }

    /// <summary>
    /// Pushes a new snapshot if a member became reachable or unreachable. A change between two unreachable states is not pushed.
    /// </summary>
    /// <param name="hasLostMember">Whether a reachable node is no longer a member, which the opinions do not show.</param>
    /// <returns>True when it was pushed.</returns>
    public bool Push(IActorContext context, IReadOnlyList<MemberOpinion?> opinions, bool hasLostMember)
    {
        bool hasChanged = hasLostMember;
        foreach (MemberOpinion? opinion in opinions)
        {
            if (opinion is null || opinion.IsReachable == opinion.WasPushedReachable)
                continue;
            opinion.WasPushedReachable = opinion.IsReachable;
            hasChanged = true;
        }

        if (!hasChanged)
            return false;
        _version++;
        _snapshot = null;
        foreach (Address subscriber in _subscribers)
            context.Send(subscriber, new ReachabilityChanged(Snapshot(context, opinions)));
        return true;
    }

    private ReachabilitySnapshot Snapshot(IActorContext context, IReadOnlyList<MemberOpinion?> opinions)
    {
        if (_snapshot is not null)
            return _snapshot;
        IEnumerable<MemberOpinion> peers = opinions.OfType<MemberOpinion>().Where(static opinion => opinion.WasPushedReachable);
        HashSet<NodeId> reachable = [context.Self.Node, .. peers.Select(static opinion => opinion.Node)];
        return _snapshot = new ReachabilitySnapshot(_version, reachable);
    }
}
