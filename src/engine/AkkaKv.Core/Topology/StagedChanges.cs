using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The result of applying staged changes.</summary>
/// <param name="Members">The members after the changes, ordered by name; not usable when there are problems.</param>
/// <param name="Gone">The members declared dead, ordered by name.</param>
/// <param name="Problems">Why changes can't be applied; empty when all can.</param>
public sealed record StagedOutcome(IReadOnlyList<RingMember> Members, IReadOnlyList<NodeId> Gone, IReadOnlyList<Reason> Problems);

/// <summary>The rules of staged changes.</summary>
public static class StagedChanges
{
    /// <summary>Applies all changes at once. Their order does not matter, because no two may concern the same node.</summary>
    public static StagedOutcome Apply(IReadOnlyList<RingMember> members, IReadOnlyList<StagedChange> staged)
    {
        var result = new SortedDictionary<NodeId, RingMember>(members.ToDictionary(static member => member.Node));
        var problems = new List<Reason>();
        var gone = new SortedSet<NodeId>();
        var named = new SortedSet<NodeId>();
        foreach (StagedChange change in staged.Where(static change => change.Kind != ChangeKind.Replicas))
        {
            if (ProblemOf(members, named, change) is { } problem)
            {
                problems.Add(problem);
                continue;
            }

            named.Add(change.Node);
            if (change.Member is { } made)
                named.Add(made.Node);
            if (change.IsDead)
                gone.Add(change.Node);
            Apply(result, change);
        }

        GivePlaces(result, members);
        if (result.Count == 0)
            problems.Add(StagingReasons.NoMemberLeft());
        else if (gone.Count == members.Count)
            problems.Add(StagingReasons.AllDead());
        if (result.Count > RingTopology.MembersMax)
            problems.Add(StagingReasons.TooManyMembers(RingTopology.MembersMax, result.Count));
        return new StagedOutcome([.. result.Values], [.. gone], problems);
    }

    /// <summary>Whether the node is among the members.</summary>
    public static bool Has(IReadOnlyList<RingMember> members, NodeId node) => Find(members, node) is not null;

    /// <summary>The member of that name; null when there is none.</summary>
    public static RingMember? Find(IReadOnlyList<RingMember> members, NodeId node) => members.FirstOrDefault(member => member.Node == node);

    private static void Apply(SortedDictionary<NodeId, RingMember> members, StagedChange change)
    {
        switch (change.Kind)
        {
            case ChangeKind.Join:
                members[change.Member!.Node] = change.Member;
                break;
            case ChangeKind.Leave:
                members.Remove(change.Node);
                break;
            case ChangeKind.Replace:
                string place = members[change.Node].PlaceName;
                members.Remove(change.Node);
                members[change.Member!.Node] = change.Member with { Place = place == change.Member.Node.Name ? "" : place };
                break;
            case ChangeKind.Weight:
                members[change.Node] = members[change.Node] with { Weight = change.Member!.Weight };
                break;
            case ChangeKind.Zone:
                string? datacenter = change.Member!.Datacenter ?? members[change.Node].Datacenter;
                members[change.Node] = members[change.Node] with { Zone = change.Member.Zone, Datacenter = datacenter };
                break;
            case ChangeKind.Move:
                members[change.Node] = members[change.Node] with
                {
                    Endpoint = change.Member!.Endpoint,
                    Http = change.Member.Http.Length > 0 ? change.Member.Http : members[change.Node].Http,
                    IsMoved = true,
                };
                break;
            default:
                throw new InvariantException($"every kind of change has its rule; {change.Kind} has none");
        }
    }

    // Another member may hold the place that a new member would get by its name. Two members in one place would get the same partitions.
    private static void GivePlaces(SortedDictionary<NodeId, RingMember> result, IReadOnlyList<RingMember> before)
    {
        foreach (RingMember member in (RingMember[])[.. result.Values])
        {
            if (member.Place.Length > 0 || Has(before, member.Node))
                continue;
            string place = member.PlaceName;
            for (int number = 2; result.Values.Any(other => other.Node != member.Node && other.PlaceName == place); number++)
                place = $"{member.Node.Name}/{number}";
            result[member.Node] = member with { Place = place == member.Node.Name ? "" : place };
        }
    }

