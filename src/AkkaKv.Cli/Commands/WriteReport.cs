using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary>Prints the result of a put or a delete.</summary>
internal sealed class WriteReport(Terminal terminal, bool json)
{
    public int PrintPut(EntryKey key, WriteReceipt receipt) => Print("put", key, receipt, receipt.Siblings > 1
        ? $"now has {receipt.Siblings} concurrent values: a write without the context replaces nothing. "
            + "Resolve it with 'akkakv put KEY VALUE --replace', or read it first ('akkakv get KEY --context-out FILE')."
        : null);

    public int PrintDelete(EntryKey key, WriteReceipt receipt) => Print("deleted", key, receipt, receipt.Context is null
        ? "still has a value that the delete did not cover. Read the key ('akkakv get KEY'), then delete it again."
        : null);

    public int PrintUpdate(EntryKey key, WriteReceipt receipt)
    {
        using JsonDocument results = Notation.Parse(receipt.Results);
        if (json)
        {
            JsonText.Print(terminal, new { results = results.RootElement, context = receipt.Context?.ToString(), quorum = receipt.Quorum });
            return ExitCode.Ok;
        }

        foreach (JsonElement one in results.RootElement.EnumerateArray().Where(static one => one.ValueKind != JsonValueKind.Null))
            terminal.OutText.WriteLine($"result: {JsonText.LineOf(one)}");
        return Print("updated", key, receipt, receipt.Siblings > 1
            ? "has a plain value beside its structured one. Read it ('akkakv get KEY'), and replace both ('akkakv put --replace')."
            : null);
    }

    private int Print(string verb, EntryKey key, WriteReceipt receipt, string? warning)
    {
        if (json)
        {
            JsonText.Print(
                terminal,
                new { tag = receipt.Tag, context = receipt.Context?.ToString(), siblings = receipt.Siblings, quorum = receipt.Quorum });
            return ExitCode.Ok;
        }
        string quorum = receipt.Quorum is { } q ? $", on the disks of {q.Got} replicas (required: w={q.Needed} of n={q.N})" : "";
        terminal.OutText.WriteLine($"{verb} {key}{quorum}");
        if (warning is not null)
            TextPrinter.ForError(terminal).WriteLine($"akkakv: {key} {warning}", Tone.Attention);
        return ExitCode.Ok;
    }
}
