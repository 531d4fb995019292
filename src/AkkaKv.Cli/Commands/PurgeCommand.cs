using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv purge</c>: every member removes the bytes of deleted values from its files.</summary>
internal sealed class PurgeCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly MemberProgress _progress = new(terminal);

    public Command Build() => new Verb(
        "purge", "Removes the bytes of deleted, overwritten and expired values from the files of all members now.", RunAsync);

    private static string LineOf(MemberPurge member) => member.State switch
    {
        PurgeState.Running => $"{member.Name}: {member.Percent} %, {member.Activity}",
        PurgeState.Clean => $"{member.Name}: clean",
        _ => $"{member.Name}: incomplete",
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        using var client = connection.Connect(parse);
        PurgeStatus status;
        try
        {
            status = await PurgeRun.FollowAsync(client.Purger, Show, terminal.Time, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            _progress.End();
            return terminal.Fail(
                ExitCode.Interrupted, "stopped waiting. The purge continues in the cluster, and the dashboard shows its outcome");
        }

        _progress.End();
        connection.PrintResult(parse, status, () => Print(status));
        return status.State == PurgeState.Clean ? ExitCode.Ok : ExitCode.PurgeIncomplete;
    }

    private void Show(PurgeStatus status)
    {
        if (status.State == PurgeState.Running)
            _progress.Show([.. status.Members.Select(static member => (member.Name, LineOf(member), member.State != PurgeState.Running))]);
    }

    private void Print(PurgeStatus status)
    {
        var text = TextPrinter.ForOut(terminal);
        foreach (MemberPurge member in status.Members)
        {
            text.WriteLine(LineOf(member), member.State == PurgeState.Clean ? Tone.Good : Tone.Bad);
            foreach (string remains in member.Remains)
                text.WriteLine($"  {remains}");
        }

        text.WriteLine(status.State == PurgeState.Clean
            ? "All members are clean. Earlier backups and exports keep their values."
            : "Deleted values may remain. Remove the causes, and run 'akkakv purge' again.");
    }
}
