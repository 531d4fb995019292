using Akka.Configuration;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;

namespace AkkaKv.MultiNode.Tests.Harness;

/// <summary>The servers of a spec, and the settings that they share with its controller.</summary>
internal sealed record MultiNodeConfig
{
    public const string SystemName = "akkakv";

    /// <summary>HOCON with which the split brain resolver downs a silent member within seconds.</summary>
    public const string QuickDowning = """
        akka.cluster {
          # The machine may be busy: a late member is not yet dead.
          failure-detector.acceptable-heartbeat-pause = 6s
          split-brain-resolver {
            stable-after = 4s
            # Members notice a dead one within as many seconds of each other as this bound would allow.
            down-all-when-unstable = off
          }
        }
        """;

    /// <summary>HOCON with which only the spec downs members.</summary>
    public const string NoDowning = """akka.cluster.downing-provider-class = "Akka.Cluster.NoDowning, Akka.Cluster" """;

    /// <summary>HOCON for the servers and the controller. By default the steps of an actor system's start have 5 to 20 s.</summary>
    public static readonly string PatientStart = $$"""
        akka {
          logger-startup-timeout = {{Wait.Long.TotalSeconds}}s
          actor.creation-timeout = {{Wait.Long.TotalSeconds}}s
          remote.startup-timeout = {{Wait.Long.TotalSeconds}}s
          test.startup-timeout = {{Wait.Long.TotalSeconds}}s
        }
        """;

    /// <summary>The number of servers at the start.</summary>
    public int Roles { get; init; } = 3;

    public int Partitions { get; init; } = 16;

    /// <summary>Flags of every server.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>Overrides the HOCON of the servers. Its section <c>akka.cluster</c> also applies to the controller.</summary>
    public string Hocon { get; init; } = "akka {}";

    public string ControllerHost { get; init; } = "127.0.0.1";

    /// <summary>The HOCON of the spec's own actor system.</summary>
    public Config ControllerHocon => ConfigurationFactory.ParseString($$"""
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          # The test kit's listener would print each dead letter, whatever the level is.
          loggers = []
          log-dead-letters = off
          # The servers end first, so a leave would only wait for its timeout.
          coordinated-shutdown.run-by-actor-system-terminate = off
          actor.provider = cluster
          test.single-expect-default = {{Wait.Long.TotalSeconds}}s
          remote {
            dot-netty.tcp { hostname = "{{ControllerHost}}", port = 0 }
            transport-failure-detector { heartbeat-interval = 1s, acceptable-heartbeat-pause = 6s }
            use-passive-connections = off
            retry-gate-closed-for = 1s
          }
          cluster {
            roles = [controller]
            gossip-interval = 250ms
            leader-actions-interval = 250ms
            sharding.distributed-data.majority-min-cap = 1
          }
        }
        """).WithFallback(Hocon).WithFallback(PatientStart).WithFallback(AkkaKvConfig.Base);

    /// <summary>The processes. Their deadline is long, because a busy machine stalls a new node for seconds.</summary>
    public ClusterShape ShapeWith(string hoconFile) => new()
    {
        Nodes = Roles,
        HasQuickHints = true,
        Settings =
        [
            "--Store:SegmentBytes=33554432", "--Limits:RequestTimeoutMillis=20000", $"--Cluster:Partitions={Partitions}",
            $"--Akka:Hocon={hoconFile}", .. Settings,
        ],
    };
}
