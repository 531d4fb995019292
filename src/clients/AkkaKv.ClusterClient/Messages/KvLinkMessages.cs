namespace AkkaKv.ClusterClient.Messages;

/// <summary>Asks the gateway of a receptionist for its own address. Answered by <see cref="KvLinkResponse"/>.</summary>
internal sealed record KvLinkRequest : IKvMessage;

/// <param name="Gateway">The actor's path with its address. The response itself arrives without a sender.</param>
/// <param name="FrameBytesMax">As in <see cref="KvFrame"/>.</param>
internal sealed record KvLinkResponse(string Gateway, int FrameBytesMax) : IKvMessage;

/// <summary>Carries the calls between a client and a gateway, in both directions. See ADR 161.</summary>
/// <param name="Parts">Whole messages, pieces of large ones, and receipts for pieces.</param>
/// <param name="FrameBytesMax">The largest frame that the sender can receive.</param>
internal sealed record KvFrame(IReadOnlyList<FramePart> Parts, int FrameBytesMax) : IKvMessage
{
    /// <summary>The most parts of a frame.</summary>
    public const int PartsMax = 1024;
}

/// <summary>The request or the response of one call, or a piece of it.</summary>
/// <param name="Call">The client numbers its calls.</param>
/// <param name="Manifest">The kind of the message. It is empty in a receipt, which only has the offset that has arrived.</param>
/// <param name="Length">That of the whole message.</param>
/// <param name="Offset">The place of these bytes in it.</param>
/// <param name="Bytes">The bytes from there on.</param>
internal sealed record FramePart(long Call, string Manifest, int Length, int Offset, ReadOnlyMemory<byte> Bytes);
