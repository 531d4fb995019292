using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Topology;

/// <summary>Reports to the members which worker number this node needs, and answers the node's own requests for it.</summary>
/// <remarks>
/// A directory may have been copied while its node runs. The copy has the same lease on its disk, but 1. each process draws a
/// number at its start; 2. the driver of the cluster learns the number of the process that answers at the member's address, and
/// proposes to confirm it; 3. only the confirmed process issues ids. A process that was confirmed and finds another one in its
/// place stops, and does not ask again: otherwise two processes that are reached in turn would replace each other permanently.
/// </remarks>
internal sealed class WorkerLeaseResponder(WorkerSettings? settings, ulong storeId)
{
    private ulong _process;
    private int? _givesUp;
    private bool _wasConfirmed;
    private bool _isReplaced;

    public void Start(IActorContext context) => _process = Math.Max(1, context.Random.NextUInt64());

    /// <summary>Notes whether the members have confirmed this process, or another one after it.</summary>
    public void Follow(NodeId self, ClusterConfiguration current)
    {
        if (current.Workers?.Of(self, storeId) is not { Process: not 0 } lease)
            return;
        _isReplaced |= _wasConfirmed && lease.Process != _process;
        _wasConfirmed |= lease.Process == _process;
    }

    /// <summary>The need for a worker number in this node's status.</summary>
    public WorkerNeed Need(IActorContext context) => settings is null || _isReplaced
        ? new WorkerNeed(0, "", null, 0) { Process = _process }
        : new WorkerNeed(
            settings.Count,
            settings.Layout,
            settings.ByHand,
            Math.Clamp(context.WallNow.ToUnixTimeMilliseconds(), 0, WorkerLeases.MillisMax))
        {
            Process = _process,
            GivesUp = _givesUp,
        };

    /// <param name="current">The current configuration.</param>
    public void Answer(IActorContext context, WorkerLeaseRequest request, ClusterConfiguration current, MemberStatuses statuses)
    {
        NodeId self = context.Self.Node;
        _givesUp = request.GivesUp;
        WorkerLease? lease = LeaseOf(self, current);
        long now = context.WallNow.ToUnixTimeMilliseconds();
        Reason reason = lease is not null && now <= lease.UntilMillis ? Reason.None : WhyNoLease(self, current, statuses, context.Now);
        context.Send(request.ReplyTo, new WorkerLeaseResponse(request.Ticket, lease, reason));
    }

    private Reason WhyNoLease(NodeId self, ClusterConfiguration current, MemberStatuses statuses, TimeSpan now)
    {
        if (_isReplaced)
            return WorkerReasons.Replaced(self.Name);
        if (LeaseDiagnostics.WhyNoLease(self, storeId, settings, current, statuses, now) is { } reason)
            return reason;
        bool isOther = current.Workers?.Of(self, storeId) is { Process: not 0 } lease && lease.Process != _process;
        return isOther ? WorkerReasons.Unconfirmed(self.Name) : WorkerReasons.Undecided();
    }

    // Before the cluster is founded nothing can be leased, and the operator is responsible for a manually assigned number.
    // Afterwards the number must be reserved first: the members may know older settings of this node and lease the number.
    private WorkerLease? LeaseOf(NodeId self, ClusterConfiguration current)
    {
        if (settings is null)
            return null;
        if (current.Workers is not { } workers)
        {
            return current.ClusterId == 0 && settings.ByHand is { } assigned && StagedChanges.Has(current.Everyone, self)
                ? new WorkerLease(assigned, self, storeId, 0, long.MaxValue)
                : null;
        }

        if (workers.Count != settings.Count || workers.Layout != settings.Layout)
            return null;
        WorkerLease? lease = settings.ByHand is { } worker
            ? workers.Of(worker) is { IsByHand: true } own && own.IsOf(self, storeId) ? own : null
            : workers.Of(self, storeId);
        return lease is { Process: var process } && (process == 0 || process == _process) ? lease : null;
    }
}
