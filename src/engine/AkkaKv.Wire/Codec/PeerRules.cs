using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// Decides which messages of other nodes may be delivered. An actor that gets a message it cannot handle stops its node. That is
/// right for a defect of the node itself, but a faulty or newer peer must not cause it. So a host checks each message here
/// before it delivers it.
/// </summary>
internal static class PeerRules
{
    /// <summary>Why a message from another node must not be delivered; null when it may be.</summary>
    /// <param name="partitions">The number of partitions of the ring.</param>
    public static string? RefusalOf(in Received received, int partitions)
    {
        Message message = TracedRequest.Unwrap(received.Message);
        Type type = message.GetType();
        if (MessageRegistry.Find(type) is not { } registration || !registration.IsTakenBy(received.Role))
            return $"{RoleText(received.Role)} takes no {type.Name} from other nodes";

        // The request names the receiver of the response: that role must take such responses too.
        if (registration.ResponseTo(message) is { } response && !IsTaken(response))
            return $"{RoleText(response.ReplyTo.Role)} takes no {response.Type.Name}, the response to {type.Name}";
        if (registration.PartitionKeyOf(message) is { } key && (ulong)new Token(key.Hash).PartitionIn(partitions) != received.Number)
            return $"{type.Name} is for a partition that does not hold its key";
        return null;
    }

    private static bool IsTaken(ExpectedResponse response) =>
        MessageRegistry.Find(response.Type) is { } registration && registration.IsTakenBy(response.ReplyTo.Role);

    private static string RoleText(ActorRole role) => Enum.IsDefined(role) ? role.ToString() : $"role {(byte)role}";
}
