using System.Runtime.CompilerServices;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>The programs of the last release, which <c>.ci/compat</c> builds.</summary>
internal static class PreviousRelease
{
    public static string Server { get; } = Environment.GetEnvironmentVariable("AKKAKV_PREVIOUS_SERVER") ?? "";

    public static string Tool { get; } = Environment.GetEnvironmentVariable("AKKAKV_PREVIOUS_TOOL") ?? "";

    public static string? SkipReason => Server.Length > 0 ? null : "needs the previous release; run .ci/compat";

    /// <summary>Three nodes of that release, with Redis and further flags. The second one encrypts its values.</summary>
    public static ClusterShape Shape(params string[] flags) => new()
    {
        HasQuickHints = true,
        Prepare = node =>
        {
            // A node that joins later runs the present release.
            node.Server = node.Arguments.Contains("--join") ? Programs.Server : Server;

            // The previous release is not compiled ahead of time, so its first requests are slow.
            node.Arguments = [.. node.Arguments, "--Limits:RequestTimeoutMillis=20000", "--Gossip:AcceptablePauseMillis=20000"];
            node.Arguments = [.. node.Arguments, "--Ids:MarkAheadMillis=500", "--Cluster:Partitions=16", .. flags];
            if (node.Name == "node-2")
            {
                File.WriteAllText(KeyFileOf(node), Convert.ToBase64String("the 32 bytes of a key for a test"u8));
                node.Arguments = [.. node.Arguments, $"--Store:EncryptionKeyFile={KeyFileOf(node)}"];
            }

            RedisCluster.Shape.Prepare(node);
        },
    };

    /// <summary>Starts a stopped node with the present release.</summary>
    public static void StartUpgraded(NodeProcess node)
    {
        node.Server = Programs.Server;
        node.Start();
    }

    public static string KeyFileOf(NodeProcess node) => node.DataDirectory + ".keys";
}

[AttributeUsage(AttributeTargets.Method)]
internal sealed class UpgradeFactAttribute : FactAttribute
{
    public UpgradeFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = PreviousRelease.SkipReason;
}
