using System.Net;
using Akka.Configuration;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Members;
using AkkaKv.Node.Overview;
using AkkaKv.Node.Remoting;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Hosting;

/// <summary>The HOCON of a stand-alone node's actor system.</summary>
internal static class StandaloneHocon
{
    // A request or a response has the values of one key and some more bytes.
    private const int FrameBytesBeyondValues = 5 << 20;

    /// <summary>
    /// The time in seconds that the first seed waits for an existing Akka cluster before it founds one. It is longer than Akka.Remote
    /// needs to end a connection that began during a network cut (<c>handshake-timeout</c>, 15 s) and to connect again.
    /// </summary>
    public const int FounderTimeout = 30;

    // The other members repeat their request at this interval; Akka's default.
    private const int RetryInterval = 5;

    private const string DefaultTransport = "akka.remote.enabled-transports = [akka.remote.dot-netty.tcp]";

    /// <summary>The file of <c>Akka:Hocon</c>, with the node's own HOCON and then AkkaKv's as fallbacks.</summary>
    /// <param name="port">The port of Akka.Remote; 0 for any free port.</param>
    /// <param name="isFounder">Whether this node founds the Akka cluster if there is none.</param>
    /// <exception cref="AkkaKvConfigurationException">The file cannot be used.</exception>
    public static Config Of(NodeSettings settings, int port, bool isFounder)
    {
        Config hocon = FileOf(settings).WithFallback(Remote(settings, port)).WithFallback(Own(isFounder)).WithFallback(AkkaKvConfig.Base);

        // A transport in the file would bypass the certificates.
        if (settings.Tls is not null)
            hocon = AkkaKvTlsSetup.Config.WithFallback(hocon);
        return NodeRoles.Hocon(new NodeId(settings.Node.Name!), hocon).WithFallback(hocon);
    }

    /// <summary>The risk of a transport that the file of <c>Akka:Hocon</c> opens beyond loopback; null for none.</summary>
    public static string? ExposureOf(NodeSettings settings) => settings.Akka.Hocon is null
        ? null
        : PlainRemoting.ExposureOf(Of(settings, port: 0, isFounder: false).WithFallback(DefaultTransport));

    private static Config FileOf(NodeSettings settings)
    {
        if (settings.Akka.Hocon is not { } path)
            return Config.Empty;
        try
        {
            Config hocon = ConfigurationFactory.ParseString(SmallFile.Read(path, SmallFile.Text));
            return HoconSettings.Of(hocon) is [var unread, ..]
                ? throw Unusable($"{path} contains {unread.Origin.Place}, which a server does not read there. Set {unread.Name} instead.")
                : hocon;
        }
        catch (Exception unreadable) when (
            unreadable is IOException or UnauthorizedAccessException or FormatException or ConfigurationException)
        {
            throw Unusable($"{path} cannot be used: {unreadable.Message}");
        }
    }

    private static AkkaKvConfigurationException Unusable(string found) => new([$"Akka:Hocon must be a HOCON file; {found}"]);

    private static Config Remote(NodeSettings settings, int port)
    {
        ClusterMember self = settings.Self!;
        int colon = self.Endpoint.LastIndexOf(':');
        IPEndPoint listen = settings.Node.PeerListen!;
        long frame = (2L * settings.Limits.ValueBytesMax) + FrameBytesBeyondValues;
        return ConfigurationFactory.ParseString($$"""
            akka.remote {
              # A member sends only on connections that it has opened. Otherwise a restarted member may never hear one that was
              # connecting to it at the same time; see CrossingConnectionTests.
              use-passive-connections = off
              # An address that refused a connection is tried again after this time: members start and restart within seconds of each
              # other.
              retry-gate-closed-for = 1s
              # Several seconds without a heartbeat are no reason to end an association: the machine may be busy, or the network
              # cut for a moment. With 1 s between heartbeats a cut that ends is noticed at once.
              transport-failure-detector {
                heartbeat-interval = 1s
                acceptable-heartbeat-pause = 6s
              }
              dot-netty.tcp {
                transport-class = "{{typeof(LimitedTransport).FullName}}, AkkaKv.Node"
                connections-max = {{NodeBudget.OfProcess.AkkaConnections}}
                handshakes-max = {{NodeBudget.OfProcess.Handshakes}}
                hostname = "{{listen.Address}}"
                port = {{port}}
                public-hostname = "{{self.Endpoint[..colon].Trim('[', ']')}}"
                # Few and small messages travel here: pools of 16 MiB for each thread would only be resident.
                enable-pooling = false
                maximum-frame-size = {{frame}}b
                send-buffer-size = {{frame}}b
                receive-buffer-size = {{frame}}b
              }
            }
            """);
    }

    private static Config Own(bool isFounder) => ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = WARNING
          stdout-loglevel = OFF
          loggers = ["AkkaKv.Node.Hosting.NodeLogger, AkkaKv.Node"]
          log-dead-letters = off
          log-dead-letters-during-shutdown = off
          actor.provider = cluster
          # Only the cluster's own timers, of seconds, run on Akka's scheduler: a coarse tick saves most of an idle node's wake-ups.
          scheduler.tick-duration = 100ms
          cluster {
            # Akka reads the version of the assembly, which has only the major number.
            app-version = "{{MemberService.Version.Split('-')[0]}}"
            downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
            split-brain-resolver.active-strategy = keep-majority
            # A member leaves and joins in a few rounds of gossip. With the default of 1 s a leave takes longer than a stop may take.
            gossip-interval = 250ms
            leader-actions-interval = 250ms
            # See AkkaJoining: two Akka clusters never merge.
            seed-node-timeout = {{(isFounder ? FounderTimeout : RetryInterval)}}s
            # A member that was killed and starts again is let in once its former incarnation is removed, 1 or 2 s after it has
            # asked. The default repeats the request after 10 s.
            retry-unsuccessful-join-after = 2s
            # How long a new shard coordinator waits after the former one's member was downed; the default is stable-after, 20 s.
            # Two coordinators for a moment are harmless, because the entities hold no state.
            down-removal-margin = 500ms
            # With the default of 5 no shard of a small cluster could be placed while one member is down. With 1 the shard
            # coordinator's successor would not get the state; see write-majority-plus below.
            sharding.distributed-data.majority-min-cap = 2
          }
          # The program stops it when it is time: at a signal, requests under way end first, and a node may leave.
          coordinated-shutdown {
            run-by-clr-shutdown-hook = off
            exit-clr = off
            # Members that stop at the same time wait for each other in vain.
            phases {
              cluster-leave.timeout = 2s
              cluster-exiting.timeout = 2s
              cluster-exiting-done.timeout = 2s
            }
          }
        }
        # Akka sends the whole state for each shard that it places. This lowers the copies from a majority to majority-min-cap: the
        # coordinator's own, and that of the next oldest member, which would succeed it.
        akkakv.sharding.coordinator-state.write-majority-plus = -1000
        """);
}
