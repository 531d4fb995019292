using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Transfer;

/// <summary>The dependencies of the clearing of one epoch.</summary>
/// <param name="Ring">The ring of the epoch: a node clears the partitions that it does not own in it.</param>
/// <param name="Gone">Owners that were declared dead; they receive no request.</param>
internal sealed record ClearDependencies(
    long Epoch,
    RingSnapshot Ring,
    IReadOnlyList<NodeId> Gone,
    TransferOptions Options,
    WorkCalls Calls,
    ExchangePace Pace,
    SourceChoice Choice)
{
    /// <summary>The change is over: only a node without a record that it cleared for this ring clears now.</summary>
    public bool IsLate { get; init; }
}
