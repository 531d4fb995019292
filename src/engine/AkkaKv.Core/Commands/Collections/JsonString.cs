using System.Buffers;

namespace AkkaKv.Commands.Collections;

/// <summary>ASCII text as a string of JSON, without the setup of a reader or a writer.</summary>
/// <remarks>Most items are such text, and the rows of streams and the documents of job queues all have escapes.</remarks>
internal static class JsonString
{
    private static readonly SearchValues<byte> Known =
        SearchValues.Create([.. Escaped, .. Enumerable.Range(' ', '~' - ' ' + 1).Select(static code => (byte)code)]);

    private static readonly SearchValues<byte> NeedingEscape = SearchValues.Create(Escaped);

    private static ReadOnlySpan<byte> Escaped => "\"\\\r\n\t"u8;

    // What follows the backslash for each of these.
    private static ReadOnlySpan<byte> Letters => "\"\\rnt"u8;

    /// <returns>The bytes that the JSON writer would give; null for other text.</returns>
    public static byte[]? TryQuote(ReadOnlySpan<byte> text)
    {
        if (text.ContainsAnyExcept(Known))
            return null;
        var json = new byte[text.Length + text.CountAny(NeedingEscape) + 2];
        (json[0], json[^1]) = ((byte)'"', (byte)'"');
        Span<byte> rest = json.AsSpan(1);
        for (int at; (at = text.IndexOfAny(NeedingEscape)) >= 0; text = text[(at + 1)..], rest = rest[(at + 2)..])
        {
            text[..at].CopyTo(rest);
            (rest[at], rest[at + 1]) = ((byte)'\\', Letters[Escaped.IndexOf(text[at])]);
        }

        text.CopyTo(rest);
        return json;
    }

    /// <param name="text">The UTF-8 of the string. Without escapes it is a part of the JSON.</param>
    /// <returns>False for other JSON, and for a string with other escapes.</returns>
    public static bool TryUnquote(ReadOnlySpan<byte> json, out ReadOnlySpan<byte> text)
    {
        text = default;
        if (json is not [(byte)'"', .. var quoted, (byte)'"'])
            return false;
        int length = quoted.Length;
        for (ReadOnlySpan<byte> left = quoted; left.IndexOf((byte)'\\') is >= 0 and var at; left = left[(at + 2)..], length--)
        {
            if (at + 1 == left.Length || !Letters.Contains(left[at + 1]))
                return false;
        }

        text = length == quoted.Length ? quoted : Unescape(quoted, length);
        return true;
    }

    private static byte[] Unescape(ReadOnlySpan<byte> quoted, int length)
    {
        var text = new byte[length];
        Span<byte> rest = text;
        for (int at; (at = quoted.IndexOf((byte)'\\')) >= 0; quoted = quoted[(at + 2)..], rest = rest[(at + 1)..])
        {
            quoted[..at].CopyTo(rest);
            rest[at] = Escaped[Letters.IndexOf(quoted[at + 1])];
        }

        quoted.CopyTo(rest);
        return text;
    }
}
