using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using AkkaKv.Persistence.Storage;
using Google.Protobuf;

namespace AkkaKv.Persistence;

/// <summary>Serializes events or snapshots as one plugin does: by their binding, or else by its setting <c>serializer</c>.</summary>
internal sealed class PayloadCodec(ActorSystem system, string pluginId)
{
    // Not from the plugin's own settings, where Akka's default "json" would override a program's binding of System.Object.
    private readonly string? _name = system.Settings.Config.GetString($"{pluginId}.serializer", null);

    private Serialization Serialization => system.Serialization;

    // Akka finds a serializer by its name only for a type that it has not met yet. So each class of serializer has its own type here.
    private Serializer Named => field ??=
        !string.IsNullOrEmpty(_name) && system.Settings.Config.GetString($"akka.actor.serializers.{_name}", null) is { } type
            ? Serialization.FindSerializerForType(typeof(IUnbound<>).MakeGenericType(Type.GetType(type) ?? typeof(object)), _name)
            : Serialization.FindSerializerForType(typeof(object));

    public static SerializationException Unreadable(string what, Exception cause) => new($"{what} cannot be read. {cause.Message}", cause);

    public Payload Serialize(object value)
    {
        Serializer serializer = SerializerOf(value);
        return new Payload
        {
            Serializer = serializer.Identifier,
            Manifest = Serialization.ManifestFor(serializer, value) ?? "",
            Data = ByteString.CopyFrom(BytesOf(serializer, value)),
        };
    }

    /// <summary>As <see cref="Serialize"/>, for a value that is stored. It checks only Akka's default serializer.</summary>
    /// <exception cref="SerializationException">The value would not read back as it is.</exception>
    public Payload SerializeChecked(object value)
    {
        Payload payload = Serialize(value);
        if (SerializerOf(value) is not NewtonSoftJsonSerializer json || value is string
            || DefaultJsonCheck.RefusalOf(value, () => Deserialize(payload), json) is not { } refusal)
            return payload;

        // An actor may change its state while its snapshot is saved. That difference says nothing about the serializer.
        return Serialize(value).Equals(payload) ? throw new SerializationException(refusal) : payload;
    }

    public object Deserialize(Payload payload) =>
        Serialization.Deserialize(payload.Data.ToByteArray(), payload.Serializer, payload.Manifest);

    /// <remarks>Akka keeps its first choice for a type, and every plugin of the actor system then uses that.</remarks>
    public Serializer SerializerOf(object value) => Serialization.FindSerializerFor(value, _name);

    /// <summary>Whether a copy has all that this plugin stores of a value.</summary>
    public bool AreEqual(object value, object copy)
    {
        // An earlier use of the type may have chosen the system's default, which may omit what the plugin's own serializer has stored.
        Serializer chosen = SerializerOf(value);
        Serializer serializer = chosen == Serialization.FindSerializerForType(typeof(object)) ? Named : chosen;
        return value.GetType() == copy.GetType() && BytesOf(serializer, value).AsSpan().SequenceEqual(BytesOf(serializer, copy));
    }

    private byte[] BytesOf(Serializer serializer, object value) =>
        Serialization.WithTransport(Serialization.System, (serializer, value), static one => one.serializer.ToBinary(one.value));

    private interface IUnbound<TSerializer>;
}
