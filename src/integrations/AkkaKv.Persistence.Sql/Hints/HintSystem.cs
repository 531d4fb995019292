using Akka.Actor;
using Akka.Configuration;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>
/// The actor system in which a node's hints are written. It is not that of the Akka cluster: hints must be readable before the node
/// joins, and while it has no actor system because the Akka cluster has removed it.
/// </summary>
internal static class HintSystem
{
    /// <summary>Starts one with these plugins of Akka.Persistence.</summary>
    /// <remarks>Every failure of a journal is reported as an outage, so Akka's log would say the same once for each partition.</remarks>
    public static ActorSystem Create(Config plugins)
    {
        Config quiet = ConfigurationFactory.ParseString("""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              log-dead-letters = off
              log-dead-letters-during-shutdown = off
              scheduler.tick-duration = 100ms
              coordinated-shutdown { run-by-clr-shutdown-hook = off, exit-clr = off }
            }
            """);
        return ActorSystem.Create("akkakv-hints", plugins.WithFallback(quiet));
    }
}
