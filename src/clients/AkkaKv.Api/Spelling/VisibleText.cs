using System.Globalization;
using System.Text;

namespace AkkaKv.Api.Spelling;

/// <summary>
/// Shows text from outside on a line of a log or a terminal. Characters that could end the line, move the cursor or reorder the
/// text beside them are written as escapes.
/// </summary>
internal static class VisibleText
{
    /// <summary>The text on one line: <c>\n</c>, <c>\u001b</c>. Text that was shown before stays as it is.</summary>
    public static string Of(string text)
    {
        int first = IndexOfHidden(text);
        if (first < 0)
            return text;
        var shown = new StringBuilder(text, 0, first, text.Length + 16);
        foreach (char each in text.AsSpan(first))
        {
            if (IsHidden(each))
                shown.Append(Escape(each));
            else
                shown.Append(each);
        }

        return shown.ToString();
    }

    /// <summary>
    /// Text of several lines, such as a stack trace. Each line after the first is indented, so that it cannot pass for another entry.
    /// </summary>
    public static string OfLines(string text) =>
        string.Join("\n    ", text.ReplaceLineEndings("\n").TrimEnd().Split('\n').Select(line => Of(line.TrimEnd())));

    /// <summary>Bytes as text: <c>\xHH</c> for each byte that is not UTF-8. Control characters stay, for the writer of the line.</summary>
    public static string Of(ReadOnlySpan<byte> bytes)
    {
        if (StrictText.TryDecode(bytes, out string? whole))
            return whole;
        var shown = new StringBuilder(bytes.Length + 16);
        while (!bytes.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(bytes, out Rune rune, out int length) == System.Buffers.OperationStatus.Done)
                shown.Append(rune);
            else
                Append(shown, bytes[..length]);
            bytes = bytes[length..];
        }

        return shown.ToString();
    }

    /// <summary>True when a character does more than appear, for example moves the cursor.</summary>
    public static bool IsHidden(char each) => each < ' ' || (each >= '\u007F' && char.GetUnicodeCategory(each) switch
    {
        UnicodeCategory.Control or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator => true,
        UnicodeCategory.Format => each is '\u061C' or '\uFEFF' or (>= '\u200E' and <= '\u200F') or (>= '\u202A' and <= '\u202E')
            or (>= '\u2066' and <= '\u2069'),
        _ => false,
    });

    private static int IndexOfHidden(string text)
    {
        for (int at = 0; at < text.Length; at++)
        {
            if (IsHidden(text[at]))
                return at;
        }

        return -1;
    }

    private static string Escape(char each) => each switch
    {
        '\n' => "\\n",
        '\r' => "\\r",
        '\t' => "\\t",
        _ => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)each:x4}"),
    };

    private static void Append(StringBuilder shown, ReadOnlySpan<byte> invalid)
    {
        foreach (byte each in invalid)
            shown.Append(CultureInfo.InvariantCulture, $"\\x{each:X2}");
    }
}
