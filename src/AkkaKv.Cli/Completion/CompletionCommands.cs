using System.CommandLine;
using System.CommandLine.Completions;
using AkkaKv.Arguments;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Completion;

/// <summary>
/// <c>akkakv completion</c> prints a shell's script, which runs the hidden <c>akkakv complete</c> at each Tab. That prints a line for each
/// candidate: its text, a tab and its description. The single line ":files" leaves the word to the shell.
/// </summary>
internal sealed class CompletionCommands(Terminal terminal, ConnectionFlags connection, RootCommand root)
{
    // A variable, because each shell passes empty and quoted arguments in another way.
    private const string LineVariable = "AKKAKV_COMPLETE";

    /// <summary>The shell takes no keys while it waits.</summary>
    private static readonly TimeSpan MembersTimeout = TimeSpan.FromSeconds(1);

    private readonly Argument<string> _shell = new("SHELL") { Description = "The shell.", HelpName = "bash|zsh|fish|pwsh" };

    public void Add()
    {
        var script = new Command("completion", "Prints the script for completion with Tab. Its comment says how to load it.") { _shell };
        script.SetAction(PrintScriptAsync);
        var complete = new Command("complete") { Hidden = true };
        complete.SetAction((_, cancellation) => CompleteAsync(cancellation));
        root.Subcommands.Add(script);
        root.Subcommands.Add(complete);
    }

    // Bash inserts a candidate without quoting it, and the names of members come from the network.
    private static bool IsPlain(string text) => text.All(static one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.');

    private static string FirstSentence(string text) => text.ReplaceLineEndings(" ").Split(". ")[0].TrimEnd('.');

    private static string PlaceholderOf(Symbol? symbol) => symbol switch
    {
        Option { Name: "--profile" } => "PROFILE",
        Option { Name: "--node" or "--dead" } when symbol.Parents.Any(static command => command.Name is "repair" or "abort") => "NODE",
        Option option => option.HelpName ?? "",
        Argument argument => argument.HelpName ?? argument.Name,
        _ => "",
    };

    private async Task PrintScriptAsync(ParseResult parse, CancellationToken cancellation)
    {
        string shell = parse.GetRequiredValue(_shell);
        await using Stream script = typeof(CompletionCommands).Assembly.GetManifestResourceStream("completion." + shell)
            ?? throw new UsageException($"the shell must be bash, zsh, fish or pwsh; found '{shell}'");
        await script.CopyToAsync(terminal.Out, cancellation);
    }

    private async Task CompleteAsync(CancellationToken cancellation)
    {
        var cursor = new CursorPosition(
            root, terminal.Variable(LineVariable) ?? throw new UsageException("only shells run this. See 'akkakv completion --help'"));
        if (PlaceholderOf(cursor.ValueOf).Split('|').Any(static name => name is "FILE" or "DIR" or "PROGRAM"))
        {
            await terminal.OutText.PrintAsync(":files\n");
            return;
        }

        IEnumerable<(string, string)> candidates = cursor.ValueOf is { } symbol
            ? (await ValuesAsync(symbol, cursor, cancellation)).Select(static value => (value, ""))
            : cursor.Names.Where(static name => !name.Hidden).Select(static name => (name.Name, name.Description ?? ""));
        foreach ((string text, string description) in candidates)
        {
            if (text.StartsWith(cursor.Word, StringComparison.Ordinal) && IsPlain(text))
                await terminal.OutText.PrintAsync($"{cursor.Prefix}{text}\t{FirstSentence(description)}\n");
        }
    }

    private async Task<IEnumerable<string>> ValuesAsync(Symbol symbol, CursorPosition cursor, CancellationToken cancellation) =>
        PlaceholderOf(symbol).Split('|') switch
        {
            ["PROFILE"] => new ProfileDirectory(terminal).Names(),
            ["NODE"] => await MembersAsync(cursor, cancellation),
            [_, _, ..] choices => choices.Where(static choice => choice.Any(char.IsLower)),
            _ => symbol.GetCompletions(CompletionContext.Empty).Select(static item => item.Label),
        };

    private async Task<IEnumerable<string>> MembersAsync(CursorPosition cursor, CancellationToken cancellation)
    {
        using AkkaKvClient client = connection.Connect(
            ArgumentParser.Parse(root, cursor.Before).Result, static options => options with { Deadline = MembersTimeout });
        return (await client.Diagnostics.MembersAsync(cancellation)).ValueOrDefault?.Select(static member => member.Name) ?? [];
    }
}
