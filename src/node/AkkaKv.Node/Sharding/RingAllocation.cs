using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster.Sharding;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Node.Sharding;

/// <summary>
/// Places each shard on the first owner that the ring names for it and that is a reachable member of the Akka cluster, and moves
/// a shard that lies elsewhere: the ring has changed, or that owner has come back.
/// </summary>
/// <param name="placement">The node on which a shard belongs.</param>
/// <param name="nodesOf">The nodes of regions, except those whose member is unreachable or leaving.</param>
/// <param name="areAllReachable">Whether all members of the Akka cluster are reachable. Any of them may have a proxy.</param>
internal sealed class RingAllocation(
    ShardPlacement placement, Func<IEnumerable<IActorRef>, IReadOnlyDictionary<IActorRef, NodeId>> nodesOf, Func<bool> areAllReachable)
    : IShardAllocationStrategy
{
    /// <summary>Shards moved in one round. Messages for a shard wait while it moves, which takes some round trips.</summary>
    public const int MovesMax = 64;

    /// <inheritdoc/>
    public Task<IActorRef> AllocateShard(
        IActorRef requester, string shardId, IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations)
    {
        Dictionary<NodeId, IActorRef> regions = RegionsOf(nodesOf(currentShardAllocations.Keys));
        return Task.FromResult(placement.NodeOf(shardId, regions.ContainsKey) is { } node ? regions[node] : requester);
    }

    /// <inheritdoc/>
    public Task<IImmutableSet<string>> Rebalance(
        IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations, IImmutableSet<string> rebalanceInProgress)
    {
        IReadOnlyDictionary<IActorRef, NodeId> nodes = nodesOf(currentShardAllocations.Keys);

        // Every region and proxy must confirm a hand-off, and the shard's requests wait until then.
        if (nodes.Count < currentShardAllocations.Count || !areAllReachable())
            return Task.FromResult<IImmutableSet<string>>(ImmutableHashSet<string>.Empty);
        Dictionary<NodeId, IActorRef> regions = RegionsOf(nodes);
        IEnumerable<string> moves = currentShardAllocations
            .SelectMany(held => held.Value.Where(shard => BelongsElsewhere(shard, nodes[held.Key])))
            .Where(shard => !rebalanceInProgress.Contains(shard))
            .Take(MovesMax - rebalanceInProgress.Count);
        return Task.FromResult<IImmutableSet<string>>(moves.ToImmutableSortedSet(StringComparer.Ordinal));

        bool BelongsElsewhere(string shard, NodeId node) => placement.NodeOf(shard, regions.ContainsKey) is { } named && named != node;
    }

    // After a restart of a member, the region of its former incarnation may still be listed.
    private static Dictionary<NodeId, IActorRef> RegionsOf(IReadOnlyDictionary<IActorRef, NodeId> nodes)
    {
        var byNode = new Dictionary<NodeId, IActorRef>();
        foreach ((IActorRef region, NodeId node) in nodes)
            byNode[node] = region;
        return byNode;
    }
}
