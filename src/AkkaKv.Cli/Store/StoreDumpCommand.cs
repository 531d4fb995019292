using System.CommandLine;
using System.Text;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Cli.Store;

/// <summary><c>akkakv store dump</c>: every record as one line of JSON.</summary>
internal sealed class StoreDumpCommand(Terminal terminal)
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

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
        string? text = record.Key.IsEmpty ? null : TextOf(record.Key);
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

    private static string? TextOf(ReadOnlyMemory<byte> key)
    {
        try
        {
            return StrictUtf8.GetString(key.Span);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
