namespace AkkaKv.Architecture.Tests.English;

/// <summary>
/// Code and documents read as plain English at first reading. Folders that do not yet are listed in
/// <c>plain-english.txt</c> with their counts, which may only shrink.
/// </summary>
public sealed class EnglishTests(ITestOutputHelper output)
{
    // Set to 1, it writes down the counts of now: after a folder became cleaner, or files moved between folders.
    private const string RewriteVariable = "AKKAKV_REWRITE_ENGLISH";

    [Fact]
    public void Banned_words_and_wide_lines_only_become_fewer()
    {
        EnglishAllowances allowed = EnglishAllowances.Read();
        var findings = EnglishScan.Files().GroupBy(EnglishScan.FolderOf).ToDictionary(
            folder => folder.Key,
            folder => (Words: (string[])[.. folder.SelectMany(EnglishScan.BannedWordsOf)], Lines: (string[])[.. folder.SelectMany(EnglishScan.WideLinesOf)]),
            StringComparer.Ordinal);
        var counts = findings.ToDictionary(folder => folder.Key, folder => new EnglishCount(folder.Value.Words.Length, folder.Value.Lines.Length));
        EnglishCount total = EnglishCount.Sum(counts.Values);
        output.WriteLine($"{total}; allowed {allowed.Total}");
        if (Environment.GetEnvironmentVariable(RewriteVariable) == "1")
        {
            total.BannedWords.ShouldBeLessThanOrEqualTo(allowed.Total.BannedWords);
            total.WideLines.ShouldBeLessThanOrEqualTo(allowed.Total.WideLines);
            EnglishAllowances.Write(counts);
            return;
        }

        var broken = new List<string>();
        foreach (string folder in findings.Keys.Order(StringComparer.Ordinal))
        {
            AddWhatIsNew(broken, folder, "banned words", findings[folder].Words, allowed.Of(folder).BannedWords);
            AddWhatIsNew(broken, folder, "lines over 140 columns", findings[folder].Lines, allowed.Of(folder).WideLines);
        }

        broken.ShouldBeEmpty($"write plain English; where files moved between folders, run this test once with {RewriteVariable}=1");
    }

    [Theory]
    [InlineData("// The node is", "// told.", "is told")]
    [InlineData("public void A_lease_stands_for_a_node()", "", "stands")]
    [InlineData("private readonly HintLane _lane;", "", "lane", "lane")]
    [InlineData("string text = \"kept for ever\";", "", "for ever")]
    [InlineData("internal static class ErrorWords", "", "words")]
    [InlineData("/// <summary>Ask whoever knows.</summary>", "", "whoever")]
    public void Banned_words_are_found_in_comments_names_and_texts(string first, string second, params string[] expected) =>
        EnglishScan.BannedWordsIn([first, second]).Select(found => found.Rule.Phrase).ShouldBe(expected);

    [Theory]
    [InlineData("// It is renewed; told once, it outstands all. A stand-alone node, whole and sound.")]
    [InlineData("string path = \"the home directory\"; Console.WriteLine(commandLine);")]
    [InlineData("// ZooKeeper needs two words a line, for every node.")]
    public void Standard_terms_are_not_banned(string text) => EnglishScan.BannedWordsIn([text]).ShouldBeEmpty();

    private static void AddWhatIsNew(List<string> broken, string folder, string what, string[] found, int allowed)
    {
        if (found.Length > allowed)
            broken.AddRange([$"{folder} has {found.Length} {what}; at most {allowed} are allowed:", .. found]);
    }
}
