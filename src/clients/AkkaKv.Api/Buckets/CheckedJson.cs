using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api.Structures;
using AkkaKv.Api.TypedJson;

namespace AkkaKv.Api.Buckets;

/// <summary>JSON that reads back as the value that was written. It refuses all other values. See ADR 65.</summary>
internal sealed class CheckedJson<T>(JsonTypeInfo<T> type) : IValueSerializer<T>
{
    public string ContentType => "application/json";

    // Only a type that was used has all of its metadata.
    private JsonShape Shape => field ??= JsonShape.Of(type);

    public T Deserialize(ReadOnlyMemory<byte> bytes)
    {
        T value = JsonSerializer.Deserialize(bytes.Span, type) ?? throw new JsonException("The JSON value is null.");
        WrappedRewrite.Current?.OnRead(typeof(T), bytes);
        return value;
    }

    public ReadOnlyMemory<byte> Serialize(T value) => WrappedRewrite.Current is { } wrapped ? Rewrite(wrapped, value) : Write(value);

    /// <inheritdoc cref="ValueCodec{T}.Rewrite"/>
    public ReadOnlyMemory<byte> Rewrite(EntryKey key, T value, IReadOnlyList<ReadOnlyMemory<byte>> read)
    {
        ReadOnlyMemory<byte> bytes = Write(value);
        try
        {
            (JsonElement Stored, JsonElement Loaded)[] sources = [.. read.Select(SourceOf).OfType<(JsonElement, JsonElement)>()];
            if (sources is [] || Merge(key, bytes, sources, entersConverters: true) is not { } merged)
                return bytes;

            // A converter may read a member that it does not write, such as one with a former name.
            if (!ReadAlike(merged, bytes))
                merged = Merge(key, bytes, sources, entersConverters: false) ?? bytes;
            return DifferenceOf(value, merged) is { } found ? throw JsonErrors.Erased(key, $"${found.Path}") : merged;
        }
        catch (Exception failure) when (failure is not (AkkaKvFormatException or OutOfMemoryException))
        {
            throw BucketErrors.Unreadable(key, typeof(T), failure);
        }
    }

    private ReadOnlyMemory<byte> Rewrite(WrappedRewrite wrapped, T value)
    {
        (ReadOnlyMemory<byte>[] read, bool isClear) = wrapped.OnWrite(typeof(T));
        return WrappedRewrite.Outside(() => isClear ? Rewrite(wrapped.Key, value, read)
            : Array.Exists(read, HasUnloadedData) ? throw JsonErrors.Erased(wrapped.Key, "$")
            : Write(value));

        bool HasUnloadedData(ReadOnlyMemory<byte> stored) => SourceOf(stored) is var (json, loaded)
            && new UnloadedSearch(entersConverters: true).Find(Shape, json, loaded) is { IsData: true };
    }

    private ReadOnlyMemory<byte> Write(T value)
    {
        if (value is null)
            throw new ArgumentNullException(nameof(value));
        try
        {
            byte[] bytes = JsonSerializer.SerializeToUtf8Bytes(value, type);
            Func<object, bool> survives = Shape.Survives;
            bool isCertain = (ReferenceEquals(survives, PlainTypes.Always) || survives(value)) && !MayHaveReplacedText(bytes);
            return isCertain || DifferenceOf(value, bytes) is not { } found ? bytes : throw JsonErrors.Refused(typeof(T), found);
        }
        catch (Exception failure) when (failure is not (AkkaKvFormatException or OutOfMemoryException))
        {
            throw JsonErrors.Refused(typeof(T), JsonErrors.Failed(Shape, value, failure), failure);
        }
    }

    // The writer silently puts U+FFFD in the place of half a surrogate pair.
    private static bool MayHaveReplacedText(ReadOnlySpan<byte> json) => json.IndexOf(@"\uFFFD"u8) >= 0 || json.IndexOf("\uFFFD"u8) >= 0;

    private Difference? DifferenceOf(T value, ReadOnlyMemory<byte> bytes) =>
        new ValueComparison(Shape).Compare(value, Deserialize(bytes), typeof(T));

    /// <returns>Null if the read has loaded everything, or nothing: an unreadable entry is replaced on purpose.</returns>
    private (JsonElement Stored, JsonElement Loaded)? SourceOf(ReadOnlyMemory<byte> stored)
    {
        (bool isReadable, byte[]? loaded) = (false, null);
        try
        {
            (T value, isReadable) = (Deserialize(stored), true);
            loaded = JsonSerializer.SerializeToUtf8Bytes(value, type);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // If only the write has failed, the metadata still shows the unknown members.
        }

        return !isReadable || stored.Span.SequenceEqual(loaded) ? null : (Parse(stored), loaded is null ? default : Parse(loaded));
    }

    private ReadOnlyMemory<byte>? Merge(
        EntryKey key, ReadOnlyMemory<byte> bytes, (JsonElement Stored, JsonElement Loaded)[] sources, bool entersConverters)
    {
        var search = new UnloadedSearch(entersConverters);
        Unloaded[] parts = [.. sources.Select(source => search.Find(Shape, source.Stored, source.Loaded)).OfType<Unloaded>()];

        // Each write numbers the references again, so those within kept members would lead to other objects.
        if (type.Options.ReferenceHandler is { } references && references != ReferenceHandler.IgnoreCycles)
            return Array.Exists(parts, static part => part.IsData) ? throw JsonErrors.Erased(key, "$") : null;
        if (parts is [])
            return null;
        return Notation.Write(json => new JsonRewrite(key, json).Write(Parse(bytes), parts, "$"));
    }

    private bool ReadAlike(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) =>
        UnloadedSearch.Reload(type, Parse(one)) is { ValueKind: not JsonValueKind.Undefined } first
        && UnloadedSearch.Reload(type, Parse(other)) is { ValueKind: not JsonValueKind.Undefined } second
        && JsonElement.DeepEquals(first, second);

    private JsonElement Parse(ReadOnlyMemory<byte> bytes) => JsonElement.Parse(bytes.Span, new JsonDocumentOptions
    {
        AllowTrailingCommas = type.Options.AllowTrailingCommas,
        CommentHandling = type.Options.ReadCommentHandling,
        MaxDepth = type.Options.MaxDepth,
    });
}
