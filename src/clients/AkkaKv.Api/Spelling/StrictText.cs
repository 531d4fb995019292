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

    // With the identifier, a reader keeps this encoding after a byte order mark. GetBytes never writes one.
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true);

    /// <summary>Decodes UTF-8.</summary>
    /// <returns>False when a byte is not part of UTF-8.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out string? text)
    {
        text = System.Text.Unicode.Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;
        return text is not null;
    }

    /// <summary>Reads a file in the encoding of its byte order mark, else in the given one, else as UTF-8.</summary>
    /// <remarks>Invalid UTF-8 is a <see cref="DecoderFallbackException"/>.</remarks>
    public static StreamReader ReaderOf(Stream file, int bufferBytes, Encoding? encoding = null) =>
        new(file, encoding ?? Utf8, detectEncodingFromByteOrderMarks: true, bufferBytes);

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
        // Half of a surrogate pair is enumerated as that character too.
        foreach (Rune each in text.EnumerateRunes())
        {
            if (each == Rune.ReplacementChar)
                return false;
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
}
