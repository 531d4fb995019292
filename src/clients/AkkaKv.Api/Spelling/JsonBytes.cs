using System.Text.Json;

namespace AkkaKv.Api.Spelling;

/// <summary>Bytes in JSON: as text under one name, or as base64 under that name followed by "Base64".</summary>
internal static class JsonBytes
{
    // JSON takes six bytes for a control character, and a value of zeros is not text.
    public static (string? Text, byte[]? Bytes) Write(ReadOnlySpan<byte> bytes) =>
        !bytes.ContainsAnyInRange((byte)0, (byte)8) && StrictText.TryDecode(bytes, out string? text)
            ? (text, null)
            : (null, bytes.ToArray());

    /// <exception cref="JsonException">Both are given, or neither.</exception>
    public static byte[] Read(string name, string? text, byte[]? bytes) => (text is null) == (bytes is null)
        ? throw new JsonException($"It must have either \"{name}\" or \"{name}Base64\".")
        : bytes ?? StrictText.Encode(text!);
}
