using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Strong;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Folders;
using AkkaKv.Backup.Plans;
using AkkaKv.Core.Ring;

namespace AkkaKv.Backup.Restores;

/// <summary>A backup as the source of a restore.</summary>
/// <param name="without">The nodes whose copies the user leaves out.</param>
internal sealed class BackupSource(BackupReader reader, BackupFolder backup, IReadOnlyList<string> without, RestoreFlags flags)
    : IRestoreSource
{
    public Func<EntryKey, KeyValues> Find => reader.EntryOf;

    public byte[]? Users { get; init; }

    public IEnumerable<EntryKey> Repeated => [];

    public IEnumerable<KeyValues> Fences => FencesOf(reader, flags.WritesKeysOf, DateTimeOffset.UnixEpoch);

    /// <summary>The keys that are absent at a time and have left a fencing token, as entries without values.</summary>
    public static IEnumerable<KeyValues> FencesOf(BackupReader reader, Func<string, bool> hasBucket, DateTimeOffset time) =>
        reader.Copy.Fences().Where(key => key.Bucket != Principal.ReservedBucket && hasBucket(key.Bucket))
            .Select(key => reader.EntryOf(new EntryKey(key.Bucket, key.Name)).LiveAt(time) with { FencingToken = key.Token })
            .Where(static entry => entry.IsAbsent);

    public IEnumerable<KeyValues> Entries() => reader.Copy.Keys()
        .Where(key => key.Bucket == HiLoSequences.Bucket || (key.Bucket != Principal.ReservedBucket && flags.WritesKeysOf(key.Bucket)))
        .Select(key => reader.EntryOf(new EntryKey(key.Bucket, key.Name))).Where(static entry => !entry.IsAbsent);

    public SavedState Describe(IReadOnlyDictionary<string, SavedBucket> buckets)
    {
        var all = new Dictionary<string, SavedBucket>(buckets, StringComparer.Ordinal);
        foreach (BucketEntry bucket in reader.Copy.Buckets.Entries.Where(static one => one.Settings is not null))
            all[bucket.Name] = buckets.GetValueOrDefault(bucket.Name, SavedBucket.None) with { Settings = bucket.Settings };
        BackupManifest manifest = backup.Manifest;
        return new SavedState(all, [new SavedOrigin(manifest.ClusterId, manifest.StartedAt, reader.HighestNumbers())])
        {
            HasUsers = Users is not null,
            MayLackKeys = !backup.Instant,
            LeftOutNodes = [.. manifest.Without.Union(without)],
        };
    }
}
