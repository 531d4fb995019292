using System.Runtime.CompilerServices;

namespace AkkaKv.Samples.Tests;

/// <summary>The documentation shows lines of the samples, so that they compile.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class DocumentationTests
{
    [Theory]
    [InlineData("using/akka.md", "Embedded")]
    [InlineData("using/client.md", "Client")]
    public void Code_that_the_documentation_takes_from_a_sample_is_in_it(string page, string name)
    {
        string root = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(Here())!, "..", ".."));
        HashSet<string> sample = [.. Directory.GetFiles(Path.Combine(root, "samples", name), "*.cs")
            .SelectMany(File.ReadAllLines).Select(line => line.Trim())];
        string[] shown = [.. LinesOfSample(File.ReadAllLines(Path.Combine(root, "docs", page)), name)];

        shown.Length.ShouldBeGreaterThan(10);
        shown.Where(line => !sample.Contains(line)).ShouldBeEmpty($"docs/{page} shows these lines as lines of samples/{name}");
    }

    private static IEnumerable<string> LinesOfSample(string[] page, string name)
    {
        for (int at = 0; at < page.Length; at++)
        {
            if (page[at] != $"<!-- Lines of samples/{name} -->")
                continue;
            at = Array.FindIndex(page, at, line => line.StartsWith("```csharp", StringComparison.Ordinal)) + 1;
            for (; page[at] != "```"; at++)
            {
                if (page[at].Trim().Length > 0)
                    yield return page[at].Trim();
            }
        }
    }

    private static string Here([CallerFilePath] string path = "") => path;
}
