using System.Diagnostics.CodeAnalysis;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Output;

/// <summary>Writes JSON with names in camel case and unescaped text of any language.</summary>
internal static class JsonText
{
    private static readonly JsonSerializerOptions Single = new(JsonSerializerDefaults.Web)
    {
        Converters = { new DurationJson() },
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private static readonly JsonSerializerOptions Indented = new(Single) { WriteIndented = true };

    /// <summary>Prints a result to standard output. JSON escapes control characters itself.</summary>
    public static void Print<T>(Terminal terminal, T value) =>
        terminal.OutText.Write(JsonSerializer.Serialize(value, Indented) + Environment.NewLine);

    /// <summary>The text of a file, with a further converter.</summary>
    [SuppressMessage("Performance", "CA1869", Justification = "A run writes one such file.")]
    public static string Of<T>(T value, JsonConverter converter) =>
        JsonSerializer.Serialize(value, new JsonSerializerOptions(Indented) { Converters = { converter } }) + Environment.NewLine;

    /// <summary>One line.</summary>
    public static string LineOf<T>(T value) => JsonSerializer.Serialize(value, Single);
}
