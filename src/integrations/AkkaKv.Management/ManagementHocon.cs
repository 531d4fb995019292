using System.Text.Json;
using Akka.Configuration;
using Akka.Discovery;
using Akka.Discovery.KubernetesApi;
using Akka.Management.Dsl;

namespace AkkaKv.Management;

/// <summary>The HOCON of Akka.Management and Akka.Discovery.</summary>
internal static class ManagementHocon
{
    private const string MajorityMin = "akka.cluster.sharding.distributed-data.majority-min-cap";
    private const int MajorityMinOfAkka = 5;

    // A dot in the name would be read as a path of HOCON.
    private const string ListedService = "akkakv";

    /// <summary>A fallback of the program's own HOCON.</summary>
    /// <remarks>
    /// Frequent probes find a new Akka cluster sooner. Bootstrap chooses its seeds once: if they are gone, the program must exit, so that
    /// its next start discovers others. The other values are the server's, and <c>StandaloneHocon</c> has their reasons.
    /// </remarks>
    public static Config Defaults => ConfigurationFactory.ParseString("""
        akka.management.cluster.bootstrap.contact-point.probe-interval = 1s
        akka.remote {
          use-passive-connections = off
          retry-gate-closed-for = 1s
        }
        akka.cluster {
          gossip-interval = 250ms
          leader-actions-interval = 250ms
          retry-unsuccessful-join-after = 2s
          shutdown-after-unsuccessful-join-seed-nodes = 120s
        }
        """)
        .WithFallback(AkkaManagementProvider.DefaultConfiguration())
        .WithFallback(KubernetesDiscovery.DefaultConfiguration())
        .WithFallback(DiscoveryProvider.DefaultConfiguration());

    /// <summary>Takes precedence over the program's HOCON, which may contain the defaults of Akka's sharding already.</summary>
    public static Config Of(ManagementOptions options, Config program) => ConfigurationFactory.ParseString($$"""
        {{(program.GetInt(MajorityMin, MajorityMinOfAkka) == MajorityMinOfAkka ? $"{MajorityMin} = 2" : "")}}
        akka.management {
          http {
            hostname = {{Quoted(options.Host)}}
            port = {{options.Port}}
          }
          cluster.bootstrap.contact-point.fallback-port = {{options.Port}}
          cluster.bootstrap.contact-point-discovery {
            discovery-method = {{NameOf(options.Discovery)}}
            effective-name = {{Quoted(options.Discovery == DiscoveryMethod.Config ? ListedService : options.Service)}}
            port-name = management
            required-contact-point-nr = {{options.Founders}}
            stable-margin = {{options.StableMillis}}ms
          }
        }
        akka.discovery {
          {{SectionOf(options)}}
        }
        """);

    private static string NameOf(DiscoveryMethod method) => method switch
    {
        DiscoveryMethod.Dns => "akkakv-dns",
        DiscoveryMethod.Kubernetes => "kubernetes-api",
        _ => "config",
    };

    private static string SectionOf(ManagementOptions options) => options.Discovery switch
    {
        DiscoveryMethod.Dns => $"akkakv-dns.class = {Quoted(typeof(DnsDiscovery).AssemblyQualifiedName!)}",
        DiscoveryMethod.Kubernetes => $$"""
            kubernetes-api {
              pod-label-selector = {{Quoted(options.PodSelector)}}
              api-ca-path = {{Quoted(Path.Combine(options.ServiceAccount, "ca.crt"))}}
              api-token-path = {{Quoted(Path.Combine(options.ServiceAccount, "token"))}}
              pod-namespace-path = {{Quoted(Path.Combine(options.ServiceAccount, "namespace"))}}
              {{(options.Namespace is { } name ? $"pod-namespace = {Quoted(name)}" : "")}}
            }
            """,
        _ => $"config.services.{ListedService}.endpoints = [{string.Join(", ", options.Endpoints.Select(Quoted))}]",
    };

    private static string Quoted(string text) => $"\"{JsonEncodedText.Encode(text)}\"";
}
