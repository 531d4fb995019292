using System.Text.RegularExpressions;
using Spectre.Console;

namespace AkkaKv.Cli.Output;

/// <summary>Breaks text at spaces. A long word or a quoted command stays on one line, so that it can be copied.</summary>
internal static partial class WordWrap
{
    /// <summary>The columns that the text takes on a terminal.</summary>
    public static int WidthOf(string text) => System.Text.Ascii.IsValid(text) ? text.Length : text.GetCellWidth();

    public static int LongestWord(string text) =>
        Word().Matches(text).Select(static word => WidthOf(word.Value.TrimStart())).DefaultIfEmpty().Max();

    /// <summary>At least one line. The indent begins each line after the first.</summary>
    public static List<string> Lines(string text, int width, string indent = "")
    {
        if (WidthOf(text) <= width)
            return [text];
        List<string> lines = [""];
        foreach (string word in Word().Matches(text).Select(static match => match.Value))
        {
            if (lines[^1].Length == 0 || WidthOf(lines[^1] + word) <= width)
                lines[^1] += word;
            else
                lines.Add(indent + word.TrimStart());
        }

        return lines;
    }

    [GeneratedRegex(@"\G *(?:['`]akkakv [^'`]*['`]|[^ ])+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Word();
}
