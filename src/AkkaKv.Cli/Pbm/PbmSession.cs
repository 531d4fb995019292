using AkkaKv.Api.Pbm;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Pbm;

/// <summary>Prints the responses of a command host, and asks its questions.</summary>
internal sealed class PbmSession(Terminal terminal, PbmClient client, bool isJson)
{
    public string Host => client.Host;

    public bool IsInteractive => terminal.OpenKeyboard is not null;

    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(PbmVerb verb, PbmRequest request, CancellationToken cancellation)
    {
        try
        {
            PbmResponse last = await client.SendAsync(verb, request, Print, cancellation);
            while (last.End == PbmEnd.Unconfirmed && IsInteractive)
            {
                await terminal.Error.PrintLineAsync(last.Text);
                if (await ReadLineAsync("Type yes to continue: ", cancellation) != PbmRequest.Yes)
                    return Finish(last with { Text = "The change was not confirmed." });
                last = await client.SendAsync(verb, request with { Confirm = last.Confirm }, Print, cancellation);
            }

            return Finish(last);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            if (verb.ChangesMembers)
                await terminal.Error.PrintLineAsync("akkakv: stopped waiting. A change that has begun continues");
            return ExitCode.Interrupted;
        }
    }

    /// <returns>Null at the end of the input, and after Ctrl-C.</returns>
    public async Task<string?> ReadLineAsync(string prompt, CancellationToken cancellation)
    {
        if (IsInteractive)
            await terminal.Error.PrintAsync(prompt);
        try
        {
            // A read of standard input cannot be cancelled.
            return await Task.Run(ReadLine, cancellation).WaitAsync(cancellation);
        }
        catch (OperationCanceledException) when (IsInteractive)
        {
            return null;
        }
    }

    private string? ReadLine()
    {
        var line = new List<byte>();
        int next;
        while ((next = terminal.In.ReadByte()) is not (-1 or '\n') && line.Count < PbmLines.TextCharsMax)
            line.Add((byte)next);
        if (line.Count == PbmLines.TextCharsMax || !StrictText.TryDecode(line.ToArray(), out string? text))
            throw new UsageException($"a command must be {StrictText.Required}, and shorter than {PbmLines.TextCharsMax} bytes");
        return next < 0 && text.Length == 0 ? null : text.Trim();
    }

    private bool Print(string? text)
    {
        if (text is not null)
            terminal.OutText.WriteLine(isJson ? JsonText.LineOf(new { text }) : text);
        return !terminal.OutIsClosed();
    }

    private int Finish(PbmResponse last)
    {
        int exitCode = last.End switch
        {
            PbmEnd.Ok => ExitCode.Ok,
            PbmEnd.NotFound => ExitCode.NotFound,
            PbmEnd.Invalid => ExitCode.Usage,
            PbmEnd.Unconfirmed => ExitCode.Refused,
            PbmEnd.Unavailable => ExitCode.Unavailable,
            PbmEnd.RepairIncomplete => ExitCode.RepairIncomplete,
            PbmEnd.Denied => ExitCode.AccessDenied,
            _ => ExitCode.Indeterminate,
        };
        string detail = last.Text + (last.End == PbmEnd.Unconfirmed ? " Nothing was changed. To continue anyway, add --yes." : "");
        if (exitCode != ExitCode.Ok)
        {
            terminal.Error.WriteLine(
                isJson ? JsonText.LineOf(new { error = new { code = last.End, detail }, exitCode }) : $"akkakv: {detail}");
        }

        return exitCode;
    }
}
