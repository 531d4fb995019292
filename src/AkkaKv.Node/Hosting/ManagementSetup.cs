using Akka.Actor;
using Akka.Actor.Setup;
using AkkaKv.Node.Remoting;

namespace AkkaKv.Node.Hosting;

/// <summary>Marks an actor system that will open a management port at this host.</summary>
internal sealed class ManagementSetup(string host) : Setup
{
    /// <summary>For a program without certificates.</summary>
    /// <returns>Null when there is no such port, or it uses loopback; otherwise the risk as a sentence.</returns>
    public static string? ExposureOf(ActorSystem system) =>
        system.Settings.Setup.Get<ManagementSetup>() is { HasValue: true } setup ? setup.Value.Exposure : null;

    private string? Exposure => PlainRemoting.IsLoopback(host)
        ? null
        : $"The management port listens at {host} without TLS, so any program in its network can disturb the forming of the cluster.";
}
