using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Plans;

namespace AkkaKv.Backup.Restores;

/// <summary>Reads the cluster for a plan. It compares keys with the source only where the plan depends on that.</summary>
internal sealed class ClusterSurvey(
    IBackupCluster cluster, IRestoreSource source, RestoreFlags flags, ProgressLine progress, CancellationToken stop)
{
    // More than any cache has, and still safe to add to.
    private const long UnknownBytes = long.MaxValue / 4;

    private readonly EntryComparison _comparison = new(cluster, progress);

    // For a source without Find: the hashes of its keys, in each bucket that is scanned.
    private Dictionary<string, HashSet<ulong>> _hashes = [];

    /// <param name="positions">See <see cref="SourceSurvey.Positions"/>.</param>
    /// <param name="now">The cluster's time.</param>
    public async Task<PresentState> RunAsync(SavedState saved, IEnumerable<KeyValues> positions, DateTimeOffset now)
    {
        (Dictionary<string, PresentBucket> buckets, bool isEmpty) = await BucketsAsync(saved);
        long moved = flags.Options.DeleteOthers ? 0 : await ReplacedAsync(positions.Where(Projections.IsOffset), now).LongCountAsync(stop);
        string[] journals = [.. buckets.Keys.Where(name => BucketRules.HasJournal(name, saved.BucketOf(name), buckets[name], flags))];
        string[] scanned = flags.Options.DeleteOthers ? [] : [.. buckets.Keys.Where(NeedsOthers).Union(journals)];
        _hashes = HashesOf(source.Find is null ? scanned : [], now);
        await CountOthersAsync(buckets, saved, flags.Options.DeleteOthers ? [flags.Options.Bucket] : [.. scanned], now);
        foreach (string name in journals.Where(name => !flags.ReplacesJournals && buckets[name] is { HasKeys: true, Others: 0 }))
        {
            IEnumerable<KeyValues> keys = source.Entries().Where(entry => entry.Key.Bucket == name && !JournalMarker.IsKey(entry.Key));
            buckets[name] = buckets[name] with { Differs = await ReplacedAsync(keys, now).AnyAsync(stop) };
        }

        bool replacesJournal = flags is { ReplacesJournals: true, ReplacesAll: false } && journals.Any(name => buckets[name].HasKeys);
        bool setsAny = flags.Restores(BackupParts.Settings) && saved.Buckets.Values.Any(static bucket => bucket.Settings is not null);
        NodeHealth? health = setsAny ? (await cluster.Diagnostics.HealthAsync(stop)).ValueOrDefault : null;
        KvError? users = flags.RestoresUsers ? await cluster.CheckUsersAsync(stop) : null;
        return new PresentState(await cluster.IdentityAsync(stop), buckets)
        {
            IsEmpty = isEmpty,
            MovedOffsets = moved,
            StrayOffsets = replacesJournal ? await StrayOffsetsAsync(positions).ToListAsync(stop) : [],
            UsersRefusal = users is { Retryable: true } && saved.HasUsers ? throw AkkaKvException.From(users) : users,
            Ring = setsAny && (await cluster.Diagnostics.RingAsync(stop)).ValueOrDefault is { } ring ? (ring.N, ring.Members.Count) : null,
            IsInMemory = health?.Store.GetValueOrDefault("kind") == "memory",
        };

        bool NeedsOthers(string name) => buckets[name].HasKeys && flags.WritesKeysOf(name) && saved.BucketOf(name).HasKeys
            && (StrongNames.IsStrong(name) ? moved > 0 : MayEvict(buckets[name], saved.BucketOf(name)));
    }

    /// <summary>Pages of the keys without a live value in the source, also deleted ones, but no sequence or marker.</summary>
    /// <param name="bucket">Null for all. For a source without <see cref="IRestoreSource.Find"/>, one that the survey has scanned.</param>
    public IAsyncEnumerable<EntryKey[]> OthersAsync(string? bucket, DateTimeOffset now) =>
        KeyPages.ReadAsync(cluster.Scanner, bucket, first: 0, progress, stop).Select(page => page.Keys.Where(key =>
            !Sequences.Has(key) && !JournalMarker.IsKey(key)
            && (source.Find?.Invoke(key).LiveAt(now).IsAbsent ?? !_hashes[key.Bucket].Contains(RepeatedKeys.HashOf(key)))).ToArray());

    /// <summary>Those of the keys that have a value.</summary>
    public IAsyncEnumerable<EntryKey> FoundAsync(IEnumerable<EntryKey> keys) =>
        _comparison.ChangesAsync(keys.Select(static key => new KeyValues(key, [])), stop).Select(static change => change.Key);

    private static bool MayEvict(PresentBucket bucket, SavedBucket saved) =>
        saved.Keys.Written > 0 && BucketRules.MayEvict(bucket.Settings, saved, bucket.Bytes);

    private static PresentBucket BucketOf(BucketInfo info) => new()
    {
        Settings = info.Settings, N = info.N, HasKeys = info.Keys != 0, Others = info.Keys ?? long.MaxValue,
        Bytes = info.Bytes ?? UnknownBytes, OtherBytes = info.Bytes ?? UnknownBytes,
    };

    private IAsyncEnumerable<(string Change, EntryKey Key)> ReplacedAsync(IEnumerable<KeyValues> entries, DateTimeOffset now) => _comparison
        .ChangesAsync(entries.Select(entry => entry.LiveAt(now)).Where(static entry => entry.Values.Count > 0), stop)
        .Where(static one => one.Change == EntryComparison.Replace);

    private IAsyncEnumerable<EntryKey> StrayOffsetsAsync(IEnumerable<KeyValues> written) => KeyPages
        .ReadAsync(cluster.Scanner, Projections.Bucket, first: 0, progress, stop).SelectMany(static page => page.Keys)
        .Except(written.Select(static entry => entry.Key).ToAsyncEnumerable())
        .Where(async (key, cancellation) => (await cluster.Store.GetAsync(key, options: null, cancellation)).Value.Siblings is [var only]
            && Projections.IsOffset(new KeyValues(key, [new PutRequest(only.Value)]))
            && !(source.Find?.Invoke(key).Values is [var saved] && saved.Value.Span.SequenceEqual(only.Value.Span)));

    // A list needs the owners of all keys. The settings of one bucket do not, but a user or a proxy may be denied both.
    private async Task<(Dictionary<string, PresentBucket> Buckets, bool IsEmpty)> BucketsAsync(SavedState saved)
    {
        KvResult<IReadOnlyList<BucketInfo>> listed = await cluster.Store.Buckets.ListAsync(stop);
        var buckets = (flags.ReplacesAll ? listed.Value : listed.ValueOrDefault ?? [])
            .ToDictionary(static info => info.Name, BucketOf, StringComparer.Ordinal);
        bool isEmpty = listed.IsSuccess && !buckets.Values.Any(static bucket => bucket.HasKeys);
        foreach (string name in saved.Buckets.Keys.Where(name => flags.Covers(name) && !buckets.ContainsKey(name)))
        {
            KvResult<BucketInfo> one = listed.IsSuccess ? default : await cluster.Store.Buckets.GetAsync(name, stop);
            buckets[name] = one.IsSuccess || one.Error is { Retryable: true } ? BucketOf(one.Value) : new() { HasKeys = !listed.IsSuccess };
        }

        foreach (string name in buckets.Keys.Where(name => StrongNames.IsStrong(name) && flags.WritesKeysOf(name)).ToArray())
        {
            if (flags.Options.DeleteOthers || saved.Buckets.ContainsKey(name))
                buckets[name] = buckets[name] with { Marker = await new JournalFence(cluster.Store, progress).ReadAsync(name, stop) };
        }

        return (buckets, isEmpty);
    }

    private Dictionary<string, HashSet<ulong>> HashesOf(string[] buckets, DateTimeOffset now)
    {
        var hashes = buckets.ToDictionary(static name => name, static _ => new HashSet<ulong>(), StringComparer.Ordinal);
        foreach (KeyValues entry in buckets.Length > 0 ? source.Entries() : [])
        {
            stop.ThrowIfCancellationRequested();
            if (hashes.TryGetValue(entry.Key.Bucket, out HashSet<ulong>? known) && !entry.LiveAt(now).IsAbsent)
                known.Add(RepeatedKeys.HashOf(entry.Key));
        }

        return hashes;
    }

    /// <param name="scopes">Null for all buckets.</param>
    private async Task CountOthersAsync(
        Dictionary<string, PresentBucket> buckets, SavedState saved, IReadOnlyList<string?> scopes, DateTimeOffset now)
    {
        foreach (string name in buckets.Keys.Where(name => scopes.Contains(null) || scopes.Contains(name)).ToArray())
            buckets[name] = buckets[name] with { Others = 0, OtherBytes = 0 };
        await foreach (EntryKey[] page in scopes.ToAsyncEnumerable().SelectMany(scope => OthersAsync(scope, now)).WithCancellation(stop))
        {
            foreach (IGrouping<string, EntryKey> found in (await FoundAsync(page).ToListAsync(stop)).GroupBy(static key => key.Bucket))
            {
                PresentBucket bucket = buckets.GetValueOrDefault(found.Key, PresentBucket.None);
                bool measures = bucket.OtherBytes < bucket.Bytes && MayEvict(bucket, saved.BucketOf(found.Key));
                long bytes = bucket.OtherBytes + (measures ? await _comparison.BytesOfAsync(found, stop) : null) ?? bucket.Bytes;
                buckets[found.Key] = bucket with { Others = bucket.Others + found.Count(), OtherBytes = Math.Min(bytes, bucket.Bytes) };
            }

            progress.Update("comparing the keys of the cluster with those of the copy");
        }
    }
}
