using AkkaKv.Api;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Core.Node;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Backup.Folders;

/// <summary>Verifies a backup: first its files, and then its values.</summary>
/// <param name="keys">Without them, the values of an encrypted backup are neither authenticated nor decoded.</param>
internal sealed class BackupCheck(BackupFolder backup, KeyRing? keys, ProgressLine progress)
{
    private readonly List<string> _unfilled = [];
    private bool _isEncrypted;

    /// <summary>The nodes whose copies may lack writes that they have acknowledged. <see cref="AreFilesWhole"/> finds them.</summary>
    public IReadOnlyList<string> Unfilled => _unfilled;

    /// <summary>Verifies every checksum of the nodes' copies, and names each damaged place.</summary>
    public bool AreFilesWhole(CancellationToken cancellation)
    {
        BackupFolder files = backup.IsContinuous ? backup.WithAll(backup.ReadInstants()) : backup;
        List<StoreDamage> damage = [];
        foreach (CheckpointInfo node in backup.Manifest.Nodes)
        {
            cancellation.ThrowIfCancellationRequested();
            progress.Announce($"verifying the copy of {node.Node}");
            damage.AddRange(files.DamageOf(node, keys, copy => Inspect(node.Node, copy)));
        }

        damage.ForEach(place => progress.Announce($"akkakv: {place}"));
        return damage.Count == 0;
    }

    /// <summary>Reads every value as a restore does. For a continuous backup, these are the values of its last instant.</summary>
    /// <exception cref="BackupException">Some cannot be read. Each was named.</exception>
    public async Task DecodeAsync(CancellationToken cancellation)
    {
        if (_isEncrypted && keys is null)
        {
            progress.Announce("its values are encrypted, so they were not decoded. 'akkakv backup verify --key-file FILE' does that");
            return;
        }

        using var reader = new BackupReader(backup.Newest(), without: [], keys, progress, cancellation);
        var check = new EntryCheck(store: null, limits: null, progress);
        await check.RunAsync(reader.Entries(bucket: null), cancellation);
        if (check.Refused > 0)
        {
            throw new BackupException($"{Shown.Count(check.Refused)} keys of {backup.Folder} cannot be restored, but the others can. "
                + "Run 'akkakv repair', and back up again with the release of the nodes") { IsDamage = true };
        }

        progress.Announce($"decoded the values of {Shown.Count(check.Keys)} keys");
    }

    private void Inspect(string node, StoppedStore copy)
    {
        if (StoredCompleteness.MayLackWrites(copy.FactOf))
            _unfilled.Add(node);
        if (copy.NeededKeys.Count == 0)
            return;
        _isEncrypted = true;
        progress.Announce($"it is encrypted: a restore needs key {string.Join(" and ", copy.NeededKeys)}");
    }
}
