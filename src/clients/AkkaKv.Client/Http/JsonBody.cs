using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>
/// Deserializes the types of <see cref="ResponseJson"/>, and ignores unknown properties. The serializer would leave null in a
/// property or a list that must not have it, so the JSON is checked against the type first.
/// </summary>
internal static class JsonBody
{
    /// <summary>Every property that is not nullable is required.</summary>
    public static T Whole<T>(this Received received, JsonTypeInfo<T> type) => Read(received.Parse(), type, Refuse);

    /// <summary>A missing property gets an empty value, because a node of another release may not have it.</summary>
    public static T Filled<T>(this Received received, JsonTypeInfo<T> type) => received.Parse().Filled(type);

    public static T Filled<T>(this JsonNode body, JsonTypeInfo<T> type) => Read(body, type, EmptyValueOf);

    public static JsonNode Parse(this Received received) => JsonNode.Parse(received.Body.Span) ?? throw new JsonException("it is null");

    private static T Read<T>(JsonNode body, JsonTypeInfo<T> type, Func<JsonPropertyInfo, JsonNode?> replaceMissing)
    {
        Complete(body, type, replaceMissing);
        return body.Deserialize(type)!;
    }

    private static void Complete(JsonNode node, JsonTypeInfo type, Func<JsonPropertyInfo, JsonNode?> replaceMissing)
    {
        if (node is JsonArray items && type.ElementType is { } itemType)
        {
            foreach (JsonNode? item in items)
                Complete(item ?? throw new JsonException("a list has a null"), type.Options.GetTypeInfo(itemType), replaceMissing);
        }

        // The state of a later release must not make the whole report invalid.
        if (type.Type == typeof(MemberHealth) && !EnumText.TryParse(node["state"]?.ToString(), out MemberState _))
            node["state"] = EnumText.Of(MemberState.Unknown);
        foreach (JsonPropertyInfo property in type.Properties.Where(static property => property.Get is not null))
        {
            if (node[property.Name] is null && !property.IsGetNullable && replaceMissing(property) is { } replacement)
                node[property.Name] = replacement;
            if (node[property.Name] is { } value)
                Complete(value, type.Options.GetTypeInfo(property.PropertyType), replaceMissing);
        }
    }

    private static JsonNode? Refuse(JsonPropertyInfo property) => throw new JsonException($"it has no {property.Name}");

    /// <summary>Null leaves the default of a value type.</summary>
    private static JsonNode? EmptyValueOf(JsonPropertyInfo property) => (property.DeclaringType.Name, property.Name) switch
    {
        // Without these, any other JSON would look like a response.
        (nameof(MembersBody) or nameof(ReportBody), "members") or (nameof(ClusterStatus), "phase") => Refuse(property),
        (nameof(RepairStatus), "state") or (nameof(RepairInfo), "startedAt") => Refuse(property),
        (nameof(MemberInfo), "weight") => JsonValue.Create(1),
        (nameof(MemberInfo), "reachable") => JsonValue.Create(true),
        _ when property.PropertyType.IsValueType => null,
        _ when property.PropertyType == typeof(string) => JsonValue.Create(""),
        _ => property.Options.GetTypeInfo(property.PropertyType).Kind == JsonTypeInfoKind.Enumerable ? new JsonArray() : new JsonObject(),
    };
}
