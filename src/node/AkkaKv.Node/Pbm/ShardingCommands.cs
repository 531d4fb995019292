using Akka.Actor;
using Akka.Cluster.Sharding;
using AkkaKv.Api.Pbm;
using AkkaKv.Node.Sharding;

namespace AkkaKv.Node.Pbm;

/// <summary>The commands that show shard regions: AkkaKv's, and those of the program.</summary>
internal static class ShardingCommands
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    // Shard 2 comes before shard 10.
    private static readonly Comparer<string> IdOrder = Comparer<string>.Create(
        static (left, right) => left.Length == right.Length ? string.CompareOrdinal(left, right) : left.Length - right.Length);

    public static async Task RegionsAsync(CommandCall call)
    {
        var lines = new List<string>();
        foreach (string type in ShardingOf(call).ShardTypeNames.Order(StringComparer.Ordinal))
        {
            lines.AddRange((await ShardsByMemberAsync(call, type)).Select(region =>
                $"{type} | {region.Key} | {region.Value.Stats.Count} shards | {region.Value.Stats.Values.Sum()} entities"));
        }

        await call.ListAsync(lines, "regions");
    }

    public static async Task ShardsAsync(CommandCall call) => await call.ListAsync(
        (await ShardsByMemberAsync(call, TypeOf(call))).SelectMany(static region => region.Value.Stats
            .OrderBy(static shard => shard.Key, IdOrder)
            .Select(shard => $"{shard.Key} | {region.Key} | {shard.Value} entities")),
        "shards");

    public static async Task EntitiesAsync(CommandCall call)
    {
        var state = await AskAsync<CurrentShardRegionState>(call, RegionOf(call, TypeOf(call)), GetShardRegionState.Instance);
        await WarnOfSilentAsync(call, state.Failed);
        await call.ListAsync(
            state.Shards.OrderBy(static shard => shard.ShardId, IdOrder)
                .SelectMany(static shard => shard.EntityIds.Order(IdOrder).Select(entity => $"{entity} | shard {shard.ShardId}")),
            "entities");
    }

    // A region knows the place of a shard only after it has sent a message there, so the members are asked.
    public static async Task WhereAsync(CommandCall call)
    {
        (string entity, IActorRef region) = (call[PbmOption.Entity]!, RegionOf(call, TypeOf(call)));
        string shard = (await AskAsync<EntityLocation>(call, region, new GetEntityLocation(entity, QueryTimeout))).ShardId;
        Address member = (await ShardsByMemberAsync(call, TypeOf(call))).FirstOrDefault(each => each.Value.Stats.ContainsKey(shard)).Key
            ?? throw new CommandException(PbmEnd.NotFound, $"No member reports a shard for {entity}. The first message starts it.");
        ActorPath path = new RootActorPath(member) / region.Path.Elements / Uri.EscapeDataString(shard) / Uri.EscapeDataString(entity);
        var found = await AskAsync<ActorIdentity>(call, call.Target.RunningSystem.ActorSelection(path), new Identify(entity));
        await call.WriteAsync($"{entity} | shard {shard} | {member} | {(found.Subject is null ? "not running" : "running")}");
    }

    private static async Task<IEnumerable<KeyValuePair<Address, ShardRegionStats>>> ShardsByMemberAsync(CommandCall call, string type)
    {
        // Akka returns no region at all when one of them is silent.
        var stats = await AskAsync<ClusterShardingStats>(call, RegionOf(call, type), new GetClusterShardingStats(QueryTimeout));
        if (stats.Regions.Count == 0)
            throw NoResponse();
        await WarnOfSilentAsync(call, stats.Regions.Values.SelectMany(static region => region.Failed));
        return stats.Regions.OrderBy(static region => region.Key);
    }

    private static Task WarnOfSilentAsync(CommandCall call, IEnumerable<string> shards) =>
        call.WriteAsync(shards.Order(IdOrder).Select(static shard => $"Shard {shard} did not respond in time, and is left out."));

    private static ClusterSharding ShardingOf(CommandCall call) => ClusterSharding.Get(call.Target.RunningCluster.System);

    private static string TypeOf(CommandCall call) => call[PbmOption.Region] ?? PartitionShards.TypeName;

    private static IActorRef RegionOf(CommandCall call, string type) => ShardingOf(call).ShardTypeNames.Contains(type)
        ? ShardingOf(call).ShardRegion(type)
        : throw new CommandException(PbmEnd.NotFound, $"This member has no region {type}. Check 'akkakv pbm cluster-sharding regions'.");

    private static async Task<T> AskAsync<T>(CommandCall call, ICanTell receiver, object query)
    {
        try
        {
            return await receiver.Ask<T>(query, 2 * QueryTimeout, call.Cancellation);
        }
        catch (AskTimeoutException)
        {
            throw NoResponse();
        }
    }

    private static CommandException NoResponse() => new(
        PbmEnd.Unavailable, "A shard region or its coordinator did not respond. Check 'akkakv pbm cluster show', and retry.");
}
