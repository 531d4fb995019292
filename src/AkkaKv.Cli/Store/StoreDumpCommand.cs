using System.CommandLine;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Cli.Store;

/// <summary><c>akkakv store dump</c>: every record as one line of JSON.</summary>
internal sealed class StoreDumpCommand(Terminal terminal)
{
    private readonly Argument<string> _directory = StoreCommand.DirectoryArgument();
    private readonly KeyFileOption _keyFile = new();

    public Command Build() =>
        new Verb("dump", "Writes every record of the log as JSON Lines, superseded ones included.", Run) { _directory, _keyFile };

    private int Run(ParseResult parse, CancellationToken cancellation)
    {
        using StoppedStore store = StoppedStore.Open(parse.GetRequiredValue(_directory), _keyFile.Read(parse));
        int code = ExitCode.Ok;
        IEnumerable<StoredRecord> records = store.Records(damage =>
        {
            terminal.Error.WriteLine($"akkakv: {damage}");
            code = ExitCode.StoreDamaged;
        });
        foreach (StoredRecord record in records)
        {
            cancellation.ThrowIfCancellationRequested();
            terminal.OutText.Write(JsonText.LineOf(FieldsOf(record)) + "\n");
        }

        return code;
    }

    // A key is any bytes; most are text.
    private static object FieldsOf(StoredRecord record)
    {
        string? text = !record.Key.IsEmpty && StrictText.TryDecode(record.Key.Span, out string? decoded) ? decoded : null;
        return new
        {
            record.File,
            record.Offset,
            record.Type,
            record.Bucket,
            Key = text,
            KeyBase64 = text is null && !record.Key.IsEmpty ? Convert.ToBase64String(record.Key.Span) : null,
            Object = Convert.ToBase64String(record.Object.Span),
        };
    }
}
