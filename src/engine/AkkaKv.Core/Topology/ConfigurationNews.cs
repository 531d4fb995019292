using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>
/// Judges the configurations that peers send as decided. A faulty peer may send any, so one that is far ahead needs a confirmation: a
/// quorum of the members has decided the latest epochs, so no more members than a quorum can spare may be behind. Once a change may
/// have ended, these are the members before or those after it.
/// </summary>
internal sealed class ConfigurationNews(TopologyOptions options)
{
    private bool _needsConfirmation;
    private Reason _refusal = Reason.None;
    private long _refusedIn;

    /// <summary>Why the last configuration was not adopted; none when it was, or once the epoch has changed.</summary>
    public Reason RefusalIn(long epoch) => epoch == _refusedIn ? _refusal : Reason.None;

    /// <summary>Whether to ask the members for their epochs. True once after each configuration that lacked a confirmation.</summary>
    public bool MustAsk()
    {
        bool mustAsk = _needsConfirmation;
        _needsConfirmation = false;
        return mustAsk;
    }

    /// <param name="own">The status of this node.</param>
    /// <param name="statuses">Those of the other members.</param>
    /// <returns>True when the configuration may be adopted.</returns>
    public bool Takes(
        ClusterConfiguration current, ClusterConfiguration news, TopologyPollResponse own, MemberStatuses statuses, TimeSpan now)
    {
        Reason? problem = ConfigurationRules.WhyNotAdopt(current, news);
        bool isFar = !ReportedEpochs.IsCredible(news.Epoch, current.Epoch, options.UnconfirmedEpochsMax);
        if (problem is null && isFar && !VotersSince(current, own.From).Any(voters => Confirm(voters, current, news, own, statuses, now)))
        {
            _needsConfirmation = true;
            problem = ConfigurationReasons.Unconfirmed(news.Epoch - current.Epoch);
        }

        _refusedIn = current.Epoch;
        _refusal = problem is null ? Reason.None : Reason.Join(DecisionReasons.NewsRefused(news.Epoch), problem);
        return problem is null;
    }

    // A change waits for a member that stays until it has entered WriteBothReadNew, and so does the next change. A node that leaves needs
    // no later epoch, so the new members, who may be few, cannot overrule the old ones there.
    private static IReadOnlyList<RingMember>[] VotersSince(ClusterConfiguration current, NodeId self) =>
        current is { Next: { } next, IsTakenBack: false, Phase: TopologyPhase.WriteBothReadNew or TopologyPhase.WriteNew }
        && StagedChanges.Has(next, self)
            ? [current.Members, next]
            : [current.Members];

    // Members that lie, members that are down and members that lost their data directories are together fewer than a quorum. The latter two
    // prove nothing. One that has not reported yet counts as behind until it has been unreachable for a while. One that is declared dead
    // is not asked, so it counts as down.
    private bool Confirm(
        IReadOnlyList<RingMember> voters,
        ClusterConfiguration current,
        ClusterConfiguration news,
        TopologyPollResponse own,
        MemberStatuses statuses,
        TimeSpan now)
    {
        int near = 0;
        int behind = 0;
        foreach (RingMember member in voters)
        {
            TopologyPollResponse? status = member.Node == own.From ? own : statuses.Of(member.Node);
            bool isDown = (member.Node != own.From && current.Gone.Contains(member.Node))
                || (statuses.UnreachableSince(member.Node) is { } since && now - since >= options.MemoryPatience);
            if (status?.Epoch >= news.Epoch - options.UnconfirmedEpochsMax)
                near++;
            else if (!isDown && !HasForgotten(current, member.Node, member.Node == own.From ? own : statuses.CurrentOf(member.Node)))
                behind++;
        }

        int quorum = (voters.Count / 2) + 1;
        return near > 0 && behind <= voters.Count - quorum;
    }

    private static bool HasForgotten(ClusterConfiguration current, NodeId member, TopologyPollResponse? status) =>
        current.ClusterId == 0 ? status?.Epoch <= 1 : current.KnowsOther(member, status?.StoreId ?? 0);
}
