namespace AkkaKv.Architecture.Tests.English;

/// <summary>The banned words and wide lines of the repository's code and documents.</summary>
internal static class EnglishScan
{
    private const int ColumnsMax = 140;

    // This folder has to spell out the words that it bans.
    private const string Self = "tests/AkkaKv.Architecture.Tests/English/";

    /// <summary>Every file that is read, relative to the root.</summary>
    public static IReadOnlyList<string> Files() =>
    [
        .. SourceTree.CSharpFiles("src", "tests", "bench", "samples").Where(path => !path.StartsWith(Self, StringComparison.Ordinal)),
        .. SourceTree.Files("docs", "*.md"),
        "README.md",
        "CHANGELOG.md",
    ];

    /// <summary>Each banned word of a file as "file:line: 'word'; write …". Line 0 is the file's name.</summary>
    public static IEnumerable<string> BannedWordsOf(string path) =>
        BannedWordsIn([Path.GetFileNameWithoutExtension(path)]).Select(found => Finding(path, 0, found.Rule))
            .Concat(BannedWordsIn(SourceTree.Lines(path)).Select(found => Finding(path, found.Line, found.Rule)));

    /// <summary>Each banned word of a text with its line, from 1.</summary>
    public static IEnumerable<(int Line, BannedWord Rule)> BannedWordsIn(IReadOnlyList<string> lines)
    {
        IReadOnlyList<Word> words = Word.Of(lines);
        for (int at = 0; at < words.Count; at++)
        {
            if (BannedWord.All.FirstOrDefault(rule => rule.Matches(words, at)) is { } rule)
                yield return (words[at].Line, rule);
        }
    }

    /// <summary>Each line of a source file that is too wide, as "file:line: …".</summary>
    public static IEnumerable<string> WideLinesOf(string path)
    {
        if (!SourceTree.Sources.Any(folder => path.StartsWith(folder + "/", StringComparison.Ordinal)))
            return [];
        return SourceTree.Lines(path).Index()
            .Where(line => line.Item.Length > ColumnsMax)
            .Select(line => FormattableString.Invariant($"{path}:{line.Index + 1}: {line.Item.Length} columns; wrap at {ColumnsMax}"));
    }

    private static string Finding(string path, int line, BannedWord rule) =>
        FormattableString.Invariant($"{path}:{line}: '{rule.Phrase}'; write {rule.Instead}");
}
