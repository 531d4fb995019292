using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Structures;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Backup.Folders;

/// <summary>The highest numbers of a cluster. An export stores the names of these properties.</summary>
/// <param name="Round">Of any register.</param>
/// <param name="Counter">Of tickets and increments.</param>
/// <param name="Millis">Of Snowflake ids, in milliseconds since 1970.</param>
internal sealed record SavedNumbers(long Round, long Counter, long Millis);

/// <summary>The keys of a backup as entries. Restores, verifications and exports all read them here. For one thread at a time.</summary>
internal sealed class BackupReader : IDisposable
{
    /// <summary>Verifies every checksum of the copies, and indexes them.</summary>
    /// <param name="without">The nodes whose copies are left out.</param>
    /// <exception cref="IOException">A copy is damaged, or one of its keys is missing.</exception>
    public BackupReader(BackupFolder backup, IReadOnlyList<string> without, KeyRing? keys, ProgressLine progress, CancellationToken stop)
    {
        Copy = new ClusterCopy(keys) { IsInstant = backup.Instant };
        try
        {
            foreach (CheckpointInfo node in backup.Manifest.Nodes.Where(node => !without.Contains(node.Node)))
            {
                stop.ThrowIfCancellationRequested();
                progress.Announce($"reading {backup.FolderOf(node)}");
                if (Add(backup, node) is { } damage)
                    throw new BackupException($"{damage}. Use another backup, or restore with --without {node.Node}") { IsDamage = true };
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public ClusterCopy Copy { get; }

    /// <summary>The keys of clients that have values, also expired ones, and those that cannot be read.</summary>
    /// <param name="bucket">Null for all.</param>
    public IEnumerable<KeyValues> Entries(string? bucket) => Copy.Keys()
        .Where(key => key.Bucket != Principal.ReservedBucket && (bucket is null || key.Bucket == bucket))
        .Select(key => EntryOf(new EntryKey(key.Bucket, key.Name))).Where(static entry => !entry.IsAbsent);

    // One damaged key must not keep the others from being restored.
    public KeyValues EntryOf(EntryKey key)
    {
        try
        {
            return EntryOf(key, Copy.ValuesOf(key.Bucket, key.Name.Span));
        }
        catch (Exception failure) when (EntryCheck.DamageOf(failure) is { } damage)
        {
            return new KeyValues(key, []) { Damage = damage };
        }
    }

    /// <inheritdoc cref="ClusterCopy.HighestNumbers"/>
    public SavedNumbers HighestNumbers()
    {
        (ulong round, long counter, long millis) = Copy.HighestNumbers();
        return new SavedNumbers((long)round, counter, millis);
    }

    public void Dispose() => Copy.Dispose();

    private static KeyValues EntryOf(EntryKey key, IReadOnlyList<CopiedValue> values)
    {
        var entry = new KeyValues(key, [.. values.Select(PutOf)]) { FencingToken = values is [var only] ? only.Token : 0 };
        return values.FirstOrDefault(static one => one.ReadPart is not null)?.ReadPart is { } read
            ? entry.With(ValueSnapshot.Of(read))
            : entry;
    }

    private static PutRequest PutOf(CopiedValue one) => new(one.Value, one.ContentType, null, one.ExpiresAt) { WrittenAt = one.WrittenAt };

    /// <returns>Why the node's copy cannot be used; null when it was added.</returns>
    private string? Add(BackupFolder backup, CheckpointInfo node)
    {
        if (backup.MissingFilesOf(node) is [var missing, ..])
            return missing.ToString();
        try
        {
            Copy.Add(backup.CopyOf(node));
            return null;
        }
        catch (StoreOpenException refused)
        {
            return refused.Message;
        }
    }
}
