using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.Api.Buckets;

/// <summary>
/// JSON for a bucket without a serializer. With the framework's defaults a tuple is stored as {}, and a property without a public setter
/// is written but not read, so the next update erases it.
/// </summary>
internal static class DefaultJson
{
    public static JsonSerializerOptions Options { get; } = new()
    {
        AllowOutOfOrderMetadataProperties = true,
        IncludeFields = true,
        PropertyNameCaseInsensitive = true,
        TypeInfoResolver = JsonSerializerOptions.Default.TypeInfoResolver?.WithAddedModifier(AddSetters),
    };

    private static void AddSetters(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo member in type.Properties.Where(static member => member is { Get: not null, Set: null }))
        {
            member.Set = member.AttributeProvider switch
            {
                FieldInfo readOnly => readOnly.SetValue,
                PropertyInfo { CanWrite: true } property => property.SetValue,
                PropertyInfo property when BackingFieldOf(property) is { } backing => backing.SetValue,
                _ => null,
            };
        }
    }

    private static FieldInfo? BackingFieldOf(PropertyInfo property) =>
        property.DeclaringType?.GetField($"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic);
}
