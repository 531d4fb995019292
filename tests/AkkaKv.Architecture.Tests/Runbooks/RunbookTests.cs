using System.Text.RegularExpressions;

namespace AkkaKv.Architecture.Tests.Runbooks;

/// <summary>The operators' pages explain every warning and alert, and none that no longer exists.</summary>
public sealed class RunbookTests
{
    /// <summary>Each '!' line that passes on other texts, and the files or methods that write these.</summary>
    private static readonly Dictionary<string, string[]> Origins = new()
    {
        ["StatusReport ! …"] =
        [
            "StatusWarnings.", "HealthService.WarningsAsync", "HealthService.ClockAhead", "AccessCopy.Save", "AuditFile.",
            "NodeSecurity.PollUsersAsync", "NodeSecurity.RepeatAsync", "BrokenLinks.", "ProblemList.",
        ],
        ["SilentNodes ! Figures of … are missing: …"] = ["SilentNodes."],
        ["RepairReport ! …"] = ["RepairRun.Update", "RepairRun.Miss", "RepairCommand.StartAsync", "RepairCommand.AskAsync"],
        ["PlanPrinter ! …"] = ["PlanReasons."],
        ["ClusterPrinter ! waits: …"] = ["ProgressReasons.", "NodeReasons.", "TransferReasons.", "ComparisonReasons.", "WorkerReasons."],
        ["UpgradeCheckCommand ! …"] = ["UpgradeBlockers."],
    };

    private static readonly SourceSentence[] Sentences =
        [.. SourceTree.CSharpFiles("src").SelectMany(file => SourceSentence.Of(file, TextOf(file)))];

    private static readonly string[] Quotes = [.. SourceTree.Lines("docs/operating/runbook.md")
        .Where(line => line.StartsWith("| \"", StringComparison.Ordinal))
        .SelectMany(row => row.Split('|')[1].Split('"').Where((_, index) => index % 2 == 1))];

    [Fact]
    public void Each_line_that_begins_with_an_exclamation_mark_is_in_the_runbook() => Sentences
        .Where(line => line.Text.StartsWith("! ", StringComparison.Ordinal) && line.Text.Length > 2 && !IsQuoted(line))
        .Select(line => $"{line.Place.Split('.')[0]} {line.Text}")
        .Except(Origins.Keys)
        .ShouldBeEmpty("Quote the line in docs/operating/runbook.md. If it passes on other texts, list their origins in this test.");

    [Fact]
    public void Each_sentence_that_such_a_line_passes_on_is_in_the_runbook() => Origins.Values
        .SelectMany(places => places)
        .SelectMany(SentencesOf)
        .Where(sentence => !IsQuoted(sentence))
        .ShouldBeEmpty("Quote a part of each in the first column of docs/operating/runbook.md.");

    [Fact]
    public void The_runbook_quotes_only_texts_that_exist() =>
        Quotes.Where(quote => !Sentences.Any(sentence => sentence.Text.Contains(quote, StringComparison.Ordinal))).ShouldBeEmpty();

    [Fact]
    public void Each_alert_has_a_section_and_each_section_an_alert() => Find("docs/operating/runbook.md", @"(?<=\n### )AkkaKv\w+(?=\n\n\w)")
        .ShouldBe(Find("deploy/prometheus/rules.yaml", @"(?<=- alert: )\w+"), ignoreOrder: true);

    // Other tests compare these two references with the code.
    [Theory]
    [InlineData(@"`[A-Z]\w+:[\w:*]+`", "docs/reference/configuration.md")]
    [InlineData(@"`akkakv\.\w+`", "docs/reference/metrics.md")]
    public void The_advice_names_only_settings_and_metrics_that_exist(string name, string reference)
    {
        string[] pages = ["index", "operating/runbook", "operating/capacity", "operating/upgrades"];

        pages.SelectMany(page => Find($"docs/{page}.md", name)).Except(Find(reference, name)).ShouldBeEmpty();
    }

    // Shorter texts are names and fragments.
    private static SourceSentence[] SentencesOf(string place)
    {
        SourceSentence[] found = [.. Sentences.Where(sentence => sentence.Place.StartsWith(place, StringComparison.Ordinal)
            && (sentence.Text.Count(letter => letter == ' ') >= 3 || sentence.Text.EndsWith('.')))];
        found.ShouldNotBeEmpty($"{place} has no sentences. If they have moved, correct this test.");
        return found;
    }

    private static bool IsQuoted(SourceSentence sentence) => Quotes.Any(quote => sentence.Text.Contains(quote, StringComparison.Ordinal));

    private static string[] Find(string file, string pattern) => [.. Regex.Matches(TextOf(file), pattern).Select(match => match.Value)];

    private static string TextOf(string file) => string.Join('\n', SourceTree.Lines(file));
}
