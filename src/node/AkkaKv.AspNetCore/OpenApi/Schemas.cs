using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.AspNetCore.OpenApi;

/// <summary>Makes named JSON schemas from the serializer's own contracts, so that they follow the code.</summary>
/// <remarks>The framework's exporter repeats each type inline without a name, and requires the null members that we leave out.</remarks>
internal sealed class Schemas
{
    /// <summary>It begins with the bodies that have no type, because the code writes or reads them token by token.</summary>
    public JsonObject Named { get; } = ReadWritten();

    public static JsonObject Text(string? format = null) => Simple("string", format);

    public static JsonObject Duration() => new() { ["type"] = "string", ["description"] = "A number with its unit: 500ms, 2s, 12h, 7d." };

    public static JsonObject Number(long min, long max) => new() { ["type"] = "integer", ["minimum"] = min, ["maximum"] = max };

    public static JsonObject Flag() => Simple("boolean");

    public static JsonObject OneOf(params IEnumerable<string> texts) =>
        new() { ["type"] = "string", ["enum"] = new JsonArray([.. texts.Select(static text => (JsonNode)text)]) };

    public static JsonObject ListOf(JsonObject item) => new() { ["type"] = "array", ["items"] = item };

    public static JsonObject Ref(string name) => new() { ["$ref"] = $"#/components/schemas/{name}" };

    public JsonObject Of(JsonTypeInfo type) => type.Kind switch
    {
        JsonTypeInfoKind.Object => ObjectOf(type, type.Type.Name),
        JsonTypeInfoKind.Enumerable => ListOf(Of(type.ElementType!, type.Options)),
        JsonTypeInfoKind.Dictionary => new() { ["type"] = "object", ["additionalProperties"] = Of(type.ElementType!, type.Options) },
        _ when type.Type.IsEnum =>
            OneOf(Enum.GetValues(type.Type).Cast<object>().Select(value => JsonSerializer.SerializeToElement(value, type).GetString()!)),
        _ => ScalarOf(type.Type),
    };

    private JsonObject Of(Type type, JsonSerializerOptions options) => Of(options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type));

    public JsonObject ObjectOf(JsonTypeInfo type, string name)
    {
        (JsonObject properties, JsonArray required) = ([], []);
        if (!Named.TryAdd(name, new JsonObject { ["type"] = "object", ["properties"] = properties, ["required"] = required }))
            return Ref(name);
        foreach (JsonPropertyInfo property in type.Properties.Where(static property => property.Get is not null))
        {
            properties[property.Name] = Of(property.PropertyType, type.Options);
            if (property is { IsRequired: true }
                or { IsGetNullable: false, AssociatedParameter: { HasDefaultValue: false, IsMemberInitializer: false } })
                required.Add((JsonNode)property.Name);
        }

        return Ref(name);
    }

    private static JsonObject ScalarOf(Type type) => type.Name switch
    {
        nameof(String) => Text(),
        nameof(Boolean) => Flag(),
        nameof(Int32) => Simple("integer", "int32"),
        nameof(Int64) or nameof(UInt32) => Simple("integer", "int64"),
        nameof(Double) => Simple("number", "double"),
        nameof(Guid) => Text("uuid"),
        nameof(DateTimeOffset) => Text("date-time"),
        nameof(TimeSpan) => Duration(),
        _ when type == typeof(byte[]) || type == typeof(ReadOnlyMemory<byte>) => Text("byte"),
        _ => throw new NotSupportedException($"{type} has no JSON schema. Add it to {nameof(Schemas)}."),
    };

    private static JsonObject Simple(string type, string? format = null) =>
        format is null ? new() { ["type"] = type } : new() { ["type"] = type, ["format"] = format };

    private static JsonObject ReadWritten()
    {
        using Stream text = typeof(Schemas).Assembly.GetManifestResourceStream(typeof(Schemas), "schemas.json")!;
        return JsonNode.Parse(text)!.AsObject();
    }
}
