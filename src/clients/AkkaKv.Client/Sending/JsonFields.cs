using System.Text.Json;

namespace AkkaKv.Client.Sending;

/// <summary>Reads optional properties of a response. One of an unexpected type counts as missing.</summary>
internal static class JsonFields
{
    public static JsonElement? Find(this JsonElement element, string name, JsonValueKind kind) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == kind ? value : null;

    public static string? Text(this JsonElement element, string name) => element.Find(name, JsonValueKind.String)?.GetString();

    public static bool Flag(this JsonElement element, string name, bool absent) =>
        element.TryGetProperty(name, out var value) ? value.ValueKind == JsonValueKind.True : absent;

    public static DateTimeOffset? Moment(this JsonElement element, string name) =>
        element.Find(name, JsonValueKind.String) is { } value && value.TryGetDateTimeOffset(out var moment) ? moment : null;
}
