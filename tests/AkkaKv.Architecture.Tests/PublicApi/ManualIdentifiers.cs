using System.Text.RegularExpressions;

namespace AkkaKv.Architecture.Tests.PublicApi;

/// <summary>The identifiers in the code that users read: the code spans and blocks of the manual, the samples and the template.</summary>
internal static partial class ManualIdentifiers
{
    // These pages are for contributors, or name what a release has removed.
    private static readonly string[] OtherPages =
        ["docs/adr/", "docs/internals/", "docs/operating/upgrades.md", "docs/operating/earlier-releases.md"];

    private static readonly string[] PageFolders = ["docs", "eng", "samples"];

    public static HashSet<string> Read()
    {
        IEnumerable<string> pages = PageFolders.SelectMany(folder => SourceTree.Files(folder, "*.md")).Append("README.md")
            .Where(page => !OtherPages.Any(other => page.StartsWith(other, StringComparison.Ordinal)));
        IEnumerable<string> programs = SourceTree.CSharpFiles("samples", "templates");
        return [.. pages.SelectMany(page => OfPage(TextOf(page))), .. programs.SelectMany(file => OfProgram(TextOf(file)))];
    }

    public static IEnumerable<string> OfPage(string markdown) => Code().Matches(markdown).SelectMany(code => NamesIn(code.Value));

    private static IEnumerable<string> OfProgram(string source) => NamesIn(CommentLine().Replace(source, ""));

    private static IEnumerable<string> NamesIn(string code) => Identifier().Matches(code).Select(name => name.Value);

    private static string TextOf(string path) => string.Join('\n', SourceTree.Lines(path));

    [GeneratedRegex("```.*?```|`[^`]+`", RegexOptions.Singleline, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Code();

    [GeneratedRegex("^ *//.*$", RegexOptions.Multiline, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex CommentLine();

    [GeneratedRegex(@"\w+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Identifier();
}
