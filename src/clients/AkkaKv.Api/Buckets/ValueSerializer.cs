using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Buckets;

/// <summary>Converts between values and their stored bytes. It must be safe for concurrent use.</summary>
public interface IValueSerializer<T>
{
    /// <summary>The media type that is stored with each value.</summary>
    string ContentType { get; }

    /// <summary>The bytes of a value. They must never change afterwards: a node in the process may keep them.</summary>
    ReadOnlyMemory<byte> Serialize(T value);

    /// <summary>The value of the bytes, never null. Any exception means that they are invalid.</summary>
    T Deserialize(ReadOnlyMemory<byte> bytes);
}

/// <summary>The built-in serializers. Those for JSON refuse a value that would not read back as it is.</summary>
public static class ValueSerializer
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> InAnyOrder = [];

    /// <summary>Text as UTF-8. Invalid text and invalid bytes are refused.</summary>
    public static IValueSerializer<string> Text { get; } = new FunctionSerializer<string>(
        "text/plain; charset=utf-8",
        StrictText.Encode,
        static bytes => StrictText.TryDecode(bytes.Span, out string? text) ? text : throw new FormatException("The bytes are not UTF-8."));

    /// <summary>A copy of the bytes.</summary>
    public static IValueSerializer<byte[]> Bytes { get; } =
        new FunctionSerializer<byte[]>("application/octet-stream", static value => [.. value], static bytes => bytes.ToArray());

    private static IValueSerializer<ReadOnlyMemory<byte>> Memory { get; } =
        new FunctionSerializer<ReadOnlyMemory<byte>>(Bytes.ContentType, static value => value.ToArray(), static bytes => bytes);

    /// <summary>JSON, with metadata from the source generator of System.Text.Json.</summary>
    public static IValueSerializer<T> Json<T>(JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(type);

        // Other writers may put a discriminator after the members. Metadata that a program has made by hand stays as it is.
        if (type.Options is { AllowOutOfOrderMetadataProperties: false, IsReadOnly: true } options
            && options.TryGetTypeInfo(typeof(T), out JsonTypeInfo? own) && own == type)
            type = InAnyOrder.GetValue(options, CopyOf).GetTypeInfo<T>();
        return new CheckedJson<T>(type);
    }

    /// <summary>JSON, with a copy of these options. If they have no resolver, it uses reflection.</summary>
    /// <exception cref="NotSupportedException">The options have no metadata for the type, and reflection is off.</exception>
    public static IValueSerializer<T> Json<T>(JsonSerializerOptions options)
    {
        return CopyOf(options).TryGetTypeInfo(typeof(T), out JsonTypeInfo? type)
            ? Json((JsonTypeInfo<T>)type)
            : throw new NotSupportedException(
                $"There is no JSON metadata for {typeof(T).Name}. Add the type to a JsonSerializerContext, and give that to the bucket.");
    }

    internal static IValueSerializer<T> DefaultOf<T>() => Defaults<T>.Serializer ??=
        Text as IValueSerializer<T> ?? Bytes as IValueSerializer<T> ?? Memory as IValueSerializer<T> ?? Json<T>(DefaultJson.Options);

    private static JsonSerializerOptions CopyOf(JsonSerializerOptions options)
    {
        var copy = new JsonSerializerOptions(options) { AllowOutOfOrderMetadataProperties = true };
        copy.TypeInfoResolver ??= JsonSerializerOptions.Default.TypeInfoResolver;
        copy.MakeReadOnly();
        return copy;
    }

    private static class Defaults<T>
    {
        public static IValueSerializer<T>? Serializer { get; set; }
    }

    private sealed class FunctionSerializer<T>(string contentType, Func<T, byte[]> write, Func<ReadOnlyMemory<byte>, T> read)
        : IValueSerializer<T>
    {
        public string ContentType => contentType;

        public ReadOnlyMemory<byte> Serialize(T value) => write(value);

        public T Deserialize(ReadOnlyMemory<byte> bytes) => read(bytes);
    }
}
