namespace AkkaKv.Architecture.Tests.English;

/// <summary>Code and documents read as plain English at first reading.</summary>
public sealed class EnglishTests
{
    [Fact]
    public void No_file_has_a_banned_word() => EnglishScan.Files().SelectMany(EnglishScan.BannedWordsOf).ToArray().ShouldBeEmpty();

    [Fact]
    public void No_line_of_src_is_over_140_columns() => EnglishScan.Files().SelectMany(EnglishScan.WideLinesOf).ToArray().ShouldBeEmpty();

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
}
