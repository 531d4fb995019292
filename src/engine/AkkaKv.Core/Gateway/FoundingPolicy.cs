using AkkaKv.Api;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>Decides what a cluster serves until all its founders have met. No owner votes before that. See ADR 11.</summary>
internal static class FoundingPolicy
{
    /// <summary>False for what plain requests can do: a write that may leave siblings, and a read that may be old.</summary>
    public static bool NeedsVotes(OrderedOperation operation, OrderNeed need) => operation switch
    {
        WriteOperation => need > OrderNeed.Optional,
        CommandOperation { IsRead: true } => need == OrderNeed.Required,
        _ => true,
    };

    /// <summary>The refusal of a request that needs votes; null in a founded cluster.</summary>
    public static KvError? RefusalOf(RingSnapshot ring, ReachabilitySnapshot reachability) => ring.IsFounded
        ? null
        : OrderErrors.NotFounded(
            [.. ring.MembersInOrder.Where(founder => !reachability.IsReachable(founder.Node)).Select(static one => one.Node.Name)]);
}
