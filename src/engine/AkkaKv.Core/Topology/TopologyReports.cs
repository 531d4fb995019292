using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Tells an operator the state of a change, and what it waits for. It changes nothing.</summary>
internal sealed class TopologyReports(
    ConfigurationStore store, MemberStatuses statuses, TopologyNeighbours neighbours, EpochEntry entry, ConfigurationNews news,
    Proposing proposing)
{
    private ClusterConfiguration Current => store.Current;

    private IReadOnlyList<RingMember> Everyone => neighbours.Everyone;

    public TopologyPlanResponse Plan(IActorContext context) => Current.ClusterId == 0
        ? new TopologyPlanResponse(null, ChangeBlockers.WhyNotFounded(Current, statuses, context.Now))
        : ChangePlanning.Of(Current, node => node == context.Self.Node || statuses.IsReachable(node) || neighbours.HasHeard(node));

    public Reason? RefusalOf(IActorContext context)
    {
        if (Current.ClusterId == 0)
            return Reason.Join(ChangeReasons.NotFounded(), ChangeBlockers.WhyNotFounded(Current, statuses, context.Now));
        return StagedChanges.Has(Current.Members, context.Self.Node) ? null : ChangeReasons.SentToStranger(context.Self.Node.Name);
    }

    public TopologyViewResponse View(IActorContext context) => new(Current, statuses.All, Waiting(context))
    {
        FormatsWaiting = FormatRules.WhyNotNewest(Current, statuses),
        MissingVotes = MissingVotes(context),
        Reachable = [.. Everyone.Select(member => member.Node).Where(statuses.IsReachable)],
    };

    // A node that has left reaches no member, which says nothing about their majority.
    public Reason MissingVotes(IActorContext context) => Current.ClusterId != 0 && StagedChanges.Has(Everyone, context.Self.Node)
        ? ChangeBlockers.MissingVotes(Current, statuses, context.Now)
        : Reason.None;

    public Reason Waiting(IActorContext context) => Reason.Join(
        neighbours.Left(context.Self.Node, Current),
        store.LastFailure,
        news.RefusalIn(Current.Epoch),
        proposing.LastFailure,
        ChangeBlockers.UnknownDirectory(context.Self.Node, entry.IsHeldBack),
        StagedChanges.Has(Everyone, context.Self.Node) ? ChangeBlockers.Of(Current, Everyone, statuses, context.Now) : Reason.None);
}
