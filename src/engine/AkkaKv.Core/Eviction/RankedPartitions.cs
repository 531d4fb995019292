using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Eviction;

/// <summary>The partitions of an event loop that its node owns, by its rank: the number of reachable owners before it.</summary>
/// <remarks>Those of one rank share a size and an order of use, because a single partition has too few keys.</remarks>
internal sealed class RankedPartitions
{
    /// <summary>The last one includes all higher ranks.</summary>
    public const int Ranks = 3;

    private readonly List<int>[] _byRank = [[], [], []];

    public List<int> All { get; } = [];

    /// <summary>The part of the node's partitions that these are.</summary>
    public double ShareOfNode { get; private set; }

    public List<int> this[int rank] => _byRank[rank];

    /// <param name="evictor">Its number is the event loop.</param>
    /// <param name="ownersOf">The owners of a partition, in the order in which they evict.</param>
    public static RankedPartitions Of(
        Address evictor, int loops, RingSnapshot ring, ReachabilitySnapshot reachability, Func<int, NodeId[]> ownersOf)
    {
        (var ranked, int owned) = (new RankedPartitions(), 0);
        for (int partition = 0; partition < ring.Partitions; partition++)
        {
            NodeId[] owners = ownersOf(partition);
            if (Array.IndexOf(owners, evictor.Node) is not (>= 0 and var place))
                continue;
            owned++;
            if (partition % loops != (int)evictor.Number)
                continue;
            ranked[Math.Min(owners.Take(place).Count(reachability.IsReachable), Ranks - 1)].Add(partition);
            ranked.All.Add(partition);
        }

        ranked.ShareOfNode = (double)ranked.All.Count / Math.Max(1, owned);
        return ranked;
    }
}
