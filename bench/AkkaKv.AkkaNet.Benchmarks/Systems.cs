using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using AkkaKv.Node.Hosting;

namespace AkkaKv.AkkaNet.Benchmarks;

/// <summary>Starts actor systems on loopback and joins them to one Akka cluster.</summary>
internal static class Systems
{
    private static readonly Config Quiet = ConfigurationFactory.ParseString("""
        akka {
          actor.provider = cluster
          loglevel = OFF
          stdout-loglevel = OFF
          log-dead-letters = off
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          cluster.roles = [akkakv]
          remote.dot-netty.tcp { hostname = "127.0.0.1", public-hostname = "127.0.0.1", port = 0 }
        }
        """);

    public static ActorSystem Start(Config own) => ActorSystem.Create("bench", own.WithFallback(Quiet).WithFallback(AkkaKvConfig.Base));

    public static int PortOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress.Port!.Value;

    public static async Task JoinAsync(ActorSystem[] systems)
    {
        Address first = ((ExtendedActorSystem)systems[0]).Provider.DefaultAddress;
        foreach (ActorSystem system in systems)
            await Cluster.Get(system).JoinAsync(first);
    }
}
