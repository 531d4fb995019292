using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Structures;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Store;
using AkkaKv.Client;
using AkkaKv.Client.Reports;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Cli.Backup;

/// <summary><c>akkakv restore</c>: writes the keys, users and floors of a backup into a running cluster of any size.</summary>
internal sealed class RestoreCommand(Terminal terminal, ConnectionFlags connection)
{
    // For fewer keys, their reads cost less than a scan of the cluster.
    private const int ScanKeysMin = 4096;

    private readonly Argument<string> _backup = BackupCommand.BackupArgument();
    private readonly Option<string?> _bucket = new("--bucket", "-b") { Description = "Only this bucket. Default: all.", HelpName = "NAME" };
    private readonly Option<bool> _deleteOthers = new("--delete-others") { Description = "Also delete the keys that the backup lacks." };
    private readonly Option<string?> _resume = EntryWriter.ResumeOption();
    private readonly WithoutOption _without = new();
    private readonly KeyFileOption _keyFile = new();
    private readonly Option<string[]> _skip = new("--skip")
    {
        Description = "Leave out a part; repeatable. numbers: versions, fencing tokens and ids may then repeat.",
        HelpName = "users|numbers|settings|keys",
    };
    private readonly Option<long?> _ticketsFrom = new("--tickets-from")
    {
        Description = "The next ticket and increment in a new cluster. Default: a safe estimate of 14 digits or more.",
        HelpName = "N",
    };
    private readonly Option<long> _sequenceGap = new("--sequence-gap")
    {
        Description = "The numbers that each HiLo sequence skips in a new cluster.",
        HelpName = "N",
        DefaultValueFactory = _ => 10_000_000,
    };

    public Command Build()
    {
        var command = new Command("restore", "Writes the keys of a backup into a running cluster. Their values replace the present ones.")
        {
            _backup, _bucket, _deleteOthers, _without, _resume, _keyFile, _skip, _ticketsFrom, _sequenceGap,
        };
        _skip.AcceptOnlyFromAmong("users", "numbers", "settings", "keys");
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

        return await RestoreAsync(parse, backup.Manifest, copy, progress, cancellation);
    }

    private void Check(ParseResult parse, IReadOnlyList<string> leftOut, ProgressLine progress)
    {
        if (parse.GetValue(_sequenceGap) < 0)
            throw new UsageException($"--sequence-gap must be at least 0; found {parse.GetValue(_sequenceGap)}");
        if (Skips(parse, "keys") && parse.GetValue(_deleteOthers))
            throw new UsageException("--skip keys and --delete-others contradict each other. Leave one out");
        string nodes = string.Join(", ", leftOut);
        if (leftOut.Count > 1 && parse.GetValue(_deleteOthers))
            throw new UsageException($"without {nodes} the backup may lack keys, which --delete-others would delete. Leave that out");
        if (leftOut.Count > 0)
            progress.Announce($"writes that only {nodes} had are not restored");
    }

    private bool Skips(ParseResult parse, string part) => parse.GetValue(_skip)?.Contains(part, StringComparer.Ordinal) == true;

    private async Task<int> RestoreAsync(
        ParseResult parse, BackupManifest manifest, ClusterCopy copy, ProgressLine progress, CancellationToken cancellation)
    {
        string? bucket = parse.GetValue(_bucket);
        IEnumerable<KeyValues> entries = Skips(parse, "keys") ? [] : copy.Keys()
            .Where(key => key.Bucket != Principal.ReservedBucket && (bucket is null || key.Bucket == bucket))
            .Select(key => EntryOf(copy, new EntryKey(key.Bucket, key.Name))).Where(static entry => entry.Values.Count > 0);
        if (!Skips(parse, "keys") && (bucket is not null || parse.GetValue(_deleteOthers)) && !entries.Any())
            throw new UsageException($"the backup has no keys{(bucket is null ? "" : $" in bucket '{bucket}'")}, so nothing was changed");
        using AkkaKvClient client = connection.Connect(parse);

        // Before the keys, so that no revoked credential reads them and no stale version matches them.
        var state = new StateRestore(client, copy, progress, terminal.Time);
        bool isSame = manifest.ClusterId.Length > 0 && manifest.ClusterId == await ClusterIdentity.OfAsync(client, cancellation);
        bool advances = !isSame && !Skips(parse, "numbers");
        if (bucket is not null && !isSame)
            progress.Announce("--bucket restores no users and no revocations. For those, restore with --skip keys");
        bool users = bucket is null && !Skips(parse, "users") && await state.RestoreUsersAsync(cancellation);
        bool numbers = advances ? await state.RaiseFloorsAsync(manifest.StartedAt, parse.GetValue(_ticketsFrom), cancellation) : isSame;

        // Without the floors, an old token would shut out the new holders of a lock.
        long gap = advances ? parse.GetValue(_sequenceGap) : 0;
        entries = entries.Select(entry => Sequences.Advance(numbers ? entry : entry with { FencingToken = 0 }, gap));
        var writer = new EntryWriter(client, terminal, progress)
        {
            Present = copy.Keys().Skip(ScanKeysMin).Any() ? await PresentKeys.ScanAsync(client, bucket, cancellation) : null,
        };
        await writer.WriteAsync(entries, parse.GetValue(_resume), cancellation);
        long deleted = 0;
        if (parse.GetValue(_deleteOthers))
        {
            await foreach (KeyPage page in KeyPages.ReadAsync(client, bucket, first: 0, progress, cancellation))
            {
                IEnumerable<EntryKey> others = page.Keys.Where(key => !Sequences.Has(key) && EntryOf(copy, key).Values.Count == 0);
                deleted += await writer.DeleteAsync(others, cancellation);
                progress.Update($"deleted {Shown.Count(deleted)} other keys");
            }
        }

        // After the keys, so that last-write-wins drops none of their siblings.
        if (!Skips(parse, "settings"))
            await state.RestoreSettingsAsync(bucket, cancellation);
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { writer.Written, writer.Failed, writer.Expired, deleted, users, numbers });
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

    private static KeyValues EntryOf(ClusterCopy copy, EntryKey key)
    {
        IReadOnlyList<CopiedValue> values = copy.ValuesOf(key.Bucket, key.Name.Span);
        ValueSnapshot? large = values.FirstOrDefault(static one => one.ReadPart is not null) is { ReadPart: { } read }
            ? ValueSnapshot.Of(read)
            : null;
        return new KeyValues(key, [.. values.Select(PutOf)])
        {
            FencingToken = values is [var only] ? only.Token : 0,
            Pieces = large is null ? null : ValuePieces.UpdatesAsync(large, CancellationToken.None),
        };

        // The pages of a backup are read synchronously.
        PutRequest PutOf(CopiedValue one) =>
            new(one.ReadPart is null ? one.Value : ValuePieces.OutlineAsync(large!, default).AsTask().GetAwaiter().GetResult())
            {
                ContentType = one.ContentType, ExpiresAt = one.ExpiresAt, WrittenAt = one.WrittenAt,
            };
    }
}
