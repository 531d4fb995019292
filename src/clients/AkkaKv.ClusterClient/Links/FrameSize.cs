using Akka.Actor;
using AkkaKv.ClusterClient.Serialization;

namespace AkkaKv.ClusterClient.Links;

/// <summary>The bytes of the parts that fit into one message of Akka.Remote.</summary>
internal static class FrameSize
{
    /// <summary>What is left of the smallest frame that Akka allows.</summary>
    public const int Min = 32_000 - OverheadBytes;

    // The envelopes, and the paths of the sender and the receiver.
    private const int OverheadBytes = 4 * 1024;

    public static int Of(ActorSystem system) => (int)Math.Min(
        system.Settings.Config.GetByteSize("akka.remote.dot-netty.tcp.maximum-frame-size") ?? long.MaxValue,
        KvMessageKinds.FrameBytesMax) - OverheadBytes;
}
