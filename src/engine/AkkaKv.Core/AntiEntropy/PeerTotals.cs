using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>The objects moved between this node and a peer so far, and the time of their last comparison.</summary>
internal sealed class PeerTotals
{
    public TimeSpan? FinishedAt { get; set; }

    public long KeysMoved { get; set; }

    public long BytesMoved { get; set; }

    /// <summary>One comparison for each peer of the pairs, by name.</summary>
    public static IReadOnlyList<PeerComparison> Report(List<PairState> pairs, SortedDictionary<NodeId, PeerTotals> totals, TimeSpan now)
    {
        var byPeer = new SortedDictionary<NodeId, PeerComparison>();
        foreach (PairState state in pairs)
        {
            NodeId peer = state.Pair.Peer;
            if (!byPeer.TryGetValue(peer, out PeerComparison? sum))
            {
                PeerTotals moved = totals.GetValueOrDefault(peer) ?? new PeerTotals();
                sum = new PeerComparison(peer, now - moved.FinishedAt, 0, 0, moved.KeysMoved, moved.BytesMoved, 0, 0);
            }

            byPeer[peer] = sum with
            {
                DifferingKeys = sum.DifferingKeys + state.DifferingKeys,
                DamagedKeys = sum.DamagedKeys + state.DamagedKeys,
                PartitionsShared = sum.PartitionsShared + 1,
                PartitionsNeverCompared = sum.PartitionsNeverCompared + (state.FinishedAt is null ? 1 : 0),
            };
        }

        return [.. byPeer.Values];
    }
}
