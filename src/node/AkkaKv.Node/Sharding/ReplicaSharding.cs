using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Dispatch;
using AkkaKv.Node.Gateway;
using AkkaKv.Node.Inboxes;
using AkkaKv.Node.Members;

namespace AkkaKv.Node.Sharding;

/// <summary>Starts AkkaKv's shard region on a node, or a proxy to it on a member without a store.</summary>
internal static class ReplicaSharding
{
    /// <summary>The section with the settings of AkkaKv's own region; other regions of the program do not use them.</summary>
    public const string Section = "akkakv.sharding";

    /// <summary>The settings that a package for shard state adds; they win over the rest of <see cref="Section"/>.</summary>
    public const string StateSection = Section + ".state";

    /// <summary>Starts the region. The actor system must be in an Akka cluster.</summary>
    /// <param name="self">This node.</param>
    /// <param name="shape">Partitions of the ring, and event loops of the node.</param>
    /// <param name="ring">The newest ring that the node has adopted; null before the first.</param>
    public static async Task<IActorRef> StartAsync(
        ActorSystem system, AkkaMembers members, NodeId self, (int Partitions, int Loops) shape, Func<RingSnapshot?> ring,
        KvRequestHandler handler)
    {
        var placement = new ShardPlacement(ring);
        var entities = new EntityTable(shape.Partitions);
        var allocation = new RingAllocation(placement, members.NodesOf, members.AreAllReachable);
        IActorRef region = await ClusterSharding.Get(system).StartAsync(
            PartitionShards.TypeName,
            entity => EntityOf(entity, shape, handler, entities),
            SettingsOf(system).WithRole(members.Role),
            new ShardExtractor(shape.Partitions),
            allocation,
            PoisonPill.Instance);
        Func<bool> isBusy = () => handler.IsBusy;
        system.ActorOf(Props.Create(() => new ShardStarter(self, region, placement, entities, members, isBusy)), ShardStarter.ActorName);
        system.ActorOf(Props.Create(() => new DroppedRequests(handler, region)), DroppedRequests.ActorName);
        return region;
    }

    /// <summary>Starts a proxy: requests sent to it reach the entities on the nodes.</summary>
    /// <param name="role">The role of the members that host nodes; null where the program has replaced AkkaKv's.</param>
    public static Task<IActorRef> StartProxyAsync(ActorSystem system, int partitions, string? role = NodeRoles.Any) =>
        ClusterSharding.Get(system).StartProxyAsync(PartitionShards.TypeName, role!, new ShardExtractor(partitions));

    // On the loop of the partition's replica.
    private static Props EntityOf(string entity, (int Partitions, int Loops) shape, KvRequestHandler handler, EntityTable entities)
    {
        int? partition = PartitionShards.PartitionOf(entity, shape.Partitions);
        int loop = LoopRoute.Of(ActorRole.Replica, (ulong)(partition ?? 0), shape.Loops);
        return Props.Create(() => new ReplicaEntity(handler, entities, partition)).WithDispatcher(LoopDispatchers.IdOf(loop));
    }

    private static ClusterShardingSettings SettingsOf(ActorSystem system)
    {
        Config all = system.Settings.Config;
        Config own = (all.GetConfig(StateSection) ?? Config.Empty).WithFallback(all.GetConfig(Section) ?? Config.Empty);
        return ClusterShardingSettings.Create(
            own.WithFallback(all.GetConfig("akka.cluster.sharding")), all.GetConfig("akka.cluster.singleton"));
    }
}
