using Akka.Actor;
using Akka.Cluster.Tools.Client;
using AkkaKv.Api;
using AkkaKv.Node.Dispatch;
using AkkaKv.Node.Events;
using AkkaKv.Node.Gateway;
using AkkaKv.Node.Members;
using AkkaKv.Node.Overview;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Sharding;

namespace AkkaKv.Node.Hosting;

/// <summary>
/// A node's Akka actors in an actor system: the gateway, and in an Akka cluster the shard region, the receptionist's service and
/// the member events. The node itself runs without them.
/// </summary>
internal static class NodeActors
{
    private static readonly TimeSpan RegionStopTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Starts the actors of a running node.</summary>
    /// <param name="gateway">The gateway, if it has been started; null starts it.</param>
    /// <param name="api">The node's API, which also responds before the node is ready and after it has stopped.</param>
    /// <returns>The shard region; null outside of an Akka cluster, and if the settings disable it.</returns>
    public static async Task<IActorRef?> StartAsync(
        ActorSystem system, KvNode node, IAkkaKvNode api, NodeSettings settings, MemberRules rules, Action<NodeEvent> log,
        IActorRef? gateway = null)
    {
        LoopDispatchers.Register(system, node.Loops);
        gateway ??= StartGateway(system, api, settings);
        if (system.Settings.ProviderClass?.Contains("Cluster", StringComparison.Ordinal) != true)
            return null;
        AkkaSettings akka = settings.Akka;
        var members = new AkkaMembers(Akka.Cluster.Cluster.Get(system));
        IActorRef? region = akka.Sharding
            ? await ReplicaSharding.StartAsync(
                system,
                members,
                node.Self,
                (node.Partitions, node.Loops.Count),
                () => node.Ring,
                new KvRequestHandler(api, settings.Cluster.Name, settings.Self ?? new ClusterMember(settings.Node.Name!)))
            : null;
        if (DrainSetup.IsIn(system))
            PrepareHandOver(system);
        else if (region is not null)
            StopBeforeLeaving(system, region);
        node.Member.Akka = new AkkaView(system, TimeProvider.System);
        log += node.KeepEvent;
        if (akka.ClusterClients)
            ClusterClientReceptionist.Get(system).RegisterService(gateway);
        var admin = new AuditedAdmin(api, "member event");
        if (rules.Mode != MemberEventMode.Ignore)
            system.ActorOf(Props.Create(() => new MemberEventActor(admin, api, members, rules, log)), MemberEventActor.ActorName);
        return region;
    }

    /// <summary>Starts the gateway alone: before its node runs it answers "not ready".</summary>
    public static IActorRef StartGateway(ActorSystem system, IAkkaKvNode api, NodeSettings settings)
    {
        (string cluster, ClusterMember self) = (settings.Cluster.Name, settings.Self ?? new ClusterMember(settings.Node.Name!));
        return system.ActorOf(Props.Create(() => new AkkaKvGateway(api, cluster, self)), AkkaKvGateway.ActorName);
    }

    // Akka hands the shards over, so the region delivers the requests that it has buffered. Meanwhile the node must not start shards
    // again, nor stage leaves: a member that has left sees all others as removed.
    private static void PrepareHandOver(ActorSystem system) =>
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "akkakv-hand-over", () =>
        {
            system.ActorSelection($"/user/{ShardStarter.ActorName}").Tell(PoisonPill.Instance);
            system.ActorSelection($"/user/{MemberEventActor.ActorName}").Tell(PoisonPill.Instance);
            return Task.FromResult(Akka.Done.Instance);
        });

    // Entities have no state, so there is no hand-over: the region ends immediately, and the coordinator places its shards on other nodes.
    // A graceful hand-over would take seconds in every restart.
    private static void StopBeforeLeaving(ActorSystem system, IActorRef region) =>
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseBeforeClusterShutdown, "akkakv-region", async () =>
        {
            await region.GracefulStop(RegionStopTimeout).ConfigureAwait(ConfigureAwaitOptions.None);
            return Akka.Done.Instance;
        });
}
