using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Store;
using AkkaKv.Client;
using AkkaKv.Client.Reports;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Cli.Backup;

/// <summary><c>akkakv restore</c>: writes the keys of a backup into a running cluster of any size.</summary>
internal sealed class RestoreCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _backup = BackupCommand.BackupArgument();
    private readonly Option<string?> _bucket = new("--bucket", "-b") { Description = "Only this bucket. Default: all.", HelpName = "NAME" };
    private readonly Option<bool> _deleteOthers = new("--delete-others") { Description = "Also delete the keys that the backup lacks." };
    private readonly Option<string?> _resume = EntryWriter.ResumeOption();
    private readonly WithoutOption _without = new();
    private readonly KeyFileOption _keyFile = new();

    public Command Build()
    {
        var command = new Command("restore", "Writes the keys of a backup into a running cluster. Their values replace the present ones.")
        {
            _backup, _bucket, _deleteOthers, _without, _resume, _keyFile,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        BackupFolder backup = BackupFolder.Find(parse.GetRequiredValue(_backup));
        IReadOnlyList<string> without = _without.Read(parse, [.. backup.Manifest.Nodes.Select(static node => node.Node)]);
        var progress = new ProgressLine(terminal);
        Check(parse, [.. backup.Manifest.Without.Union(without)], progress);
        using var copy = new ClusterCopy(_keyFile.Read(parse));
        foreach (CheckpointInfo node in backup.Manifest.Nodes.Where(node => !without.Contains(node.Node)))
        {
            cancellation.ThrowIfCancellationRequested();
            progress.Announce($"reading {backup.FolderOf(node)}");
            if (Add(copy, backup, node) is { } damage)
            {
                progress.Announce($"akkakv: {damage}. Nothing was written. Use another backup, or add --without {node.Node}");
                return ExitCode.StoreDamaged;
            }
        }

        return await WriteAsync(parse, copy, progress, cancellation);
    }

    private void Check(ParseResult parse, IReadOnlyList<string> leftOut, ProgressLine progress)
    {
        string nodes = string.Join(", ", leftOut);
        if (leftOut.Count > 1 && parse.GetValue(_deleteOthers))
            throw new UsageException($"without {nodes} the backup may lack keys, which --delete-others would delete. Leave that out");
        if (leftOut.Count > 0)
            progress.Announce($"writes that only {nodes} had are not restored");
    }

    private async Task<int> WriteAsync(ParseResult parse, ClusterCopy copy, ProgressLine progress, CancellationToken cancellation)
    {
        string? bucket = parse.GetValue(_bucket);
        if (copy.HasBucket(Principal.ReservedBucket))
            progress.Announce("users, roles and tokens are not restored: the cluster keeps its own. In a new cluster, create them again");
        IEnumerable<KeyValues> entries = copy.Keys()
            .Where(key => key.Bucket != Principal.ReservedBucket && (bucket is null || key.Bucket == bucket))
            .Select(key => EntryOf(copy, new EntryKey(key.Bucket, key.Name))).Where(static entry => entry.Values.Count > 0);
        if (!entries.Any())
            throw new UsageException($"the backup has no keys{(bucket is null ? "" : $" in bucket '{bucket}'")}, so nothing was changed");
        using AkkaKvClient client = connection.Connect(parse);
        var writer = new EntryWriter(client, terminal, progress);
        await writer.WriteAsync(entries, parse.GetValue(_resume), cancellation);
        long deleted = 0;
        if (parse.GetValue(_deleteOthers))
        {
            await foreach (KeyPage page in KeyPages.ReadAsync(client, bucket, first: 0, progress, cancellation))
            {
                deleted += await writer.DeleteAsync(page.Keys.Where(key => EntryOf(copy, key).Values.Count == 0), cancellation);
                progress.Update($"deleted {Shown.Count(deleted)} other keys");
            }
        }

        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { writer.Written, writer.Failed, writer.Expired, deleted });
        else
            await terminal.OutText.WriteLineAsync($"restored {writer.Summary}; {Shown.Count(deleted)} others were deleted");
        return writer.Exit;
    }

    /// <returns>Why the node's copy cannot be used; null when it was added.</returns>
    private static string? Add(ClusterCopy copy, BackupFolder backup, CheckpointInfo node)
    {
        if (backup.MissingFilesOf(node) is [var missing, ..])
            return missing.ToString();
        try
        {
            copy.Add(backup.FolderOf(node));
            return null;
        }
        catch (StoreOpenException refused)
        {
            return refused.Message;
        }
    }

    private static KeyValues EntryOf(ClusterCopy copy, EntryKey key) => new(
        key,
        [.. copy.ValuesOf(key.Bucket, key.Name.Span)
            .Select(static one => new PutRequest(one.Value, one.ContentType, null, one.ExpiresAt) { WrittenAt = one.WrittenAt })]);
}
