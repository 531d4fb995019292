using System.CommandLine;
using System.Text.RegularExpressions;
using AkkaKv.Architecture.Tests;
using AkkaKv.Cli.Live;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;

namespace AkkaKv.Cli.Tests.Commands;

/// <summary>The commands and options that messages, comments and documents mention exist.</summary>
public sealed class MentionedCommandTests
{
    // After a quote, a tag, a prompt, a colon or an operator of the shell, or at the start of a line.
    private const string Mention = """
        (?m)(?<=(?:^|['"`(>;&$]|[^|\s] \||[a-z]: |\ --\ |cli/) *)akkakv (?=(?<rest>(?:(?!akkakv |\\n|[.,:] )[^'"`<;&#\n])*))
        """;

    private static readonly string[] Folders = ["src", "docs", "deploy", "samples", "templates"];
    private static readonly string[] Extensions = [".cs", ".md", ".js", ".html", ".json", ".yaml", ".yml", ".sh", ".service", ".ps1"];

    // Inputs of key derivations.
    private static readonly string[] OtherTexts = ["key id", "record key", "context secret"];

    [Fact]
    public void Every_mentioned_command_exists_with_its_options()
    {
        Command root = Root();
        (string File, string Text)[] mentions = [.. Folders.SelectMany(folder => SourceTree.Files(folder, "*"))
            .Where(file => Extensions.Contains(Path.GetExtension(file)) && !file.Contains("/node_modules/", StringComparison.Ordinal))
            .Append("README.md")
            .SelectMany(file => MentionsIn(string.Join('\n', SourceTree.Lines(file))).Select(text => (file, text)))];

        mentions.Length.ShouldBeGreaterThan(300);
        string.Join('\n', mentions.SelectMany(each => UnknownIn(root, each.Text).Select(word => $"{each.File}: '{word}' in {each.Text}")))
            .ShouldBeEmpty();
    }

    [Theory]
    [InlineData("Run 'akkakv next --help'.", "next")]
    [InlineData("`akkakv cluster grow NODE`", "grow")]
    [InlineData("\"Run 'akkakv \"\n    + $\"repair --member {name}'\"", "--member")]
    [InlineData("$ akkakv put a b; akkakv get a [--ttl 1s]", "--ttl")]
    [InlineData("akkakv store key create|destroy FILE", "destroy")]
    [InlineData("akkakv user list | set USER --role ROLE | erase USER", "erase")]
    [InlineData("akkakv -e URL stats", "stats")]
    [InlineData("Run `akkakv cluster\nundo`.", "undo")]
    public void A_wrong_mention_is_found(string text, string unknown) =>
        MentionsIn(text).SelectMany(mention => UnknownIn(Root(), mention)).ShouldBe([unknown]);

    private static RootCommand Root()
    {
        using Terminal terminal = CliRun.TerminalOf(TextWriter.Null);
        var connection = new ConnectionFlags(terminal);
        return CommandLine.Build(terminal, connection, new RefreshFlags(connection));
    }

    private static IEnumerable<string> MentionsIn(string text)
    {
        if (!text.Contains("akkakv", StringComparison.Ordinal))
            return [];
        string joined = Regex.Replace(text, """ "\s*\+\s*\$?"|\\\n|\n +(?=\[-)|\n(?<=`akkakv(?: [^`\n]*)?\n)""", " ");
        return Regex.Matches(joined, Mention).Select(match => match.Groups["rest"].Value)
            .Where(rest => !OtherTexts.Any(other => rest.StartsWith(other, StringComparison.Ordinal)));
    }

    private static IEnumerable<string> UnknownIn(Command root, string mention)
    {
        List<Command> path = [root];
        var rest = new Queue<string>(mention.Split([' ', '[', ']', '(', ')'], StringSplitOptions.RemoveEmptyEntries));
        while (rest.TryDequeue(out string? word) && word != "--")
        {
            if (Regex.Match(word, "^--?[a-z][a-z-]*") is { Success: true, Value: var name })
            {
                Option? option = path.SelectMany(command => command.Options)
                    .FirstOrDefault(each => each.Name == name || each.Aliases.Contains(name));
                if (option is null)
                    yield return name;
                else if (word == name && option.Arity.MinimumNumberOfValues > 0)
                    rest.TryDequeue(out _);
            }
            else if (word == "|" && rest.TryPeek(out string? next) && next[0] != '-')
            {
                // A synopsis lists further commands; otherwise another program follows.
                if (!Regex.IsMatch(mention, @"^\w+ \w+ \| \w+ [A-Z]"))
                    yield break;
                path.RemoveAt(path.Count - 1);
            }
            else if (path[^1].Subcommands.Count > 0)
            {
                string[] names = [.. word.TrimEnd('.').Split('|').Where(each => Regex.IsMatch(each, "^[a-z][a-z-]*$"))];
                foreach (string unknown in names.Except(path[^1].Subcommands.Select(child => child.Name)))
                    yield return unknown;
                if (path[^1].Subcommands.FirstOrDefault(child => names.Contains(child.Name)) is not { } command)
                    yield break;
                path.Add(command);
            }
        }
    }
}
