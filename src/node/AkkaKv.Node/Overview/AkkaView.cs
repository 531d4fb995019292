using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using AkkaKv.Api;
using AkkaKv.Api.Overview;

namespace AkkaKv.Node.Overview;

/// <summary>Describes the Akka cluster and the local shard regions, including those of the hosting program.</summary>
internal sealed class AkkaView(ActorSystem system, TimeProvider clock)
{
    // A region asks each of its shards, which costs more than the rest of a sample.
    private static readonly TimeSpan RegionsLifetime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromMilliseconds(500);

    private volatile Counted? _counted;

    /// <returns>Null when the member has ended.</returns>
    public async Task<AkkaOverview?> DescribeAsync()
    {
        var cluster = Cluster.Get(system);
        if (cluster.IsTerminated)
            return null;
        if (_counted is null || clock.GetElapsedTime(_counted.At) > RegionsLifetime)
        {
            IEnumerable<string> names = system.HasExtension<ClusterSharding>() ? ClusterSharding.Get(system).ShardTypeNames : [];
            RegionOverview?[] regions = await Task.WhenAll(names.Order(StringComparer.Ordinal).Select(CountAsync));
            _counted = new Counted(clock.GetTimestamp(), [.. regions.OfType<RegionOverview>()]);
        }

        ClusterEvent.CurrentClusterState state = cluster.State;
        IEnumerable<AkkaMemberOverview> members = state.Members.Select(member => new AkkaMemberOverview(
            member.Address.ToString(),
            EnumText.Of(member.Status),
            [.. member.Roles.Order(StringComparer.Ordinal)],
            !state.Unreachable.Contains(member),
            member.AppVersion.Version));
        return new AkkaOverview(cluster.SelfAddress.ToString(), state.Leader?.ToString(), [.. members], _counted.Regions);
    }

    private async Task<RegionOverview?> CountAsync(string name)
    {
        try
        {
            IActorRef region = ClusterSharding.Get(system).ShardRegion(name);
            var shards = await region.Ask<ShardRegionStats>(GetShardRegionStats.Instance, AskTimeout);
            return new RegionOverview(name, shards.Stats.Count + shards.Failed.Count, shards.Stats.Values.Sum());
        }
        catch (AskTimeoutException)
        {
            // The region is stopping or busy.
            return null;
        }
    }

    private sealed record Counted(long At, RegionOverview[] Regions);
}
