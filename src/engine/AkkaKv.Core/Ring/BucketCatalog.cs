using System.Collections.Immutable;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>What the members have agreed about one bucket.</summary>
/// <param name="Generation">The epoch in which it was last emptied; 0 for never.</param>
/// <param name="Settings">Null for none.</param>
/// <param name="FormerQuorum">The lowest R or W of earlier settings that a member may still use; 0 for none.</param>
public sealed record BucketEntry(string Name, long Generation = 0, BucketSettings? Settings = null, int FormerQuorum = 0)
{
    /// <summary>A cursor from before this epoch may lack deletes, because the history was off or shorter since. 0 without one.</summary>
    public long HistorySince { get; init; }

    /// <summary>The epoch in which the history was last shortened; 0 for never.</summary>
    public long HistoryCutIn { get; init; }
}

/// <summary>The buckets that have agreed settings or were emptied. Immutable, and safe to share between loops. See ADR 96.</summary>
/// <remarks>A key of an earlier generation than its bucket's is <em>retired</em>: no request reads it, and its replicas drop it.</remarks>
public sealed class BucketCatalog : IEquatable<BucketCatalog>
{
    private readonly Dictionary<string, BucketEntry> _byName = new(StringComparer.Ordinal);

    /// <param name="entries">Ordered by name.</param>
    public BucketCatalog(long epoch, ulong changeId, ImmutableArray<BucketEntry> entries)
    {
        (Epoch, ChangeId, Entries) = (epoch, changeId, entries);
        foreach (BucketEntry entry in entries)
        {
            _byName[entry.Name] = entry;
            LastGeneration = Math.Max(LastGeneration, entry.Generation);
            HasCaches |= entry.Settings?.EvictAboveBytes is not null;
            HasHistories |= entry.Settings?.History is not null;
        }
    }

    public static BucketCatalog Empty { get; } = new(0, 0, []);

    /// <summary>That of a cluster at its founding.</summary>
    public static BucketCatalog OfNewCluster { get; } = new(0, 0, []) { MajorityRule = MajorityRule.Default };

    /// <summary>For all buckets without a choice of their own.</summary>
    public MajorityRule MajorityRule { get; init; }

    /// <summary>The epoch of the last change; 0 for none.</summary>
    public long Epoch { get; }

    /// <summary>Random for each request, so that a proposer that is behind does not take an earlier emptying for its own.</summary>
    public ulong ChangeId { get; }

    public ImmutableArray<BucketEntry> Entries { get; }

    /// <summary>The highest generation of any bucket.</summary>
    public long LastGeneration { get; }

    /// <summary>Whether any bucket has <see cref="BucketSettings.EvictAboveBytes"/>.</summary>
    public bool HasCaches { get; }

    /// <summary>Whether any bucket has a <see cref="BucketSettings.History"/>.</summary>
    public bool HasHistories { get; }

    public BucketEntry? Find(string bucket) => _byName.GetValueOrDefault(bucket);

    public long GenerationOf(string bucket) => Find(bucket)?.Generation ?? 0;

    /// <summary>The <see cref="StoreKey.StoredBucket"/> of the bucket's present keys.</summary>
    public string StoredNameOf(string bucket) => StoreKey.StoredBucketOf(bucket, GenerationOf(bucket));

    /// <summary>The key in the present generation. One of a later generation stays as it is.</summary>
    public StoreKey Current(StoreKey key) => GenerationOf(key) is > 0 and var present && key.Generation < present ? key.In(present) : key;

    public bool IsRetired(StoreKey key) => GenerationOf(key) is > 0 and var present && key.Generation < present;

    public bool IsRetired(string storedBucket) =>
        StoreKey.GenerationOf(Encoding.ASCII.GetBytes(storedBucket)) < GenerationOf(StoreKey.BucketOf(storedBucket));

    /// <summary>False for a retired key, and for one of a generation that this node does not know yet.</summary>
    public bool IsCurrent(StoreKey key) => key.Generation == GenerationOf(key);

    /// <summary>The expiry of a write that has none, in Unix milliseconds; 0 for never.</summary>
    public long DefaultExpiryOf(StoreKey key, long nowMillis) =>
        Find(key)?.Settings?.DefaultTtl is { } ttl ? nowMillis + (long)ttl.TotalMilliseconds : 0;

    /// <summary>How long each holder must keep a deleted key: a consumer may rest for one history, and catch up for another.</summary>
    /// <returns>Null for a bucket without a history.</returns>
    public TimeSpan? RetentionOf(StoreKey key) => HasHistories && !IsRetired(key) ? 2 * Find(key)?.Settings?.History : null;

    public bool Equals(BucketCatalog? other) =>
        other is not null && Epoch == other.Epoch && ChangeId == other.ChangeId && MajorityRule == other.MajorityRule
        && Entries.SequenceEqual(other.Entries);

    public override bool Equals(object? obj) => Equals(obj as BucketCatalog);

    public override int GetHashCode() => Epoch.GetHashCode();

    private long GenerationOf(StoreKey key) => LastGeneration == 0 ? 0 : Find(key)?.Generation ?? 0;

    private BucketEntry? Find(StoreKey key)
    {
        if (Entries.IsEmpty)
            return null;
        Span<char> name = stackalloc char[EntryKey.BucketCharsMax];
        name = name[..Encoding.ASCII.GetChars(key.BucketBytes, name)];
        return _byName.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out BucketEntry? entry) ? entry : null;
    }
}
