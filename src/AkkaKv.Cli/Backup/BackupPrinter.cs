using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Folders;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Reports;

namespace AkkaKv.Cli.Backup;

/// <summary>Says what backups hold.</summary>
internal sealed class BackupPrinter(Terminal terminal, bool isJson)
{
    public void PrintCreated(BackupResult made)
    {
        BackupFolder backup = BackupFolder.FindAll(made.Folder)[0];
        if (isJson)
        {
            JsonText.Print(
                terminal, new { backup.Folder, backup.Manifest, backup.Instant, made.BytesCopied, made.BytesLinked, made.Deleted });
            return;
        }

        PrintNodes(backup);
        terminal.OutText.WriteLine(
            $"copied {Shown.Count(made.BytesCopied)} bytes; {Shown.Count(made.BytesLinked)} are shared with the previous backup");
        foreach (string old in made.Deleted)
            terminal.OutText.WriteLine($"deleted {old}");
    }

    /// <param name="backups">Oldest first. JSON has the last one, and the periods of all.</param>
    public void PrintVerified(IReadOnlyList<BackupFolder> backups)
    {
        if (isJson)
        {
            JsonText.Print(terminal, JsonOf(backups[^1], backups));
            return;
        }

        foreach (BackupFolder backup in backups)
        {
            if (backup.IsContinuous)
                terminal.OutText.WriteLine($"{backup.Folder} is verified, with the records of all its instants");
            else
                PrintNodes(backup);
        }

        PrintPeriods(backups);
    }

    public void PrintList(IReadOnlyList<BackupFolder> backups)
    {
        if (isJson)
        {
            JsonText.Print(terminal, backups.Select(static backup => JsonOf(backup, [backup])));
            return;
        }

        string[] columns = ["BACKUP", "CLUSTER", "NODES", "BYTES", "INSTANT"];
        TablePrinter.ForOut(terminal).Print(columns, backups.Select(static IReadOnlyList<string> (backup) =>
        [
            Path.GetFileName(backup.Folder),
            backup.Manifest.ClusterId,
            $"{backup.Manifest.Nodes.Count} of {backup.Manifest.Nodes.Count + backup.Manifest.Without.Count}",
            Shown.Count(backup.Manifest.Nodes.Sum(node => BytesOf(node) + backup.TailBytesOf(node))),
            backup.Instant ? "yes" : "no",
        ]));
        PrintPeriods(backups);
    }

    private static object JsonOf(BackupFolder backup, IEnumerable<BackupFolder> covering) =>
        new { backup.Folder, backup.Manifest, backup.Instant, Periods = PeriodsOf(covering) };

    private static IReadOnlyList<CoveredPeriod> PeriodsOf(IEnumerable<BackupFolder> backups) =>
        new Timeline(backups.Where(static backup => backup.IsContinuous)).Periods();

    private static long BytesOf(CheckpointInfo node) => node.Files.Sum(static file => file.Bytes);

    private static IEnumerable<IReadOnlyList<string>> RowsOf(IGrouping<string, BackupFolder> cluster)
    {
        IReadOnlyList<CoveredPeriod> periods = PeriodsOf(cluster);
        return periods.Select(IReadOnlyList<string> (period, index) =>
        [
            cluster.Key,
            Timeline.TextOf(period.From),
            Timeline.TextOf(period.To),
            Shown.Count(period.Instants),
            index + 1 < periods.Count ? Shown.Age(periods[index + 1].From - period.To) : "",
        ]);
    }

    private void PrintPeriods(IReadOnlyList<BackupFolder> backups)
    {
        IReadOnlyList<string>[] rows = [.. backups.GroupBy(static backup => backup.Manifest.ClusterId).SelectMany(RowsOf)];
        if (rows.Length == 0)
            return;
        terminal.OutText.WriteLine();
        TablePrinter.ForOut(terminal).Print(["CLUSTER", "COVERED FROM", "TO", "INSTANTS", "GAP AFTER"], rows);
    }

    private void PrintNodes(BackupFolder backup)
    {
        TablePrinter.ForOut(terminal).Print(
            ["NODE", "KEYS", "FILES", "BYTES"],
            backup.Manifest.Nodes.Select(static IReadOnlyList<string> (node) =>
                [node.Node, Shown.Count(node.Keys), Shown.Count(node.Files.Count), Shown.Count(BytesOf(node))]));
        terminal.Error.WriteLine("KEYS counts each node's replicas, with deleted keys and internal records. A restore counts a key once");
        string without = backup.Manifest.Without.Count == 0 ? "" : $", without {string.Join(", ", backup.Manifest.Without)}";
        terminal.OutText.WriteLine($"{backup.Folder} is verified: the cluster at {Shown.Moment(backup.Manifest.StartedAt)}{without}");
        terminal.OutText.WriteLine(backup.Instant ? "it is of one instant" : "it is not of one instant");
    }
}
