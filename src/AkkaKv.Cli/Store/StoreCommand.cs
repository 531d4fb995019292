using System.CommandLine;
using System.Globalization;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Cli.Store;

/// <summary><c>akkakv store</c>: reads the data directory of a stopped node.</summary>
internal sealed class StoreCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _directory = new("DIR") { Description = "The node's data directory." };
    private readonly KeyFileOption _keyFile = new();

    public Command Build() => new("store", "Inspects the data directory of a stopped node, without changing it. Manages key files.")
    {
        new Verb("check", "Verifies every checksum. Lists damaged places by file and offset, with exit code 10.", Check)
        {
            _directory, _keyFile,
        },
        new Verb("stats", "Lists the keys, the live bytes and the superseded bytes of each file of the log.", Stats) { _directory },
        new Verb("dump", "Writes every record of the log as JSON Lines, superseded ones included.", Dump) { _directory, _keyFile },
        new StoreKeyCommand(terminal, connection).Build(),
    };

    private int Check(ParseResult parse)
    {
        using StoppedStore store = StoppedStore.Open(parse.GetRequiredValue(_directory), _keyFile.Read(parse));
        StoreCheck check = store.Check();
        connection.PrintResult(parse, check, () => Print(check));
        return check.Damage.Count == 0 ? ExitCode.Ok : ExitCode.StoreDamaged;
    }

    private void Print(StoreCheck check)
    {
        foreach (StoreDamage damage in check.Damage)
            terminal.OutText.WriteLine(damage.ToString());
        if (check.Unfinished is { } unfinished)
            terminal.OutText.WriteLine(unfinished.ToString());
        string result = check.Damage.Count == 0 ? "no damage" : $"damaged places: {check.Damage.Count}";
        terminal.OutText.WriteLine(FormattableString.Invariant($"{check.Records} valid records in {check.Bytes / 1e6:0.0} MB; {result}"));
    }

    private int Stats(ParseResult parse)
    {
        using StoppedStore store = StoppedStore.Open(parse.GetRequiredValue(_directory));
        var damaged = new List<StoreDamage>();
        IReadOnlyList<StoreFileUse> files = store.Use(damaged.Add);
        connection.PrintResult(parse, new { files }, () => Print(files));
        foreach (StoreDamage damage in damaged)
            terminal.Error.WriteLine($"akkakv: {damage}");
        return damaged.Count == 0 ? ExitCode.Ok : ExitCode.StoreDamaged;
    }

    private void Print(IReadOnlyList<StoreFileUse> files)
    {
        var total = new StoreFileUse(
            "all files",
            files.Sum(static file => file.Bytes),
            files.Sum(static file => file.Keys),
            files.Sum(static file => file.HintKeys),
            files.Sum(static file => file.LiveBytes),
            files.Sum(static file => file.SupersededBytes));
        TablePrinter.ForOut(terminal).Print(["FILE", "BYTES", "KEYS", "HINTS", "LIVE", "SUPERSEDED"], files.Append(total).Select(RowOf));
    }

    private static IReadOnlyList<string> RowOf(StoreFileUse file) =>
        [file.File, Text(file.Bytes), Text(file.Keys), Text(file.HintKeys), Text(file.LiveBytes), Text(file.SupersededBytes)];

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private int Dump(ParseResult parse, CancellationToken cancellation)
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
