using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Access;

/// <summary>Sends the requests of the commands on users, roles, tokens and revocations, and prints their results.</summary>
internal sealed class AccessRequests(Terminal terminal, ConnectionFlags connection)
{
    /// <summary>Makes a command print one part of the summary.</summary>
    public Command Listing<T>(Command command, Func<AccessSummary, IReadOnlyList<T>> part, string[] columns, Func<T, string[]> row)
    {
        command.SetAction(async (parse, cancellation) =>
        {
            using AkkaKvClient client = connection.Connect(parse);
            IReadOnlyList<T> items = part((await client.Access.SummaryAsync(cancellation)).Value);
            connection.PrintResult(parse, items, () => TablePrinter.ForOut(terminal).Print(columns, items.Select(row)));
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Makes a command send one change.</summary>
    public Command Changing(Command command, Func<ParseResult, AccessChange> change)
    {
        command.SetAction((parse, cancellation) => ChangeAsync(parse, change(parse), cancellation));
        return command;
    }

    public async Task<int> ChangeAsync(ParseResult parse, AccessChange change, CancellationToken cancellation)
    {
        using AkkaKvClient client = connection.Connect(parse);
        if (!(await client.Access.ChangeAsync(change, cancellation)).TryGetValue(out AccessChanged? changed, out KvError? error))
        {
            bool isUnknown = error.Outcome == KvOutcome.Indeterminate;
            string? advice = isUnknown ? "The change may or may not have taken effect. Check the list before you repeat it" : null;
            return new ErrorPrinter(terminal, connection.IsJson(parse)).Print(error, advice);
        }

        connection.PrintResult(parse, changed, () => Print(change, changed));
        return ExitCode.Ok;
    }

    public async Task<int> WhoAmIAsync(ParseResult parse, CancellationToken cancellation)
    {
        using AkkaKvClient client = connection.Connect(parse);
        NamedGrants user = (await client.Access.WhoAmIAsync(cancellation)).Value;
        connection.PrintResult(parse, user, $"{user.Name}: {string.Join(' ', user.Grants.DefaultIfEmpty("no permissions"))}");
        return ExitCode.Ok;
    }

    private void Print(AccessChange change, AccessChanged changed)
    {
        if (changed.Token is { } token)
            terminal.Error.WriteLine($"akkakv: the token {token.Id} is valid until {Shown.Moment(token.ExpiresAt)}. It is shown only now");
        terminal.OutText.WriteLine(change.Action switch
        {
            AccessAction.CreateToken => changed.Secret,
            AccessAction.SetUser or AccessAction.SetRole => $"Saved {change.Name}.",
            AccessAction.RemoveUser or AccessAction.RemoveRole => $"Removed {change.Name}.",
            _ => $"Revoked {change.Name}.",
        });
    }
}
