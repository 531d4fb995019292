using System.CommandLine;
using System.Globalization;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Cli.Store;

/// <summary><c>akkakv store stats</c>: keys, live and superseded bytes of each file.</summary>
internal sealed class StoreStatsCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _directory = StoreCommand.DirectoryArgument();

    public Command Build() =>
        new Verb("stats", "Lists the keys, the live bytes and the superseded bytes of each file of the log.", Run) { _directory };

    private int Run(ParseResult parse)
    {
        using StoppedStore store = StoppedStore.Open(parse.GetRequiredValue(_directory));
        var damaged = new List<StoreDamage>();
        IReadOnlyList<StoreFileUse> files = store.Use(damaged.Add);
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { files });
        else
            Print(files);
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
}
