using Akka.Actor;
using Akka.Actor.Setup;

namespace AkkaKv.Node.Hosting;

/// <summary>Marks an actor system whose node hands its shards over, and serves until the member has left the Akka cluster.</summary>
internal sealed class DrainSetup : Setup
{
    // The package AkkaKv.Persistence sets the flag: its entities persist during their hand-over.
    public static bool IsIn(ActorSystem system) =>
        system.Settings.Setup.Get<DrainSetup>().HasValue || system.Settings.Config.GetBoolean("akka.persistence.uses-akkakv");
}
