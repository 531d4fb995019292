using System.Buffers;
using AkkaKv.Core.Kernel;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AkkaKv.Wire.Codec;

internal delegate void Packer<in TMessage>(ref PackedWriter writer, TMessage message);

internal delegate TMessage Unpacker<out TMessage>(ref PackedReader reader);

/// <summary>A kind of message that every command sends. Those of one turn share a frame; an envelope carries one as bytes.</summary>
/// <remarks>The fields have no tags, so a new field needs a new kind.</remarks>
internal sealed class PackedRegistration<TMessage> : TypedRegistration<TMessage>
    where TMessage : Message
{
    private IFieldAccessor Field => field ??= V1.Envelope.Descriptor.FindFieldByNumber((int)Case).Accessor;

    public override void Write(V1.Envelope envelope, Message message, NodeId sender)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new PackedWriter(output, sender);
        Pack(ref writer, message);
        writer.End();
        Field.SetValue(envelope, Fields.Opaque(output.WrittenMemory));
    }

    public override Message Read(V1.Envelope envelope, NodeId sender)
    {
        var reader = new PackedReader(((ByteString)Field.GetValue(envelope)).Span, sender);
        return Unpack(ref reader);
    }
}
