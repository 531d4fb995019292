using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.DistributedData;
using AkkaKv.ClusterClient.Serialization;
using AkkaKv.Node.Sharding;

namespace AkkaKv.Node.Hosting;

/// <summary>The HOCON that comes with AkkaKv.</summary>
public static class AkkaKvConfig
{
    /// <summary>
    /// The section with the settings of AkkaKv's region that keep its state in a database. They win over those of
    /// <c>akkakv.sharding</c>.
    /// </summary>
    public const string ShardStateSection = ReplicaSharding.StateSection;

    /// <summary>The HOCON that any actor system with AkkaKv needs (<c>hocon/base.conf</c>), as a fallback of the program's own.</summary>
    public static Config Base { get; } = Load();

    private static Config Load()
    {
        using Stream stream = typeof(AkkaKvConfig).Assembly.GetManifestResourceStream("AkkaKv.base.conf")!;
        using var reader = new StreamReader(stream);

        // The defaults of these parts of Akka.NET: their serializers must be known before their first message.
        return ConfigurationFactory.ParseString(reader.ReadToEnd())
            .WithFallback(KvMessageConfig.Config)
            .WithFallback(ClusterSharding.DefaultConfig())
            .WithFallback(ClusterSingleton.DefaultConfig())
            .WithFallback(ClusterClientReceptionist.DefaultConfig())
            .WithFallback(DistributedPubSub.DefaultConfig())
            .WithFallback(DistributedData.DefaultConfig());
    }
}
