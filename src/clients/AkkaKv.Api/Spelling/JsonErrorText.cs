using System.Text.Json;

namespace AkkaKv.Api.Spelling;

/// <summary>The errors of the JSON library for people. The library counts lines from 0, and editors count from 1.</summary>
internal static class JsonErrorText
{
    /// <summary>The reason with its place.</summary>
    public static string Of(Exception malformed) =>
        malformed is JsonException { LineNumber: { } line, BytePositionInLine: { } column, Path: var path }
        && malformed.Message.Contains(" LineNumber: ", StringComparison.Ordinal)
            ? $"{ReasonOf(malformed)} ({(path is null ? "" : $"{path}, ")}line {line + 1}, byte {column + 1})."
            : malformed.Message;

    /// <summary>The reason without its place and without a full stop.</summary>
    public static string ReasonOf(Exception malformed) =>
        malformed.Message.Split([" Path: $", " LineNumber: ", " Change the reader options"], StringSplitOptions.None)[0].TrimEnd('.');
}
