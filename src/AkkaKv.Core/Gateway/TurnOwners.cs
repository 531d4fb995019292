using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>Names the owners that grant a key's turns, by the latest news of an event loop. A request's plan may be older.</summary>
internal sealed class TurnOwners
{
    public RingSnapshot? Ring { get; set; }

    public ReachabilitySnapshot? Reachability { get; set; }

    public static TurnOwners Of(IActorContext context) => context.Shared.Find<TurnOwners>() ?? context.Shared.Add(new TurnOwners());

    /// <summary>The reachable ones, in the order in which they are asked.</summary>
    public IEnumerable<NodeId> InOrder(RequestPlan plan)
    {
        RequestPlan latest = Ring is { } ring && ring.Epoch > plan.Epoch ? plan.Under(ring) : plan;
        return latest.Owners.Where(owner => Reachability?.IsReachable(owner) ?? latest.IsReachable(owner));
    }
}
