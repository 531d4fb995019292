using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace AkkaKv.Api.Spelling;

/// <summary>
/// Converts between UTF-8 and text without loss. Every place where text enters uses it: a byte that is not UTF-8 and half of a
/// surrogate pair are refused, never replaced by U+FFFD, because two different inputs would become the same text.
/// </summary>
internal static class StrictText
{
    /// <summary>The requirement on such text, for error messages.</summary>
    public const string Required = "UTF-8";

    private const char Replacement = '\uFFFD';

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Decodes UTF-8.</summary>
    /// <returns>False when a byte is not part of UTF-8.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out string? text)
    {
        text = System.Text.Unicode.Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;
        return text is not null;
    }

    /// <summary>Decodes the content of a text file: UTF-8, or the encoding of its byte order mark.</summary>
    /// <returns>False with the offset of the first byte that is not part of that encoding.</returns>
    public static bool TryDecodeFile(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out string? text, out int invalidAt)
    {
        if (WideEncodingOf(bytes) is { } wide && bytes.StartsWith(wide.Preamble))
        {
            try
            {
                (text, invalidAt) = (wide.GetString(bytes)[1..], -1);
                return true;
            }
            catch (DecoderFallbackException invalid)
            {
                (text, invalidAt) = (null, invalid.Index);
                return false;
            }
        }

        int mark = bytes.StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0;
        invalidAt = TryDecode(bytes[mark..], out text) ? -1 : IndexOfInvalid(bytes);
        return text is not null;
    }

    /// <summary>UTF-16 or UTF-32, by a byte order mark or the zeros of a first character of ASCII; else null.</summary>
    public static Encoding? WideEncodingOf(ReadOnlySpan<byte> beginning) => beginning switch
    {
        [0xFF, 0xFE, 0, 0, ..] or [> 0, 0, 0, 0, ..] => new UTF32Encoding(bigEndian: false, true, throwOnInvalidCharacters: true),
        [0, 0, 0xFE, 0xFF, ..] or [0, 0, 0, > 0, ..] => new UTF32Encoding(bigEndian: true, true, throwOnInvalidCharacters: true),
        [0xFF, 0xFE, ..] or [> 0, 0, ..] => new UnicodeEncoding(bigEndian: false, true, throwOnInvalidBytes: true),
        [0xFE, 0xFF, ..] or [0, > 0, ..] => new UnicodeEncoding(bigEndian: true, true, throwOnInvalidBytes: true),
        _ => null,
    };

    /// <summary>Encodes as UTF-8.</summary>
    /// <exception cref="ArgumentException">The text has half of a surrogate pair.</exception>
    public static byte[] Encode(string text)
    {
        try
        {
            return Utf8.GetBytes(text);
        }
        catch (EncoderFallbackException broken)
        {
            throw new ArgumentException(
                $"The text has half of a surrogate pair at character {broken.Index}, which UTF-8 cannot encode. Correct the text, or use "
                + "bytes.",
                nameof(text),
                broken);
        }
    }

    /// <summary>
    /// True when text that the runtime has decoded, such as an argument or an environment variable, is unchanged. The runtime
    /// replaces invalid bytes by U+FFFD, so text with that character is refused.
    /// </summary>
    public static bool IsIntact(ReadOnlySpan<char> text)
    {
        for (int at = 0; at < text.Length; at++)
        {
            if (text[at] == Replacement)
                return false;
            if (!char.IsSurrogate(text[at]))
                continue;
            if (at + 1 == text.Length || !char.IsSurrogatePair(text[at], text[at + 1]))
                return false;
            at++;
        }

        return true;
    }

    /// <summary>True when text is intact and has no control characters, so that it can be a name within a line.</summary>
    public static bool IsName(ReadOnlySpan<char> text)
    {
        foreach (char each in text)
        {
            if (VisibleText.IsHidden(each))
                return false;
        }

        return IsIntact(text);
    }

    private static int IndexOfInvalid(ReadOnlySpan<byte> bytes)
    {
        int at = 0;
        while (Rune.DecodeFromUtf8(bytes[at..], out _, out int length) == System.Buffers.OperationStatus.Done)
            at += length;
        return at;
    }
}
