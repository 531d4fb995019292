using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Output;

/// <summary>Sentences for people: wrapped and coloured on a terminal, one plain line each where output is redirected.</summary>
internal sealed class TextPrinter(Terminal terminal, TextWriter writer, bool isTerminal)
{
    public TextWriter Writer => writer;

    public bool IsTerminal => isTerminal;

    public static TextPrinter ForOut(Terminal terminal) => new(terminal, terminal.OutText, terminal.OutIsTerminal);

    public static TextPrinter ForError(Terminal terminal) => new(terminal, terminal.Error, terminal.ErrorIsTerminal);

    /// <summary>A line that begins with "!" needs an operator, and has that colour.</summary>
    public void WriteLine(string text) => WriteLine(text, text.StartsWith("! ", StringComparison.Ordinal) ? Tone.Attention : Tone.Plain);

    public void WriteLine(string text, Tone tone)
    {
        foreach (string line in WordWrap.Lines(VisibleText.Of(text), isTerminal ? terminal.Size().Columns : int.MaxValue, "  "))
            writer.Write(Paint(line, tone) + Environment.NewLine);
    }

    /// <summary>Replaces the current line of a terminal. The text is cut, because a wrapped line could not be replaced.</summary>
    public void ReplaceLine(string text)
    {
        int width = Math.Max(0, terminal.Size().Columns - 2);
        string whole = VisibleText.Of(text);
        string shown = whole[..Math.Min(whole.Length, width)];
        while (WordWrap.WidthOf(shown) > width)
            shown = shown[..^1];
        if (shown.Length < whole.Length)
            shown += "…";
        writer.Write(terminal.IsDumb ? $"\r{shown.PadRight(width + 1)}\r" : "\r\e[K" + shown);
    }

    public string Paint(string text, Tone tone) =>
        isTerminal && tone != Tone.Plain && text.Length > 0 && !terminal.IsDumb && terminal.Variable("NO_COLOR") is null
            ? $"\e[{(int)tone}m{text}\e[0m"
            : text;
}
