using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Akka;

/// <summary>Servers whose Akka cluster the specs look at.</summary>
internal static class AkkaShape
{
    public const string SystemName = "akkakv";

    public const int Partitions = 64;

    /// <summary>HOCON with which a silent member is downed within seconds; for the servers and for their observer.</summary>
    public static string QuickDowning { get; } = FileOf("quick-downing.conf");

    /// <summary>HOCON with which Akka.NET hides no warning and no dead letter.</summary>
    public static string EveryWarning { get; } = FileOf("every-warning.conf");

    /// <summary>HOCON without a split brain resolver.</summary>
    public static string NoDowning { get; } = FileOf("no-downing.conf");

    /// <summary>Servers with the given settings; their HOCON is the server's own unless a file is given.</summary>
    public static ClusterShape Of(int nodes, string? hocon, params string[] settings) => new()
    {
        Nodes = nodes,
        Settings =
        [
            "--Store:SegmentBytes=33554432", $"--Cluster:Partitions={Partitions}", .. hocon is null ? [] : new[] { "--Akka:Hocon", hocon },
            .. settings,
        ],
    };

    /// <summary>The same servers, each in its network namespace.</summary>
    public static ClusterShape InNamespaces(this ClusterShape shape) =>
        shape with { HostOf = NamespaceNetwork.HostOf, Wrapper = (index, _) => NamespaceNetwork.WrapperOf(index) };

    private static string FileOf(string name) => Path.Combine(AppContext.BaseDirectory, "Akka", name);
}
