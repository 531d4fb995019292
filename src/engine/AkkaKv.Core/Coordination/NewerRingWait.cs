using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// A coordinator's wait for a newer ring, after a replica refused its request as planned by an older one. The gateway is asked
/// once for each plan.
/// </summary>
/// <remarks>A mutable part of its request: never copy it.</remarks>
internal struct NewerRingWait
{
    private long? _epoch;

    /// <summary>True between the request and the newer ring.</summary>
    public readonly bool IsPending => _epoch is not null;

    /// <param name="seenAt">The node that has the newer ring.</param>
    public void Ask(IActorContext context, RequestPlan plan, NodeId seenAt)
    {
        if (_epoch == plan.Revision)
            return;
        _epoch = plan.Revision;
        context.Send(plan.Gateway, new RingNewer(plan.Revision, seenAt, context.Self));
    }

    /// <returns>True when the ring was waited for and is newer than the plan's; then the wait is over.</returns>
    public bool TryEnd(RequestPlan plan, RingSnapshot ring)
    {
        if (_epoch is null || ring.Revision <= plan.Revision)
            return false;
        _epoch = null;
        return true;
    }
}
