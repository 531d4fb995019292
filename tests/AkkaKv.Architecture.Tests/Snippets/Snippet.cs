using System.Text.RegularExpressions;

namespace AkkaKv.Architecture.Tests.Snippets;

/// <summary>A C# block of a Markdown page.</summary>
/// <param name="Page">The path of the page.</param>
/// <param name="Line">The number of the first line of code, from 1.</param>
/// <param name="Code">The text between the fences.</param>
/// <param name="Sample">The folder of the sample that the block is an excerpt of; empty for a complete program.</param>
internal sealed partial record Snippet(string Page, int Line, string Code, string Sample)
{
    /// <summary>The code, with its place in the page for the compiler's messages.</summary>
    public string Source => $"#line {Line} \"{Page}\"\n{Code}";

    public static IEnumerable<Snippet> Of(string page) => Parse(page, string.Join('\n', SourceTree.Lines(page)));

    public static IEnumerable<Snippet> Parse(string page, string text) => Block().Matches(text).Select(block => new Snippet(
        page, text.AsSpan(0, block.Groups["code"].Index).Count('\n') + 1, block.Groups["code"].Value, block.Groups["sample"].Value));

    /// <summary>The compiler's errors for a program; for an excerpt, the lines that its sample lacks.</summary>
    public IEnumerable<string> Problems()
    {
        if (Sample.Length == 0)
            return SnippetCompiler.ErrorsOf(Source);
        return Code.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Except(SourceTree.CSharpFiles(Sample).SelectMany(SourceTree.Lines).Select(line => line.Trim()))
            .Select(line => $"{Page}({Line}): {Sample} has no line \"{line}\"");
    }

    [GeneratedRegex(
        @"(<!-- Lines of (?<sample>samples/\S+) -->\s*)?```(csharp|cs|c#)( [^\n]*)?\n(?<code>.*?)```",
        RegexOptions.ExplicitCapture | RegexOptions.Singleline | RegexOptions.IgnoreCase,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Block();
}
