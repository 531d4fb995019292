using System.Buffers;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>The protocol's messages as protobuf envelopes (<c>Proto/messages.proto</c>). Stateless.</summary>
public sealed class WireCodec : IMessageCodec
{
    /// <summary>Larger objects use the bulk connection, so that small requests do not wait behind them.</summary>
    public const int BulkObjectBytes = 64 * 1024;

    /// <summary>The first version of the peer protocol with structured values.</summary>
    public const int VersionOfStructures = 5;

    /// <summary>The first version with strong buckets.</summary>
    public const int VersionOfRegisters = 6;

    /// <summary>The first version with format levels and ordered writes.</summary>
    public const int VersionOfOrderedWrites = 7;

    /// <summary>The codec has no state, so one instance serves all.</summary>
    public static WireCodec Instance { get; } = new();

    /// <inheritdoc/>
    public MessageClass ClassOf(Message message) =>
        message is TracedRequest traced ? ClassOf(traced.Request) : MessageRegistry.Of(message).ClassOf(message);

    /// <inheritdoc/>
    /// <remarks>An earlier release would store a structured write as bytes.</remarks>
    public int VersionOf(Message message) => message switch
    {
        TracedRequest traced => VersionOf(traced.Request),
        GatewayForwardedPutRequest put when ContentTypes.IsStructured(put.Content.ContentType) => VersionOfStructures,
        _ => MessageRegistry.Of(message).Version,
    };

    /// <inheritdoc/>
    public void Encode(NodeId sender, ActorRole role, ulong number, Message message, IBufferWriter<byte> output)
    {
        var envelope = new V1.Envelope { Role = (uint)role, Number = number };
        if (message is TracedRequest traced)
            (envelope.TraceParent, message) = (traced.EncodeParent(), traced.Request);
        MessageRegistry.Of(message).Write(envelope, message, sender);
        int size = envelope.CalculateSize();
        envelope.WriteTo(output.GetSpan(size)[..size]);
        output.Advance(size);
    }

    /// <inheritdoc/>
    public bool TryDecode(NodeId sender, ReadOnlySpan<byte> body, out Received received)
    {
        V1.Envelope envelope;
        try
        {
            envelope = V1.Envelope.Parser.ParseFrom(body);
        }
        catch (InvalidProtocolBufferException cause)
        {
            throw new WireFormatException($"A message of {body.Length} bytes from {sender} does not parse.", cause);
        }

        if (MessageRegistry.Find(envelope.BodyCase) is not { } registration)
        {
            received = default;
            return false;
        }

        Message message = registration.Read(envelope, sender);

        // A response may go directly to a caller, which would not unwrap it.
        if (!envelope.TraceParent.IsEmpty && (registration.ResponseTo(message) is not null || message is OrderRequest))
            message = TracedRequest.Read(message, envelope.TraceParent.Span);
        received = new Received(Fields.RoleOf(envelope.Role), envelope.Number, message);
        return true;
    }

    /// <inheritdoc/>
    public string? RefusalOf(in Received received, int partitions) => PeerRules.RefusalOf(received, partitions);
}
