using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;

namespace AkkaKv.Commands.Collections;

/// <summary>The bytes of Redis as strings of JSON. Text is itself; other bytes are "base64:" and their Base64.</summary>
internal static class BinaryText
{
    // JSON takes six bytes for each of these.
    private static readonly SearchValues<byte> Controls = SearchValues.Create(
        [.. Enumerable.Range(0, ' ').Where(static code => code is not ('\t' or '\n' or '\r')).Select(code => (byte)code)]);

    private static ReadOnlySpan<byte> Prefix => "base64:"u8;

    public static string Encode(byte[] bytes) =>
        IsText(bytes) ? Encoding.UTF8.GetString(bytes) : $"base64:{Convert.ToBase64String(bytes)}";

    /// <summary>A string that <see cref="Encode"/> cannot have made is text, whatever it begins with.</summary>
    public static byte[] Decode(string text) => Decode(Encoding.UTF8.GetBytes(text));

    public static byte[] Decode(byte[] utf8) => Unescaped(utf8) ?? utf8;

    public static byte[] Decode(ReadOnlySpan<byte> utf8) => Unescaped(utf8) ?? utf8.ToArray();

    /// <summary>As <see cref="Decode(ReadOnlySpan{byte})"/>, without a copy of text.</summary>
    public static ReadOnlySpan<byte> View(ReadOnlySpan<byte> utf8) => utf8.StartsWith(Prefix) ? Unescaped(utf8) ?? utf8 : utf8;

    public static byte[] EncodeToUtf8(byte[] bytes) => IsText(bytes) ? bytes : Escaped(bytes);

    /// <summary>True when <see cref="EncodeToUtf8"/> gives this text for some bytes.</summary>
    public static bool IsEncoded(ReadOnlySpan<byte> utf8) => IsPrintable(utf8) || utf8.SequenceEqual(EncodeToUtf8(Decode(utf8.ToArray())));

    /// <summary>True for printable ASCII that is its own encoding, as most names and values are.</summary>
    public static bool IsPrintable(ReadOnlySpan<byte> bytes) =>
        !bytes.ContainsAnyExceptInRange((byte)' ', (byte)'~') && !bytes.StartsWith(Prefix);

    /// <summary>True when each part of these bytes between two ASCII characters is its own encoding.</summary>
    public static bool HasOnlyText(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) && !bytes.ContainsAny(Controls) && bytes.IndexOf(Prefix) < 0;

    private static bool IsText(byte[] bytes) => Utf8.IsValid(bytes) && !bytes.AsSpan().ContainsAny(Controls) && Unescaped(bytes) is null;

    private static byte[] Escaped(byte[] bytes)
    {
        var text = new byte[Prefix.Length + Base64.GetMaxEncodedToUtf8Length(bytes.Length)];
        Prefix.CopyTo(text);
        Base64.EncodeToUtf8(bytes, text.AsSpan(Prefix.Length), out _, out _);
        return text;
    }

    private static byte[]? Unescaped(ReadOnlySpan<byte> text)
    {
        if (!text.StartsWith(Prefix) || text.ContainsAny(" \t\n\r"u8) || !Base64.IsValid(text[Prefix.Length..], out int length))
            return null;
        var bytes = new byte[length];
        bool isDecoded = Base64.DecodeFromUtf8(text[Prefix.Length..], bytes, out _, out _) == OperationStatus.Done;
        return isDecoded && !IsText(bytes) ? bytes : null;
    }
}
