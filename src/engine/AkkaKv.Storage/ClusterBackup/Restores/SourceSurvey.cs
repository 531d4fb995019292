using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Plans;

namespace AkkaKv.Backup.Restores;

/// <summary>Reads a source to its end for a plan, and keeps the few entries that are not written in its order.</summary>
internal sealed class SourceSurvey(IRestoreSource source, RestoreFlags flags, EntryCheck check)
{
    /// <summary>The HiLo sequences, if the flags do not cover their keys.</summary>
    public List<KeyValues> Sequences { get; } = [];

    /// <summary>The offsets and cursors of projections.</summary>
    public List<KeyValues> Positions { get; } = [];

    /// <summary>The deleted and the expired keys that have a fencing token.</summary>
    public List<KeyValues> Fences { get; } = [];

    /// <summary>A pass over all other entries that are to be written.</summary>
    public IEnumerable<KeyValues> Entries() => source.Entries().Where(entry =>
        flags.WritesKeysOf(entry.Key.Bucket) && !JournalMarker.IsKey(entry.Key) && !Projections.IsPosition(entry));

    /// <param name="now">The cluster's time.</param>
    public async Task<SavedState> RunAsync(DateTimeOffset now, CancellationToken cancellation)
    {
        var buckets = new Dictionary<string, SavedBucket>(StringComparer.Ordinal);
        foreach (KeyValues entry in source.Entries())
        {
            cancellation.ThrowIfCancellationRequested();
            (KeyValues live, SavedBucket bucket) = (entry.LiveAt(now), buckets.GetValueOrDefault(entry.Key.Bucket, SavedBucket.None));
            Keep(entry, live);
            buckets[entry.Key.Bucket] =
                JournalMarker.IsKey(entry.Key) ? bucket with { HasJournal = true }
                : live.IsAbsent ? bucket with { Keys = bucket.Keys + new KeyCounts(Expired: 1) }
                : await check.MeasureAsync(live, cancellation) is { } size
                    ? bucket with { Keys = bucket.Keys + new KeyCounts(Written: 1), Size = bucket.Size + size }
                    : bucket with { Keys = bucket.Keys + new KeyCounts(Failed: 1) };
        }

        Fences.AddRange(source.Fences);
        return source.Describe(buckets);
    }

    private void Keep(KeyValues entry, KeyValues live)
    {
        if (!flags.WritesKeysOf(entry.Key.Bucket))
            Sequences.Add(entry);
        else if (Projections.IsPosition(entry))
            Positions.Add(entry);
        else if (live is { IsAbsent: true, FencingToken: > 0 } && StrongNames.IsStrong(entry.Key.Bucket))
            Fences.Add(live);
    }
}
