using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaKv.Api.Pbm;
using AkkaKv.Arguments;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Pbm;

/// <summary><c>akkakv pbm</c>: one command for a node's command host, or a prompt.</summary>
internal sealed class PbmCommand(Terminal terminal, ConnectionFlags connection)
{
    private const string Name = "pbm";

    private static readonly (string Name, string Description)[] Palettes =
    [
        ("cluster", "The members of the Akka cluster."),
        ("cluster-sharding", "Shard regions, shards and entities."),
        ("actor", "The actor system and its actors."),
        (PbmVerb.Store, "The store of this node."),
    ];

    private readonly Argument<string> _host = new("HOST:PORT")
    {
        Description = "The node's command host.",
        DefaultValueFactory = _ => $"127.0.0.1:{PbmGreeting.DefaultPort}",
    };

    public Command Build()
    {
        Command command = Tree(SessionOf);
        command.Arguments.Add(_host);
        command.SetAction((parse, cancellation) => PromptAsync(SessionOf(parse), cancellation));
        return command;
    }

    private static Command Tree(Func<ParseResult, PbmSession> session)
    {
        var pbm = new Command(Name, "Shows and changes a node's Akka cluster, as Petabridge's pbm does. Without a command it prompts.");
        foreach ((string name, string description) in Palettes)
        {
            var palette = new Command(name, description);
            foreach (PbmVerb verb in PbmVerb.All.Where(verb => verb.Name.Split(' ')[0] == name))
                palette.Subcommands.Add(CommandOf(verb, session));
            pbm.Subcommands.Add(palette);
        }

        return pbm;
    }

    private static Command CommandOf(PbmVerb verb, Func<ParseResult, PbmSession> session)
    {
        var command = new Command(verb.Name.Split(' ')[1], verb.Description);
        var yes = new Option<bool>("--yes", "-y") { Description = "Does not ask, even if no majority remains." };
        Dictionary<string, Option<string>> options = verb.Options.ToDictionary(option => option.Name, OptionOf);
        foreach (Option option in options.Values)
            command.Options.Add(option);
        if (verb.ChangesMembers)
            command.Options.Add(yes);
        command.SetAction((parse, cancellation) =>
        {
            var given = options.Where(pair => parse.IsGiven(pair.Value))
                .ToDictionary(pair => pair.Key, pair => parse.GetValue(pair.Value)!);
            var request = new PbmRequest(verb.Name, given, Confirm: parse.IsGiven(yes) ? PbmRequest.Yes : null);
            return session(parse).RunAsync(verb, request, cancellation);
        });
        return command;
    }

    private static Option<string> OptionOf(PbmOption option) => new($"--{option.Name}", $"-{option.Name[0]}")
    {
        Description = option.Description,
        HelpName = option.Name.ToUpperInvariant(),
        Required = option.IsRequired,
    };

    private PbmSession SessionOf(ParseResult parse)
    {
        string host = parse.GetRequiredValue(_host);
        ConnectionFlags.RefuseCredentialsIn(host);
        if (!Uri.TryCreate($"tcp://{host}", UriKind.Absolute, out Uri? url) || url is not { Port: > 0, PathAndQuery: "/" })
            throw new UsageException($"'{host}' must be HOST:PORT or one of {string.Join(", ", Palettes.Select(each => each.Name))}");
        if (connection.Flagged(parse) is not null)
            throw new UsageException("--endpoint does not choose the node of pbm. Write 'akkakv pbm HOST:PORT'");
        var client = new PbmClient(url, () => (connection.Read(parse).Security, connection.Security.Named(parse)))
        {
            ReportWait = terminal.ErrorIsTerminal ? TextPrinter.ForError(terminal).WriteLine : null,
        };
        return new PbmSession(terminal, client, connection.IsJson(parse));
    }

    // A script ends at its first failure, because later commands may depend on it.
    private async Task<int> PromptAsync(PbmSession session, CancellationToken cancellation)
    {
        if (session.IsInteractive)
            await terminal.Error.PrintLineAsync("'help' lists the commands, and 'exit' ends.");
        while (await session.ReadLineAsync($"[{session.Host}] pbm> ", cancellation) is { } line and not ("exit" or "quit"))
        {
            int code = await RunLineAsync(session, line, cancellation);
            if (code != ExitCode.Ok && (!session.IsInteractive || cancellation.IsCancellationRequested))
                return code;
        }

        return ExitCode.Ok;
    }

    private async Task<int> RunLineAsync(PbmSession session, string line, CancellationToken cancellation)
    {
        if (line is "" or "help")
        {
            foreach (PbmVerb verb in line == "help" ? PbmVerb.All : [])
                TextPrinter.ForOut(terminal).WriteLine($"{verb.Name,-27}{verb.Description}");
            return ExitCode.Ok;
        }

        var root = new RootCommand { Tree(_ => session) };
        var (parse, errors) = ArgumentParser.Parse(root, [Name, .. CommandLineParser.SplitCommandLine(line)]);
        foreach (string error in errors)
            await terminal.Error.PrintLineAsync($"akkakv: {error}");
        return errors.Count > 0 ? ExitCode.Usage : await parse.InvokeAsync(terminal.Invocation(), cancellation);
    }
}
