using Akka.Actor;
using Akka.Actor.Setup;
using AkkaKv.Node.Remoting;

namespace AkkaKv.Node.Hosting;

/// <summary>Marks an actor system that opens a management port at this host.</summary>
internal sealed class ManagementSetup(string host) : Setup
{
    /// <summary>The port is open without TLS. A node that starts later cannot secure it with its certificates.</summary>
    public bool IsOpenWithoutTls { get; set; }

    public static ManagementSetup? Of(ActorSystem system) =>
        system.Settings.Setup.Get<ManagementSetup>() is { HasValue: true } setup ? setup.Value : null;

    /// <summary>Null when the port has TLS or uses loopback; otherwise the risk as a sentence.</summary>
    public string? ExposureOf(bool hasCertificates) => (hasCertificates && !IsOpenWithoutTls) || PlainRemoting.IsLoopback(host)
        ? null
        : $"The management port listens at {host} without TLS, so any program in its network can disturb the forming of the cluster.";
}
