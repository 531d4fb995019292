using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary>Prints the result of a put or a delete.</summary>
internal sealed class WriteReport(Terminal terminal, bool json)
{
    public int PrintPut(EntryKey key, KvResult<WriteReceipt> result) => Print("put", key, result, receipt => receipt.Siblings > 1
        ? $"now has {receipt.Siblings} concurrent values: a write without the context replaces nothing. "
            + "Resolve it with 'akkakv put KEY VALUE --replace', or read it first ('akkakv get KEY --context-out FILE')."
        : null);

    public int PrintDelete(EntryKey key, KvResult<WriteReceipt> result) => Print("deleted", key, result, receipt => receipt.Context is null
        ? "still has a value that the delete did not cover. Read the key ('akkakv get KEY'), then delete it again."
        : null);

    public int PrintUpdate(EntryKey key, KvResult<WriteReceipt> result)
    {
        if (!result.TryGetValue(out WriteReceipt? receipt, out KvError? error))
            return new ErrorPrinter(terminal, json).Print(error);
        using JsonDocument results = Notation.Parse(receipt.Results);
        if (json)
        {
            JsonText.Print(terminal, new { results = results.RootElement, context = receipt.Context?.ToString(), quorum = receipt.Quorum });
            return ExitCode.Ok;
        }

        foreach (JsonElement one in results.RootElement.EnumerateArray().Where(static one => one.ValueKind != JsonValueKind.Null))
            terminal.OutText.WriteLine($"result: {JsonText.LineOf(one)}");
        return Print("updated", key, result, static receipt => receipt.Siblings > 1
            ? "has a plain value beside its structured one. Read it ('akkakv get KEY'), and replace both ('akkakv put --replace')."
            : null);
    }

    private int Print(string verb, EntryKey key, KvResult<WriteReceipt> result, Func<WriteReceipt, string?> warningOf)
    {
        if (!result.TryGetValue(out WriteReceipt? receipt, out KvError? error))
            return new ErrorPrinter(terminal, json).Print(error);
        if (json)
        {
            JsonText.Print(
                terminal,
                new { tag = receipt.Tag, context = receipt.Context?.ToString(), siblings = receipt.Siblings, quorum = receipt.Quorum });
            return ExitCode.Ok;
        }
        string quorum = receipt.Quorum is { } q ? $", on the disks of {q.Got} replicas (required: w={q.Needed} of n={q.N})" : "";
        terminal.OutText.WriteLine($"{verb} {key}{quorum}");
        if (warningOf(receipt) is { } warning)
            TextPrinter.ForError(terminal).WriteLine($"akkakv: {key} {warning}", Tone.Attention);
        return ExitCode.Ok;
    }
}
