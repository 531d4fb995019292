using AkkaKv.Api;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Reports;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Cli.Backup;

/// <summary>Says what backups hold, and what is wrong with them.</summary>
internal sealed class BackupPrinter(Terminal terminal, bool isJson)
{
    /// <summary>Verifies the copy of each node, and prints any damage with the advice on standard error.</summary>
    public bool Verify(BackupFolder backup, KeyRing? keys, string advice, CancellationToken cancellation)
    {
        var damage = new List<StoreDamage>();
        foreach (CheckpointInfo node in backup.Manifest.Nodes)
        {
            cancellation.ThrowIfCancellationRequested();
            terminal.Error.WriteLine($"verifying the copy of {node.Node}");
            damage.AddRange(backup.DamageOf(node, keys, ids => terminal.Error.WriteLine($"it is encrypted: a restore needs key {ids}")));
        }

        damage.ForEach(place => terminal.Error.WriteLine($"akkakv: {place}"));
        if (damage.Count > 0)
            terminal.Error.WriteLine($"akkakv: the copy is damaged. {advice}");
        return damage.Count == 0;
    }

    public void PrintCreated(BackupFolder backup, long bytesCopied, long bytesLinked)
    {
        if (isJson)
        {
            JsonText.Print(terminal, new { backup.Folder, backup.Manifest, bytesCopied, bytesLinked });
            return;
        }

        PrintVerified(backup);
        terminal.OutText.WriteLine(
            $"copied {Shown.Count(bytesCopied)} bytes; {Shown.Count(bytesLinked)} are shared with the previous backup");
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
        string without = backup.Manifest.Without.Count == 0 ? "" : $", without {string.Join(", ", backup.Manifest.Without)}";
        terminal.OutText.WriteLine($"{backup.Folder} is verified: the cluster at {Shown.Moment(backup.Manifest.StartedAt)}{without}");
    }

    public void PrintList(IReadOnlyList<BackupFolder> backups)
    {
        if (isJson)
        {
            JsonText.Print(terminal, backups);
            return;
        }

        TablePrinter.ForOut(terminal).Print(["BACKUP", "CLUSTER", "NODES", "BYTES"], backups.Select(static IReadOnlyList<string> (backup) =>
        [
            Path.GetFileName(backup.Folder),
            backup.Manifest.ClusterId,
            $"{backup.Manifest.Nodes.Count} of {backup.Manifest.Nodes.Count + backup.Manifest.Without.Count}",
            Shown.Count(backup.Manifest.Nodes.Sum(BytesOf)),
        ]));
    }

    private static long BytesOf(CheckpointInfo node) => node.Files.Sum(static file => file.Bytes);
}
