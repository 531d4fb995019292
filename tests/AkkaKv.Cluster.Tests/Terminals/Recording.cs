using System.Security;
using System.Text;
using System.Text.RegularExpressions;

namespace AkkaKv.Cluster.Tests.Terminals;

/// <summary>Screens with captions, as a page of text and as an animated picture.</summary>
internal sealed class Recording
{
    private const int SecondsPerScreen = 5;
    private const int RowPixels = 18;
    private const string Colour = @"\e\[(?<code>[\d;]*)m";

    private readonly List<(string Caption, string Screen)> _screens = [];

    public static string Plain(string screen) => Regex.Replace(Regex.Replace(screen, Colour, ""), @"(?m) +$", "").TrimEnd();

    public void Add(string caption, string screen) => _screens.Add((caption, screen));

    public string Markdown() => string.Concat(_screens.Select(each => $"\n## {each.Caption}\n\n```console\n{Plain(each.Screen)}\n```\n"));

    public string Svg() => $$"""
        <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 700 {{(Tmux.Rows + 3) * RowPixels}}" width="700" xml:space="preserve">
        <style>
        text { font: 14px monospace; fill: #e6edf3; white-space: pre }
        .c1 { font-weight: bold } .c2 { fill: #9198a1 } .c31 { fill: #ff7b72 } .c32 { fill: #56d364 } .c33 { fill: #e3b341 }
        g { opacity: 0; animation: show {{_screens.Count * SecondsPerScreen}}s step-end infinite }
        @keyframes show { 0% { opacity: 1 } {{100.0 / _screens.Count:0.###}}% { opacity: 0 } }
        @media (prefers-reduced-motion) { g { animation: none } g:last-of-type { opacity: 1 } }
        </style>
        <rect width="100%" height="100%" fill="#0d1117"/><rect width="100%" height="27" fill="#30363d"/>
        {{string.Concat(_screens.Select(Frame))}}</svg>

        """;

    private static string Frame((string Caption, string Screen) shown, int index)
    {
        string[] rows = [SecurityElement.Escape($"{index + 1}. {shown.Caption}"), "", .. RowsOf(shown.Screen).TakeLast(Tmux.Rows)];
        string text = string.Concat(
            rows.Select((row, at) => row == "" ? "" : $"<text x=\"12\" y=\"{(at + 1) * RowPixels}\">{row}</text>\n"));
        return $"<g style=\"animation-delay: {index * SecondsPerScreen}s\">\n{text}</g>\n";
    }

    // The tool uses one attribute at a time, and tmux follows each reset with the default colours, 39 and 49.
    private static IEnumerable<string> RowsOf(string screen)
    {
        string code = "0";
        foreach (string line in screen.Split('\n'))
        {
            var cells = new List<(string Code, string Text)>();
            foreach (Match part in Regex.Matches(line.TrimEnd(), Colour + "|."))
            {
                if (!part.Groups["code"].Success)
                    cells.Add((code, SecurityElement.Escape(part.Value)));
                else if (part.Groups["code"].Value.Split(';')[^1] is var next && next != "49" && (next != "39" || code.Length == 2))
                    code = next;
            }

            foreach ((string Code, string Text)[] row in cells.Chunk(Tmux.Columns).DefaultIfEmpty([]))
                yield return Spans(row);
        }
    }

    private static string Spans((string Code, string Text)[] row)
    {
        var text = new StringBuilder();
        for (int at = 0; at < row.Length; at++)
        {
            if (at == 0 || row[at - 1].Code != row[at].Code)
                text.Append($"{(at == 0 ? "" : "</tspan>")}<tspan class=\"c{row[at].Code}\">");
            text.Append(row[at].Text);
        }

        return row.Length == 0 ? "" : $"{text}</tspan>";
    }
}
