namespace AkkaKv.Architecture.Tests.Snippets;

/// <summary>Each C# block of the documentation compiles: alone, or in the sample that it is taken from.</summary>
public sealed class SnippetTests
{
    private static readonly string[] Folders = ["docs", "eng", "samples"];

    public static TheoryData<string> Pages() =>
        [.. Folders.SelectMany(folder => SourceTree.Files(folder, "*.md")).Prepend("README.md").Where(page => Snippet.Of(page).Any())];

    [Theory]
    [MemberData(nameof(Pages))]
    public void The_code_of_a_page_compiles(string page)
    {
        string[] problems = [.. Snippet.Of(page).SelectMany(snippet => snippet.Problems())];

        Assert.True(problems.Length == 0, string.Join('\n', problems));
    }

    [Theory]
    [InlineData("Text\n```csharp\nAkkaKv.Client.AkkaKvClient.Missing();\n```", "page.md(3,28): error CS0117")]
    [InlineData("- Text\n  ```cs\n  Missing();\n  ```", "page.md(3,3): error CS0103")]
    [InlineData("<!-- Lines of samples/Client -->\n```csharp\nMissing();\n```", "page.md(3): samples/Client has no line")]
    public void Wrong_code_is_reported_with_its_line(string text, string problem) =>
        Snippet.Parse("page.md", text).Single().Problems().ShouldHaveSingleItem().ShouldStartWith(problem);
}
