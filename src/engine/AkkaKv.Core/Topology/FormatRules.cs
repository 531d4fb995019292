using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Decides when the format level rises; pure. See ADR 83.</summary>
/// <remarks>
/// A level is first required, and becomes active once every member has stored that. With a single decision:
/// 1. A learns of it, and replicates an object in the new format to B.
/// 2. B stops before it learns of the decision.
/// 3. The older program opens the directory of B, and takes the object for damage.
/// </remarks>
internal static class FormatRules
{
    /// <summary>The step to propose now; null when there is none.</summary>
    public static ClusterConfiguration? NextOf(ClusterConfiguration configuration, MemberStatuses statuses)
    {
        if (!IsQuiet(configuration))
            return null;
        if (configuration.Formats.IsRising)
            return configuration.Members.All(member => HasStored(configuration, member, statuses)) ? Activate(configuration) : null;
        FormatLevel allowed = AllowedByAll(configuration, statuses);
        return allowed > configuration.Formats.Required ? Requiring(configuration.Following(), allowed) : null;
    }

    /// <summary>The highest level that the running process of every member allows.</summary>
    public static FormatLevel AllowedByAll(ClusterConfiguration configuration, MemberStatuses statuses) =>
        configuration.Members.Min(member => statuses.FormatsOf(member.Node) ?? FormatLevel.None);

    /// <summary>The same epoch, requiring at least this level.</summary>
    public static ClusterConfiguration Requiring(ClusterConfiguration configuration, FormatLevel level) =>
        level > configuration.Formats.Required
            ? configuration with { Formats = configuration.Formats with { Required = level } }
            : configuration;

    /// <summary>The founding decision for founders that all allow this level.</summary>
    /// <remarks>The level is active at once, because earlier releases refuse the directory of a founder from its first opening.</remarks>
    public static ClusterConfiguration FoundedAt(ClusterConfiguration founded, FormatLevel level) => founded with
    {
        RingEpoch = founded.Epoch,
        Formats = new ClusterFormats(level, level, founded.Epoch, founded.OwnersEpoch),
        Buckets = BucketCatalog.OfNewCluster,
    };

    /// <summary>Activates the required level with a new ring, so that replicas refuse requests planned at the lower level.</summary>
    public static ClusterConfiguration Activate(ClusterConfiguration before) =>
        WithNewRing(before with { Formats = before.Formats with { Active = before.Formats.Required } });

    /// <summary>The next epoch, with a new ring of the same owners.</summary>
    public static ClusterConfiguration WithNewRing(ClusterConfiguration before) => before.Following() with
    {
        RingEpoch = before.Epoch + 1,
        Formats = before.Formats with { ActiveSince = before.Epoch + 1, OwnersEpoch = before.OwnersEpoch },
    };

    /// <summary>Whether a successor with other formats is one of the two steps.</summary>
    public static bool IsStep(ClusterConfiguration before, ClusterConfiguration after) => IsQuiet(before) && ConfigurationRules.AreEqual(
        after, before.Formats.IsRising ? Activate(before) : Requiring(before.Following(), after.Formats.Required));

    public static bool IsValid(ClusterConfiguration configuration)
    {
        (FormatLevel required, FormatLevel active, long since, long owners) = configuration.Formats;
        if (active < FormatLevel.Baseline || required < active || required > FormatLevels.Newest)
            return false;
        return since == 0
            ? active == FormatLevel.Baseline && owners == 0
            : owners >= 1 && owners < since && since <= configuration.RingEpoch;
    }

    /// <summary>Why the newest level is not active; none when it is, or when its next step is due.</summary>
    public static Reason WhyNotNewest(ClusterConfiguration configuration, MemberStatuses statuses)
    {
        if (configuration.Formats.Active == FormatLevels.Newest)
            return Reason.None;
        IEnumerable<Reason> members = configuration.Formats.IsRising
            ? configuration.Members.Where(member => !HasStored(configuration, member, statuses))
                .Select(member => FormatReasons.NotStored(member.Node.Name))
            : configuration.Members.Select(member => WhyNotAllowed(member.Node, statuses));
        return Reason.Join(IsQuiet(configuration) ? Reason.None : FormatReasons.MembersChange(), ChangeBlockers.Limited(members));
    }

    private static Reason WhyNotAllowed(NodeId node, MemberStatuses statuses) => statuses.FormatsOf(node) switch
    {
        null => FormatReasons.NotReported(node.Name),
        < FormatLevels.Newest and { } level => FormatReasons.OlderOrHeldBack(node.Name, (long)level),
        _ => Reason.None,
    };

    // A node with a staged join is not polled, so its release is unknown.
    public static bool IsQuiet(ClusterConfiguration configuration) => configuration is { Phase: TopologyPhase.Settled, Staged.Count: 0 };

    private static bool HasStored(ClusterConfiguration configuration, RingMember member, MemberStatuses statuses) =>
        member.StoreId != 0 && statuses.StoreIdOf(member.Node, configuration.Epoch) == member.StoreId;
}
