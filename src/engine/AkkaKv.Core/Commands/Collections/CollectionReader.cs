using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>Reads the JSON of a structured value as a type of Redis. docs/using/redis.md has the table of the types.</summary>
internal static class CollectionReader
{
    /// <summary>A sorted set is a map with only this field, which maps the members to their scores.</summary>
    public const string SortedField = "$sorted";

    /// <summary>A stream is a map with only this field, which holds its own fields.</summary>
    public const string StreamField = "$stream";

    private static readonly SearchValues<byte> HeadBytes = SearchValues.Create("0123456789 "u8);

    public static ReadOnlySpan<byte> SortedName => "$sorted"u8;

    public static ReadOnlySpan<byte> StreamName => "$stream"u8;

    public static ReadOnlySpan<byte> StreamHeadName => "v1"u8;

    /// <summary>Every stream has this row of three numbers. A map without it is a client's own field named "$stream".</summary>
    public static bool IsStreamHead(ReadOnlySpan<byte> row) => row.Count((byte)' ') == 2 && !row.ContainsAnyExcept(HeadBytes);

    /// <exception cref="RedisException">The JSON is malformed.</exception>
    public static T Parse<T>(ReadOnlyMemory<byte> json, Func<JsonElement, T> read)
    {
        try
        {
            using JsonDocument document = Notation.Parse(json);
            return read(document.RootElement);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            throw RedisException.WrongType;
        }
    }

    /// <returns>Null when the value is no collection of Redis.</returns>
    public static Collection? Read(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Array)
            return Of(CollectionType.List, value.EnumerateArray().Select(static element => ("", (Item?)ItemOf(element))));
        if (Only(value, Notation.Set) is { } members)
            return Of(CollectionType.Set, members.EnumerateArray().Select(static member => (member.GetString()!, (Item?)new Item([]))));
        if (Only(value, SortedField) is { } scores && IsMap(scores))
            return Of(CollectionType.SortedSet, FieldsOf(scores, ScoredItemOf));
        if (Only(value, StreamField) is { } fields && IsMap(fields)
            && fields.TryGetProperty(StreamHeadName, out JsonElement head) && IsStreamHead(ItemOf(head).Value))
            return Of(CollectionType.Stream, FieldsOf(fields, ItemOf));
        return IsMap(value) ? Of(CollectionType.Hash, FieldsOf(value, ItemOf)) : null;
    }

    /// <returns>Null when the value is no counter.</returns>
    public static Item? CounterOf(JsonElement value) =>
        Only(value, Notation.Counter) is { } number ? new Item(RawOf(number)) { IsCounter = true } : null;

    // A name that a command cannot spell could never be removed, so such a value is no collection.
    private static Collection? Of(CollectionType type, IEnumerable<(string Name, Item? Item)> found)
    {
        (string Name, byte[] Bytes, Item? Item)[] members =
            [.. found.Select(static one => (one.Name, BinaryText.Decode(one.Name), one.Item))];
        return members.All(static one => one.Item is not null && BinaryText.Encode(one.Bytes) == one.Name)
            ? new Collection(type, new ArraySource([.. members.Select(static one => new Member(one.Bytes, one.Item!))]))
            : null;
    }

    private static IEnumerable<(string, Item?)> FieldsOf(JsonElement map, Func<JsonElement, Item?> itemOf) =>
        map.EnumerateObject().Select(field => (Notation.Unescape(field.Name), itemOf(field.Value)));

    // Every node shows the values of a conflict in the same order.
    public static Item ItemOf(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.String)
            return new Item(BinaryText.Decode(value.GetString()!));
        if (value.ValueKind == JsonValueKind.Object && value.TryGetProperty(Notation.Expires, out JsonElement time)
            && Notation.TryParseTime(time.GetString()!, out long millis))
            return ItemOf(value.GetProperty(Notation.Value)) with { ExpiresAt = millis };
        byte[]? chosen =
            Only(value, Notation.Conflict) is { } values ? SumOf(values) ?? ItemOf(values.EnumerateArray().Last()).Value : null;
        return CounterOf(value) ?? new Item(chosen ?? RawOf(value)) { Json = RawOf(value) };
    }

    // Of concurrent scores the highest counts, which is right for ZADD GT.
    public static Item? ScoredItemOf(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Object && value.TryGetProperty(Notation.Value, out JsonElement expiring))
            return ScoredItemOf(expiring);
        if (Only(value, Notation.Conflict) is { } scores)
            return scores.EnumerateArray().Select(ScoredItemOf).MaxBy(static item => item?.Score);
        return Score.TryParse(ItemOf(value).Value, out double score) ? new Item([]) { Score = score } : null;
    }

    // Increments that were concurrent with HSET count from its number.
    private static byte[]? SumOf(JsonElement conflict) => conflict.GetArrayLength() == 2 && CounterOf(conflict[1]) is { } counter
        && Request.TryParseInteger(ItemOf(conflict[0]).Value, out long start) && Request.TryParseInteger(counter.Value, out long added)
            ? Request.Digits((Int128)start + added)
            : null;

    private static bool IsMap(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object && !value.EnumerateObject().Any(static field => Notation.IsReserved(field.Name));

    private static JsonElement? Only(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.GetPropertyCount() == 1 && value.TryGetProperty(name, out JsonElement inner)
            ? inner
            : null;

    private static byte[] RawOf(JsonElement value) => JsonMarshal.GetRawUtf8Value(value).ToArray();
}
