using System.Text.RegularExpressions;

namespace AkkaKv.Architecture.Tests;

/// <summary>What the documents refer to exists, and the overview is complete.</summary>
public sealed partial class DocumentTests
{
    private static readonly string[] Documents = ["README.md", "CHANGELOG.md", .. SourceTree.Files("docs", "*.md")];

    [Fact]
    public void Links_lead_to_files_and_headings_that_exist()
    {
        var broken = new List<string>();
        foreach (string document in Documents)
        {
            foreach (Match link in Link().Matches(TextOf(document)))
            {
                string path = link.Groups["path"].Value;
                string target = path.Length == 0 ? document : Path.Combine(Path.GetDirectoryName(document)!, path);
                string heading = link.Groups["heading"].Value;
                if (!Path.Exists(Path.Combine(SourceTree.Root, target)) || (heading.Length > 0 && !HeadingsOf(target).Contains(heading)))
                    broken.Add($"{document}: {link.Value}");
            }
        }

        broken.ShouldBeEmpty();
    }

    [Fact]
    public void Paths_in_commands_exist()
    {
        string[] missing = [.. Documents.SelectMany(document => RepositoryPath().Matches(TextOf(document))
            .Select(path => path.Value.TrimEnd('.', '/'))
            .Where(path => !Path.Exists(Path.Combine(SourceTree.Root, path)))
            .Select(path => $"{document}: {path}"))];
        missing.ShouldBeEmpty();
    }

    [Fact]
    public void The_overview_lists_every_part_once_and_every_room_of_the_core()
    {
        string[] lines = SourceTree.Lines("docs/internals/architecture.md");
        foreach (string project in ProjectArrowTests.Parts())
            lines.Count(line => line.Contains($"| `{project}` |", StringComparison.Ordinal)).ShouldBe(1, project);
        foreach (string file in SourceTree.CSharpFiles("src/engine/AkkaKv.Core").Where(file => file.Count(letter => letter == '/') > 3))
            lines.ShouldContain(line => Regex.IsMatch(line, $@"^ (.* )?{file.Split('/')[3]}\b"), file);
    }

    [Fact]
    public void The_table_of_contents_lists_every_page_once()
    {
        string contents = TextOf("docs/index.md");
        foreach (string page in SourceTree.Files("docs", "*.md").Select(path => path["docs/".Length..]))
        {
            if (page == "index.md" || page.StartsWith("adr/", StringComparison.Ordinal))
                continue;
            page.ShouldMatch(@"^(start|concepts|using|operating|reference|internals)/[a-z-]+\.md$");
            (contents.Split($"]({page})").Length - 1).ShouldBe(1, $"docs/index.md must link to {page} once");
        }
    }

    [Fact]
    public void The_index_of_decisions_lists_each_once()
    {
        string index = TextOf("docs/adr/README.md");
        foreach (string? page in SourceTree.Files("docs/adr", "0*.md").Select(Path.GetFileName))
            (index.Split($"]({page})").Length - 1).ShouldBe(1, $"docs/adr/README.md must link to {page} once");
    }

    [Fact]
    public void The_pages_that_the_product_names_exist()
    {
        string[] files = [.. SourceTree.CSharpFiles("src"), .. SourceTree.Files("deploy", "*"), .. SourceTree.Files("hocon", "*")];

        files.SelectMany(file => Regex.Matches(TextOf(file), @"\bdocs/[\w/-]+\.md")
            .Where(page => !File.Exists(Path.Combine(SourceTree.Root, page.Value)))
            .Select(page => $"{file}: {page.Value}")).ShouldBeEmpty();
    }

