using System.Buffers;
using AkkaKv.Core.Kernel;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

internal delegate void Packer<in TMessage>(ref PackedWriter writer, TMessage message);

internal delegate TMessage Unpacker<out TMessage>(ref PackedReader reader);

/// <summary>The address and the type of the response to a request.</summary>
internal readonly record struct ExpectedResponse(Address ReplyTo, Type Type);

/// <summary>All that a node must know about one kind of message between nodes: a line of the <see cref="MessageTable"/>.</summary>
internal abstract class MessageRegistration(Type type, ActorRole[] takenBy)
{
    /// <summary>The protocol's record.</summary>
    public Type Type => type;

    /// <summary>The message's field in the envelope, which has the name of the record.</summary>
    public V1.Envelope.BodyOneofCase Case { get; } = Enum.Parse<V1.Envelope.BodyOneofCase>(type.Name);

    /// <summary>The roles whose actors take the message from other nodes.</summary>
    public ActorRole[] TakenBy => takenBy;

    /// <summary>True when it can share a frame, through <see cref="Pack"/> and <see cref="Unpack"/>.</summary>
    public abstract bool IsPacked { get; }

    /// <summary>True when the role's actors take the message from other nodes.</summary>
    public bool IsTakenBy(ActorRole role) => takenBy.AsSpan().Contains(role);

    /// <summary>The connection that carries the message.</summary>
    public abstract MessageClass ClassOf(Message message);

    /// <summary>The address and the type of the response, when the message is a request; null for other messages.</summary>
    public abstract ExpectedResponse? ResponseTo(Message message);

    /// <summary>The key of a message to the actor of a partition, which must belong to that partition; null for other messages.</summary>
    public abstract StoreKey? PartitionKeyOf(Message message);

    /// <summary>Sets the envelope's body.</summary>
    public abstract void Write(V1.Envelope envelope, Message message, NodeId sender);

    /// <summary>Reads the envelope's body, which is of this <see cref="Case"/>, and checks the bounds of each field.</summary>
    public abstract Message Read(V1.Envelope envelope, NodeId sender);

    public abstract void Pack(ref PackedWriter writer, Message message);

    public abstract Message Unpack(ref PackedReader reader);
}

/// <summary>Unless its line says otherwise, a message takes the data connection, has no response and never shares a frame.</summary>
internal sealed class MessageRegistration<TMessage>(ActorRole[] takenBy) : MessageRegistration(typeof(TMessage), takenBy)
    where TMessage : Message
{
    private MessageClass _class = MessageClass.Data;
    private Func<TMessage, MessageClass>? _classOf;
    private (Type Type, Func<TMessage, Address> ReplyTo)? _response;
    private Func<TMessage, StoreKey?>? _keyOf;
    private Func<TMessage, NodeId>? _senderOf;
    private Packer<TMessage>? _packer;
    private Unpacker<TMessage>? _unpacker;

    public override bool IsPacked => _packer is not null;

    // Two threads may compile these at once; either result serves.
    private Action<V1.Envelope, TMessage, NodeId> Writer => field ??= IsBytes ? PackingWriter() : ProtoMapper.WriterOf<TMessage>(Type.Name);

    private Func<V1.Envelope, NodeId, TMessage> Reader => field ??= IsBytes ? UnpackingReader() : ProtoMapper.ReaderOf<TMessage>(Type.Name);

    private bool IsBytes => typeof(V1.Envelope).GetProperty(Type.Name)!.PropertyType == typeof(ByteString);

    /// <summary>Makes it a request, whose response goes to its <c>ReplyTo</c>.</summary>
    public MessageRegistration<TMessage> AnsweredBy<TResponse>()
        where TResponse : Message
    {
        _response = (typeof(TResponse), Type.GetProperty("ReplyTo")!.GetMethod!.CreateDelegate<Func<TMessage, Address>>());
        return this;
    }

    /// <summary>Names the key of a message to the actor of a partition.</summary>
    public MessageRegistration<TMessage> KeyedBy(Func<TMessage, StoreKey?> keyOf)
    {
        _keyOf = keyOf;
        return this;
    }

    /// <summary>Names a node in the message that must be its sender: no node gossips, proposes or votes for another.</summary>
    public MessageRegistration<TMessage> SentBy(Func<TMessage, NodeId> senderOf)
    {
        _senderOf = senderOf;
        return this;
    }

    public MessageRegistration<TMessage> On(MessageClass connection)
    {
        _class = connection;
        return this;
    }

    public MessageRegistration<TMessage> On(Func<TMessage, MessageClass> classOf)
    {
        _classOf = classOf;
        return this;
    }

    /// <summary>
    /// Above <see cref="WireCodec.BulkObjectBytes"/>, the message takes the bulk connection. The protocol must not rely on its order: it
    /// is either the only message of its sender to that receiver, or a merge, which commutes.
    /// </summary>
    public MessageRegistration<TMessage> SizedBy(Func<TMessage, long> bytesOf) =>
        On(message => bytesOf(message) > WireCodec.BulkObjectBytes ? MessageClass.Bulk : MessageClass.Data);

    /// <summary>
    /// For a message that every command sends: those of one turn share a frame. The envelope carries the same bytes, if that is the type
    /// of its field. The packed fields have no tags, so a new field needs a new kind.
    /// </summary>
    public MessageRegistration<TMessage> Packed(Packer<TMessage> packer, Unpacker<TMessage> unpacker)
    {
        (_packer, _unpacker) = (packer, unpacker);
        return this;
    }

    public override MessageClass ClassOf(Message message) => _classOf?.Invoke((TMessage)message) ?? _class;

    public override ExpectedResponse? ResponseTo(Message message) =>
        _response is { } response ? new ExpectedResponse(response.ReplyTo((TMessage)message), response.Type) : null;

    public override StoreKey? PartitionKeyOf(Message message) => _keyOf?.Invoke((TMessage)message);

    public override void Write(V1.Envelope envelope, Message message, NodeId sender)
    {
        if (_senderOf?.Invoke((TMessage)message) is { } named)
            Invariant.Require(named == sender, "a node sends this message in its own name", (Type.Name, named));
        Writer(envelope, (TMessage)message, sender);
    }

    public override Message Read(V1.Envelope envelope, NodeId sender) => Reader(envelope, sender);

    public override void Pack(ref PackedWriter writer, Message message) => _packer!(ref writer, (TMessage)message);

    public override Message Unpack(ref PackedReader reader) => _unpacker!(ref reader);

    private Action<V1.Envelope, TMessage, NodeId> PackingWriter()
    {
        Action<V1.Envelope, ByteString, NodeId> setBytes = ProtoMapper.WriterOf<ByteString>(Type.Name);
        return (envelope, message, sender) =>
        {
            var output = new ArrayBufferWriter<byte>();
            var writer = new PackedWriter(output, sender);
            _packer!(ref writer, message);
            writer.End();
            setBytes(envelope, Fields.Opaque(output.WrittenMemory), sender);
        };
    }

    private Func<V1.Envelope, NodeId, TMessage> UnpackingReader()
    {
        Func<V1.Envelope, NodeId, ByteString> bytesOf = ProtoMapper.ReaderOf<ByteString>(Type.Name);
        return (envelope, sender) =>
        {
            var reader = new PackedReader(bytesOf(envelope, sender).Span, sender);
            return _unpacker!(ref reader);
        };
    }
}
