using System.Net;
using Akka.Actor;
using Akka.Configuration;

namespace AkkaKv.Node.Remoting;

/// <summary>Finds an Akka.Remote through which other machines could bypass the logins of a node.</summary>
internal static class PlainRemoting
{
    /// <returns>Null when each transport uses loopback or requires certificates; otherwise the risk as a sentence.</returns>
    public static string? ExposureOf(ExtendedActorSystem system) =>
        system.Provider.DefaultAddress.HasGlobalScope ? ExposureOf(system.Settings.Config) : null;

    /// <inheritdoc cref="ExposureOf(ExtendedActorSystem)"/>
    public static string? ExposureOf(Config config) =>
        config.GetStringList("akka.remote.enabled-transports").Select(config.GetConfig).FirstOrDefault(IsExposed) is { } exposed
            ? $"Akka.Remote listens at {TlsTransport.HostOf(exposed)} without mutual TLS, so any program that reaches it can "
                + "read and change all keys."
            : null;

    public static bool IsLoopback(string host) => IPAddress.TryParse(host, out IPAddress? address)
        ? IPAddress.IsLoopback(address)
        : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    private static bool IsExposed(Config transport)
    {
        bool isLoopback = IsLoopback(TlsTransport.HostOf(transport));
        bool hasAkkaTls = transport.GetBoolean("enable-ssl")
            && transport.GetBoolean("ssl.require-mutual-authentication", @default: true)
            && !transport.GetBoolean("ssl.suppress-validation");
        return !isLoopback && !hasAkkaTls && transport.GetString("transport-class") != AkkaKvTlsSetup.TransportClass;
    }
}