    // Pages once contradicted each other about these subjects. A line about one must name the setting or the command that decides it.
    [Theory]
    [InlineData(@"[Hh]ints (live|wait)\b[^.|]*\b(\d+ ?h|age)\b", "`Hints:LifetimeSeconds`")]
    [InlineData(@"move a node to another address|where it moved|members are fixed", "`akkakv cluster move ")]
    public void Advice_to_operators_names_what_decides_the_matter(string subject, string decider)
    {
        string[] pages = [.. SourceTree.Files("docs/operating", "*.md"), .. SourceTree.Files("docs/concepts", "*.md")];
        string[] lines = [.. pages.SelectMany(SourceTree.Lines).Where(line => Regex.IsMatch(line, subject))];

        lines.ShouldNotBeEmpty();
        lines.ShouldAllBe(line => line.Contains(decider, StringComparison.Ordinal));
    }

    [Fact]
    public void The_files_that_the_tour_loads_exist()
    {
        string[] files = [.. SourceTree.Lines("docs/start/tour.md").Where(line => line.StartsWith("akkakv load ", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[2])];

        files.ShouldNotBeEmpty();
        files.ShouldAllBe(file => File.Exists(Path.Combine(SourceTree.Root, file)));
    }

    [Theory]
    [InlineData(@"You need the SDK")]
    [InlineData(@"first build takes")]
    [InlineData(@"tests take")]
    public void The_readme_says_what_a_newcomer_needs_and_waits_for(string statement) => TextOf("README.md").ShouldMatch(statement);

    [Fact]
    public void The_readme_has_fewer_than_900_words() =>
        TextOf("README.md").Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Length.ShouldBeLessThan(900);

    [Fact]
    public void The_figures_of_the_readme_are_those_of_the_performance_page()
    {
        string performance = TextOf("docs/reference/performance.md");
        string[] figures = [.. Regex.Matches(TextOf("README.md"), @"(?<=\*\*)[\d.,]+(?=\*\*)").Select(figure => figure.Value)];

        figures.ShouldNotBeEmpty();
        figures.Where(figure => !Regex.IsMatch(performance, $@"(?<![\d.,]){Regex.Escape(figure)}(?![.,]?\d)")).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("RingManagerActor")]
    [InlineData("QuorumCoordinator")]
    [InlineData("MembershipActor")]
    [InlineData("HintActor")]
    [InlineData("AntiEntropyActor")]
    [InlineData("IdActor")]
    [InlineData("AkkaKvRegion")]
    public void The_readme_and_the_overview_name_the_main_actors(string actor)
    {
        SourceTree.CSharpFiles("src").ShouldContain(file => TextOf(file).Contains($"class {actor}"));
        TextOf("README.md").ShouldContain($"`{actor}`");
        TextOf("docs/internals/architecture.md").ShouldContain($"`{actor}`");
    }

    [Fact]
    public void The_tour_says_when_to_stop_a_node_that_leaves() =>
        TextOf("docs/start/tour.md").ShouldMatch(@"(?s)cluster leave node-4.*Then stop it");

    [Theory]
    [InlineData("three-machines")]
    [InlineData("sizing")]
    [InlineData("security")]
    [InlineData("upgrades")]
    [InlineData("backups")]
    [InlineData("disk-space")]
    public void Each_task_of_an_operator_has_a_section(string heading) => Documents.SelectMany(HeadingsOf).ShouldContain(heading);

    private static string TextOf(string document) => string.Join('\n', SourceTree.Lines(document));

    // As GitHub makes them: lower case, without punctuation, hyphens for spaces.
    private static HashSet<string> HeadingsOf(string document) =>
        [.. SourceTree.Lines(document).Where(line => line.StartsWith('#'))
            .Select(line => Punctuation().Replace(line.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-'))];

    [GeneratedRegex(@"\]\((?![a-z]+:)(?<path>[^)#\s]*)(#(?<heading>[^)\s]+))?\)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Link();

    [GeneratedRegex(@"(?<![\w./-])(src|tests|bench|samples)/[\w./-]+", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex RepositoryPath();

    [GeneratedRegex(@"[^\w\- ]", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Punctuation();
}
