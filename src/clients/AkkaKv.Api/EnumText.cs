using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>
/// The texts of enum values in URLs, JSON, headers and on command lines: the value's name in lower-case words joined by
/// hyphens, <c>write-both-read-old</c>. Every enum of this API has its texts from here and nowhere else.
/// </summary>
/// <remarks>
/// The texts are public. A renamed value keeps its text with <see cref="JsonStringEnumMemberNameAttribute"/>.
/// </remarks>
public static class EnumText
{
    /// <summary>The text of a value.</summary>
    public static string Of<T>(T value)
        where T : struct, Enum => Texts<T>.ByValue.TryGetValue(value, out string? text)
            ? text
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"{typeof(T).Name} has no such value.");

    /// <summary>Reads a text.</summary>
    /// <returns>False when no value has this text; then <paramref name="value"/> is the default.</returns>
    public static bool TryParse<T>(string? text, out T value)
        where T : struct, Enum
    {
        value = default;
        return text is not null && Texts<T>.ByText.TryGetValue(text, out value);
    }

    /// <summary>All texts, in the order of the values.</summary>
    public static IReadOnlyList<string> All<T>()
        where T : struct, Enum => Texts<T>.InOrder;

    private static class Texts<T>
        where T : struct, Enum
    {
        public static readonly Dictionary<T, string> ByValue = Enum.GetValues<T>().ToDictionary(value => value, Name);
        public static readonly Dictionary<string, T> ByText =
            ByValue.ToDictionary(pair => pair.Value, pair => pair.Key, StringComparer.Ordinal);
        public static readonly string[] InOrder = [.. Enum.GetValues<T>().Select(value => ByValue[value])];

        private static string Name(T value)
        {
            string name = value.ToString();
            return typeof(T).GetField(name)?.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name
                ?? JsonNamingPolicy.KebabCaseLower.ConvertName(name);
        }
    }
}

/// <summary>Writes and reads an enum in JSON by its text, as in <c>write-new</c>. Numbers are refused.</summary>
public sealed class EnumTextConverter<T> : JsonConverter<T>
    where T : struct, Enum
{
    /// <inheritdoc/>
    public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        string? text = reader.TokenType == JsonTokenType.String ? reader.GetString() : null;
        return EnumText.TryParse(text, out T value)
            ? value
            : throw new JsonException(
                $"A {typeof(T).Name} must be one of {string.Join(", ", EnumText.All<T>())}; found {text ?? "no text"}.");
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteStringValue(EnumText.Of(value));
    }
}
