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
        var backup = BackupFolder.Find(made.Folder);
        if (isJson)
        {
            JsonText.Print(
                terminal, new { backup.Folder, backup.Manifest, backup.Instant, made.BytesCopied, made.BytesLinked, made.Deleted });
            return;
        }

        PrintVerified(backup);
        terminal.OutText.WriteLine(
            $"copied {Shown.Count(made.BytesCopied)} bytes; {Shown.Count(made.BytesLinked)} are shared with the previous backup");
        foreach (string old in made.Deleted)
            terminal.OutText.WriteLine($"deleted {old}");
    }

    public void PrintVerified(BackupFolder backup)
    {
        if (isJson)
        {
            JsonText.Print(terminal, backup);
            return;
        }

        TablePrinter.ForOut(terminal).Print(
            ["NODE", "KEYS", "FILES", "BYTES"],
            backup.Manifest.Nodes.Select(static IReadOnlyList<string> (node) =>
                [node.Node, Shown.Count(node.Keys), Shown.Count(node.Files.Count), Shown.Count(BytesOf(node))]));
        terminal.Error.WriteLine("KEYS counts each node's replicas, with deleted keys and internal records. A restore counts a key once");
        string without = backup.Manifest.Without.Count == 0 ? "" : $", without {string.Join(", ", backup.Manifest.Without)}";
        terminal.OutText.WriteLine($"{backup.Folder} is verified: the cluster at {Shown.Moment(backup.Manifest.StartedAt)}{without}");
        terminal.OutText.WriteLine(backup.Instant ? "it is of one instant" : "it is not of one instant");
    }

    public void PrintList(IReadOnlyList<BackupFolder> backups)
    {
        if (isJson)
        {
            JsonText.Print(terminal, backups);
            return;
        }

        string[] columns = ["BACKUP", "CLUSTER", "NODES", "BYTES", "INSTANT"];
        TablePrinter.ForOut(terminal).Print(columns, backups.Select(static IReadOnlyList<string> (backup) =>
        [
            Path.GetFileName(backup.Folder),
            backup.Manifest.ClusterId,
            $"{backup.Manifest.Nodes.Count} of {backup.Manifest.Nodes.Count + backup.Manifest.Without.Count}",
            Shown.Count(backup.Manifest.Nodes.Sum(BytesOf)),
            backup.Instant ? "yes" : "no",
        ]));
    }

    private static long BytesOf(CheckpointInfo node) => node.Files.Sum(static file => file.Bytes);
}
