using System.Buffers;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replication;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>The protocol's messages as protobuf envelopes (<c>Proto/messages.proto</c>). Stateless.</summary>
public sealed class WireCodec : IMessageCodec
{
    /// <summary>Larger objects use the bulk connection, so that small requests do not wait behind them.</summary>
    public const int BulkObjectBytes = 64 * 1024;

    /// <summary>The codec has no state, so one instance serves all.</summary>
    public static WireCodec Instance { get; } = new();

    /// <inheritdoc/>
    public MessageClass ClassOf(Message message) =>
        message is TracedRequest traced ? ClassOf(traced.Request) : MessageRegistry.Of(message).ClassOf(message);

    /// <inheritdoc/>
    public Message? UrgentPartOf(Message message) => message is RaftEnvelopes batch ? RaftMessages.UrgentPartOf(batch) : null;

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
        if (!envelope.TraceParent.IsEmpty && (registration.ResponseTo(message) is not null || message is RaftEnvelopes))
            message = TracedRequest.Read(message, envelope.TraceParent.Span);
        received = new Received(Fields.RoleOf(envelope.Role), envelope.Number, message);
        return true;
    }

    /// <inheritdoc/>
    public bool Packs(Message message) => MessageRegistry.Find(message.GetType()) is { IsPacked: true };

    /// <inheritdoc/>
    /// <remarks>No envelope begins with a zero, which is no tag.</remarks>
    public bool IsPacked(ReadOnlySpan<byte> body) => body is [0, ..];

    /// <inheritdoc/>
    public void Pack(NodeId sender, ActorRole role, ulong number, Message message, IBufferWriter<byte> output)
    {
        MessageRegistration kind = MessageRegistry.Of(message);
        var writer = new PackedWriter(output, sender);
        writer.Count((int)kind.Case);
        writer.Count((int)role);
        writer.Number(number);
        kind.Pack(ref writer, message);
        writer.End();
    }

    /// <inheritdoc/>
    public Received Unpack(NodeId sender, ref ReadOnlySpan<byte> rest)
    {
        var reader = new PackedReader(rest, sender);
        uint number = reader.Number32();
        MessageRegistration? kind = MessageRegistry.Find((V1.Envelope.BodyOneofCase)number);
        Fields.Require(kind is { IsPacked: true }, "a shared frame has only packed kinds", number);
        var received = new Received(Fields.RoleOf(reader.Number32()), reader.Number(), kind.Unpack(ref reader));
        rest = rest[^reader.Rest.Length..];
        return received;
    }

    /// <inheritdoc/>
    public string? RefusalOf(in Received received, int partitions) => PeerRules.RefusalOf(received, partitions);
}
