using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using AkkaKv.ClusterClient.Messages;
using Google.Protobuf;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>
/// Writes and reads <see cref="IKvMessage"/> as protobuf (<c>messages.proto</c>). <see cref="KvMessageConfig"/> binds it.
/// </summary>
/// <remarks>
/// Two rules let releases differ. A message of another shape gets a new manifest. A field that a receiver must not ignore
/// raises the version in the envelope. In both cases an older receiver reads <see cref="KvUnknown"/>.
/// </remarks>
internal sealed class KvSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>Travels with each message and never changes.</summary>
    public override int Identifier => 9_212;

    /// <inheritdoc/>
    /// <exception cref="ArgumentException">The object is no message to or from the gateway.</exception>
    public override string Manifest(object o) => o is KvUnknown unknown ? unknown.Manifest : KindOf(o).Manifest;

    /// <inheritdoc/>
    /// <exception cref="ArgumentException">The object is no message to or from the gateway.</exception>
    /// <exception cref="SerializationException">The message is larger than a receiver accepts.</exception>
    public override byte[] ToBinary(object obj) => Write(obj, static length => GC.AllocateUninitializedArray<byte>(length)).Array!;

    /// <inheritdoc/>
    /// <returns>The message, or <see cref="KvUnknown"/> for one of a newer release.</returns>
    /// <exception cref="SerializationException">The bytes are malformed.</exception>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        ArgumentNullException.ThrowIfNull(bytes);
        return Read(bytes, manifest);
    }

    /// <summary>Like <see cref="ToBinary"/>, into the start of an array of at least the requested length.</summary>
    public static ArraySegment<byte> Write(object message, Func<int, byte[]> allocate)
    {
        if (message is KvUnknown { Bytes: var given })
        {
            var copy = new ArraySegment<byte>(allocate(given.Length), 0, given.Length);
            given.CopyTo(copy);
            return copy;
        }

        KvMessageKind kind = KindOf(message);
        var envelope = new V1.Envelope { Version = KvUnknown.NewestVersion };
        kind.Write((IKvMessage)message, envelope);
        if (message is IKvCorrelated { CorrelationId: { } id })
            envelope.CorrelationId = id;
        int length = envelope.CalculateSize();
        RequireSize(kind, length);
        var bytes = new ArraySegment<byte>(allocate(length), 0, length);
        envelope.WriteTo(bytes.AsSpan());
        return bytes;
    }

    /// <summary>Like <see cref="FromBinary"/>. Only a <see cref="KvFrame"/> refers to the bytes.</summary>
    public static IKvMessage Read(ReadOnlyMemory<byte> bytes, string manifest)
    {
        KvMessageKind? kind = KvMessageKinds.ByManifest(manifest);
        if (kind is not null)
            RequireSize(kind, bytes.Length);
        else if (!KvMessageKinds.IsManifest(manifest))
            throw new SerializationException($"A message to AkkaKv's gateway must have a manifest like get1; found \"{manifest}\".");

        int version = EnvelopeScan.VersionOf(bytes.Span);
        if (kind is null || version > KvUnknown.NewestVersion)
            return new KvUnknown(manifest, version, bytes.ToArray());
        return Read(kind, bytes) ?? new KvUnknown(manifest, version, bytes.ToArray());
    }

    private static IKvMessage? Read(KvMessageKind kind, ReadOnlyMemory<byte> bytes)
    {
        int fields = EnvelopeScan.BodyFieldsOf(bytes.Span, (int)kind.Body);
        if (fields > kind.FieldsMax)
            throw new SerializationException($"A message {kind.Manifest} must have at most {kind.FieldsMax} fields; found {fields}.");
        if (kind.Read is null)
            return EnvelopeScan.FrameOf(bytes);
        V1.Envelope envelope;
        try
        {
            envelope = V1.Envelope.Parser.ParseFrom(bytes.Span);
        }
        catch (InvalidProtocolBufferException cause)
        {
            throw new SerializationException($"A message {kind.Manifest} of {bytes.Length} bytes does not parse.", cause);
        }

        if (envelope.BodyCase != kind.Body)
            throw new SerializationException($"A message {kind.Manifest} must contain {kind.Body}; found {envelope.BodyCase}.");
        if (envelope.CorrelationId.Length > IKvCorrelated.CharsMax)
            throw new SerializationException($"A correlation id must have at most {IKvCorrelated.CharsMax} characters.");
        IKvMessage? message = kind.Read(envelope);
        return envelope.HasCorrelationId && message is IKvCorrelated plain ? plain.WithCorrelationId(envelope.CorrelationId) : message;
    }

    private static KvMessageKind KindOf(object message) => KvMessageKinds.ByType(message) ?? throw new ArgumentException(
        $"{nameof(KvSerializer)} writes messages to and from AkkaKv's gateway; found {message?.GetType().Name ?? "null"}. "
        + "Bind that type to another serializer.",
        nameof(message));

    private static void RequireSize(KvMessageKind kind, int bytes)
    {
        if (bytes > kind.BytesMax)
            throw new SerializationException($"A message {kind.Manifest} must have at most {kind.BytesMax} bytes; found {bytes}.");
    }
}