    private static Reason? ProblemOf(IReadOnlyList<RingMember> members, SortedSet<NodeId> named, StagedChange change)
    {
        if (named.Contains(change.Node) || (change.Member is { } made && made.Node != change.Node && named.Contains(made.Node)))
            return StagingReasons.ChangedTwice(change.Node.Name);
        if (change.Member is null != (change.Kind == ChangeKind.Leave))
            return StagingReasons.WrongMember(change.Node.Name);
        RingMember? member = Find(members, change.Node);
        if (change.Kind == ChangeKind.Join)
            return ProblemOfJoin(members, change, member);
        if (member is null)
            return StagingReasons.NotMember(change.Node.Name);
        if (change.IsDead && change.Kind is not (ChangeKind.Leave or ChangeKind.Replace))
            return StagingReasons.DeadByOtherChange(change.Node.Name);
        return change.Kind switch
        {
            ChangeKind.Leave => null,
            ChangeKind.Replace when Has(members, change.Member!.Node) =>
                StagingReasons.ReplacementIsMember(change.Member.Node.Name, change.Node.Name),
            ChangeKind.Weight when change.Member!.Weight == member.Weight => StagingReasons.SameWeight(change.Node.Name, member.Weight),
            ChangeKind.Move => ProblemOfMove(members, change.Member!, member),
            ChangeKind.Zone when change.Member!.Zone == member.Zone && (change.Member.Datacenter ?? member.Datacenter) == member.Datacenter
                => StagingReasons.SameZone(change.Node.Name, member.Zone),
            _ => ProblemOfMember(change.Member!),
        };
    }

    private static Reason? ProblemOfJoin(IReadOnlyList<RingMember> members, StagedChange change, RingMember? member)
    {
        if (member is not null)
            return StagingReasons.AlreadyMember(change.Node.Name);
        if (change.Member!.Node != change.Node)
            return StagingReasons.TwoNames(change.Node.Name, change.Member.Node.Name);
        if (change.IsDead)
            return StagingReasons.DeadJoiner(change.Node.Name);
        return members.Count >= RingTopology.MembersMax
            ? StagingReasons.TooManyMembers(RingTopology.MembersMax, members.Count + 1)
            : ProblemOfMember(change.Member);
    }

    private static Reason? ProblemOfMove(IReadOnlyList<RingMember> members, RingMember moved, RingMember before)
    {
        if (moved.Endpoint.Length == 0)
            return StagingReasons.NoAddress(before.Node.Name);
        if (moved.Endpoint == before.Endpoint && (moved.Http.Length == 0 || moved.Http == before.Http))
            return StagingReasons.SameAddress(before.Node.Name, before.Endpoint);
        if (members.FirstOrDefault(one => one.Node != before.Node && one.Endpoint == moved.Endpoint) is { } other)
            return StagingReasons.AddressTaken(other.Node.Name, moved.Endpoint, before.Node.Name);
        return ProblemOfMember(moved);
    }

    private static Reason? ProblemOfMember(RingMember member)
    {
        if (string.IsNullOrEmpty(member.Node.Name))
            return RingReasons.NoName();
        if (!(member.Weight is >= RingMember.WeightMin and <= RingMember.WeightMax))
            return RingReasons.Weight(member.Node.Name, RingMember.WeightMin, RingMember.WeightMax, member.Weight);

        foreach (string? text in (string?[])[member.Node.Name, member.Zone, member.Endpoint, member.Http])
        {
            if (text is null || !ConfigurationCodec.IsText(text))
                return RingReasons.TextLength(ConfigurationCodec.TextBytesMax, member.Node.Name);
        }

        return null;
    }
}
