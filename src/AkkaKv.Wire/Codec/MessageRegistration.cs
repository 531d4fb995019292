using AkkaKv.Core.Kernel;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// All that a node must know about one kind of message between nodes. The typed class below has a required property for
/// each fact, so that an incomplete registration does not compile.
/// </summary>
internal abstract class MessageRegistration
{
    /// <summary>The protocol's record.</summary>
    public abstract Type Type { get; }

    /// <summary>The message's field in the envelope.</summary>
    public required V1.Envelope.BodyOneofCase Case { get; init; }

    /// <summary>
    /// The first version of the protocol that has the message. A message of version 1 may gain fields, which an older
    /// receiver ignores; without them its meaning must not change.
    /// </summary>
    public required int Version { get; init; }

    /// <summary>The roles whose actors take the message from other nodes.</summary>
    public required ActorRole[] TakenBy { get; init; }

    /// <summary>The connection that carries the message.</summary>
    public abstract MessageClass ClassOf(Message message);

    /// <summary>The address and the type of the response, when the message is a request; null for other messages.</summary>
    public abstract ExpectedResponse? ResponseTo(Message message);

    /// <summary>The key of a message to the actor of a partition, which must belong to that partition; null for other messages.</summary>
    public abstract StoreKey? PartitionKeyOf(Message message);

    /// <summary>Sets the envelope's body.</summary>
    public abstract void Write(V1.Envelope envelope, Message message, NodeId sender);

    /// <summary>Reads the envelope's body, which is of this <see cref="Case"/>.</summary>
    public abstract Message Read(V1.Envelope envelope, NodeId sender);

    /// <summary>True when it can share a frame, through <see cref="Pack"/> and <see cref="Unpack"/>.</summary>
    public abstract bool IsPacked { get; }

    public abstract void Pack(ref PackedWriter writer, Message message);

    public abstract Message Unpack(ref PackedReader reader);

    /// <summary>True when the role's actors take the message from other nodes.</summary>
    public bool IsTakenBy(ActorRole role) => TakenBy.AsSpan().Contains(role);
}

/// <summary>The address and the type of the response to a request.</summary>
internal readonly record struct ExpectedResponse(Address ReplyTo, Type Type);

/// <summary>Reads the address for the response from a request.</summary>
/// <param name="Type">The response's record, which has a registration of its own.</param>
/// <param name="ReplyTo">Reads the address from the request.</param>
internal sealed record ResponseRule<TRequest>(Type Type, Func<TRequest, Address> ReplyTo);

/// <inheritdoc/>
internal abstract class TypedRegistration<TMessage> : MessageRegistration
    where TMessage : Message
{
    /// <inheritdoc/>
    public override Type Type => typeof(TMessage);

    /// <summary>The connection by message: one of <see cref="ClassRules"/>.</summary>
    public required Func<TMessage, MessageClass> Class { get; init; }

    /// <summary>Null for a message that expects no response.</summary>
    public required ResponseRule<TMessage>? Response { get; init; }

    /// <summary>Null for a message that is not about one key, or not to the actor of a partition.</summary>
    public required Func<TMessage, StoreKey?>? PartitionKey { get; init; }

    /// <summary>Null for a message that never shares a frame.</summary>
    public Packer<TMessage>? Packer { get; init; }

    public Unpacker<TMessage>? Unpacker { get; init; }

    /// <inheritdoc/>
    public override bool IsPacked => Packer is not null;

    public override void Pack(ref PackedWriter writer, Message message) => Packer!(ref writer, (TMessage)message);

    public override Message Unpack(ref PackedReader reader) => Unpacker!(ref reader);

    /// <inheritdoc/>
    public override MessageClass ClassOf(Message message) => Class((TMessage)message);

    /// <inheritdoc/>
    public override ExpectedResponse? ResponseTo(Message message) =>
        Response is null ? null : new ExpectedResponse(Response.ReplyTo((TMessage)message), Response.Type);

    /// <inheritdoc/>
    public override StoreKey? PartitionKeyOf(Message message) => PartitionKey?.Invoke((TMessage)message);
}

/// <summary>A kind of message that travels as Protocol Buffers.</summary>
internal sealed class MessageRegistration<TMessage> : TypedRegistration<TMessage>
    where TMessage : Message
{
    /// <summary>Sets the envelope's body from the message.</summary>
    public required Action<V1.Envelope, TMessage, NodeId> ToProto { get; init; }

    /// <summary>Reads the message from the envelope's body and checks the bounds of each field.</summary>
    public required Func<V1.Envelope, NodeId, TMessage> FromProto { get; init; }

    /// <inheritdoc/>
    public override void Write(V1.Envelope envelope, Message message, NodeId sender) => ToProto(envelope, (TMessage)message, sender);

    /// <inheritdoc/>
    public override Message Read(V1.Envelope envelope, NodeId sender) => FromProto(envelope, sender);
}
