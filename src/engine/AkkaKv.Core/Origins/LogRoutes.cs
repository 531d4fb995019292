using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Origins;

/// <summary>Finds and remembers the leaders of the logs that an origin uses.</summary>
internal sealed class LogRoutes(OriginView view, RequestSender sender, NodeId self)
{
    // An election takes a few round trips and a sync.
    private static readonly TimeSpan LocatePause = TimeSpan.FromMilliseconds(40);

    // After this time a leader that counts as reachable is tried directly again.
    private static readonly TimeSpan DetourTime = TimeSpan.FromSeconds(5);

    // Those of the newest ring that were used, and older ones with open calls.
    private readonly List<LogRoute> _all = [];
    private readonly Dictionary<LogName, LogRoute> _byName = [];
    private readonly Dictionary<ulong, LogRoute> _byLocateNumber = [];
    private HashSet<LogName> _current = [];

    public IReadOnlyList<LogRoute> All => _all;

    public LogRoute? Find(LogName name) => _byName.GetValueOrDefault(name);

    public LogRoute? FindLocating(ulong number) => _byLocateNumber.GetValueOrDefault(number);

    public LogRoute Of(LogAddress log)
    {
        if (_byName.TryGetValue(log.Name, out LogRoute? route))
            return route;
        _all.Add(route = new LogRoute(log, sender.NextNumber()));
        _byName.Add(log.Name, route);
        _byLocateNumber.Add(route.LocateNumber, route);
        Review(route);
        return route;
    }

    /// <summary>The ring or the reachable nodes have changed.</summary>
    public void OnView()
    {
        _current = [.. view.Groups.All.Select(static group => group.Name)];
        foreach (LogRoute ended in _all.Where(route => route is { IsIdle: true, IsCurrent: false }))
        {
            _byName.Remove(ended.Name);
            _byLocateNumber.Remove(ended.LocateNumber);
        }

        _all.RemoveAll(static route => route is { IsIdle: true, IsCurrent: false });
        _all.ForEach(Review);
    }

    /// <summary>Takes a member's word on who leads.</summary>
    /// <returns>True when the route has a new leader or term.</returns>
    public bool Learn(LogRoute route, ulong term, NodeId? leader)
    {
        if (leader is not { } named || term < route.Term || (term == route.Term && route.Leader is not null))
            return false;
        bool isDirect = view.Reachability.IsReachable(named);
        route.Via = isDirect ? null : NextRelayOf(route, named);
        (route.Term, route.Leader) = (term, isDirect || route.Via is not null ? named : null);
        return route.Leader is not null;
    }

    /// <inheritdoc cref="Learn"/>
    public bool LearnFromOwnMember(IActorContext context, LogRoute route) =>
        sender.MemberOf(context, route.Name) is { LeaderRank: { } rank, Group: var group } member
        && Learn(route, member.Term, group.Members[rank]);

    /// <summary>The leader is silent. Its link may be cut in one direction, which the failure detector need not show here.</summary>
    /// <param name="patience">Each way gets this time.</param>
    public void TryOtherWay(LogRoute route, TimeSpan now, TimeSpan patience)
    {
        if (route.Leader is not { } leader || leader == self || now - route.WayChangedAt <= patience)
            return;
        bool mayGoDirectly = view.Reachability.IsReachable(leader);
        route.Via = route.Via is not null && mayGoDirectly ? null : NextRelayOf(route, leader) ?? route.Via;
        route.WayChangedAt = now;
    }

    public void EndDetourIfDue(LogRoute route, TimeSpan now)
    {
        if (route is { Via: not null, Leader: { } leader } && now - route.WayChangedAt > DetourTime
            && view.Reachability.IsReachable(leader))
            route.Via = null;
    }

    /// <summary>Asks the voters for the leader, unless it has just done so.</summary>
    /// <param name="suspects">The route's leader is silent.</param>
    public void Locate(IActorContext context, LogRoute route, bool suspects)
    {
        if (context.Now < route.LocateAt)
            return;
        route.LocateAt = context.Now + LocatePause + view.Ring.FarPatience;
        foreach (NodeId voter in route.Address.Voters)
        {
            if (voter != route.Leader && view.Reachability.IsReachable(voter))
                sender.Locate(context, route, voter, suspects);
        }
    }

    private void Review(LogRoute route)
    {
        NodeId[] voters = route.Address.Voters;
        (route.HasMajority, route.IsCurrent) = (view.CountReachable(voters) > voters.Length / 2, _current.Contains(route.Name));
        if (route.Leader is { } leader && view.Reachability.IsReachable(leader))
            route.Via = null;
        else if (route.Via is not { } relay || !view.Reachability.IsReachable(relay))
            route.Leader = null;
    }

    // The voters take turns, because the last one may not have reached the leader either.
    private NodeId? NextRelayOf(LogRoute route, NodeId leader)
    {
        NodeId[] others = Array.FindAll(route.Address.Voters, one => one != self && one != leader && view.Reachability.IsReachable(one));
        return others.Length == 0 ? null : others[route.RelayTurns++ % others.Length];
    }
}
