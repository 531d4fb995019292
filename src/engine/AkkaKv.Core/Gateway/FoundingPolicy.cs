using AkkaKv.Api;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>Decides what a cluster serves until all its founders have met. No owner votes before that. See ADR 135.</summary>
internal static class FoundingPolicy
{
    /// <summary>False for what a plain read and a plain write can do: a write without a condition, and a read that may be old.</summary>
    public static bool NeedsVotes(OrderedOperation operation, OrderNeed need) => operation switch
    {
        WriteOperation write => write.Requires != WriteRequirement.None,
        CommandOperation { IsRead: true } => need == OrderNeed.Required,
        _ => true,
    };

    /// <summary>The refusal of a request that needs votes; null in a founded cluster.</summary>
    public static KvError? RefusalOf(RingSnapshot ring, ReachabilitySnapshot reachability) => ring.IsFounded
        ? null
        : OrderErrors.NotFounded(
            [.. ring.MembersInOrder.Where(founder => !reachability.IsReachable(founder.Node)).Select(static one => one.Node.Name)]);
}
