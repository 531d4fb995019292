using Akka.Configuration;

namespace AkkaKv.Host.AkkaNet;

[Obsolete("Use AkkaKvClusterClient.Config, or AkkaKv.Node.Hosting.AkkaKvConfig with a node.")]
public static class AkkaKvConfig
{
    /// <summary>With this fallback, all responses of remote gateways arrive as <c>KvGot</c> and <c>KvWritten</c>.</summary>
    public static Config Base { get; } = ConfigurationFactory.ParseString("""
        akka.actor {
          provider = cluster
          serializers.akkakv-messages = "AkkaKv.Host.AkkaNet.Gateway.TranslatingSerializer, AkkaKv.Host.AkkaNet"
          serialization-bindings { "AkkaKv.Host.AkkaNet.Gateway.IKvMessage, AkkaKv.Host.AkkaNet" = akkakv-messages }
        }
        akka.remote.dot-netty.tcp { maximum-frame-size = 32 MiB, send-buffer-size = 32 MiB, receive-buffer-size = 32 MiB }
        """).WithFallback(Node.Hosting.AkkaKvConfig.Base);
}
