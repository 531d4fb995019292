using AkkaKv.Api;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Folders;

namespace AkkaKv.Backup.Plans;

/// <summary>What a plan must know of a backup or a file. Its size does not grow with the keys.</summary>
/// <param name="Origins">The clusters whose keys it has; none for a snapshot of Redis, and for handwritten lines.</param>
internal sealed record SavedState(IReadOnlyDictionary<string, SavedBucket> Buckets, IReadOnlyList<SavedOrigin> Origins)
{
    public bool HasUsers { get; init; }

    /// <summary>The nodes whose copies it lacks.</summary>
    public IReadOnlyList<string> LeftOutNodes { get; init; } = [];

    /// <summary>It is not of one instant, or its export could not read all keys.</summary>
    public bool MayLackKeys { get; init; }

    /// <summary>It has data for which no cluster has a place, such as the functions in a snapshot of Redis.</summary>
    public bool HasForeignData { get; init; }

    public SavedBucket BucketOf(string name) => Buckets.GetValueOrDefault(name, SavedBucket.None);
}

/// <summary>A cluster at the time of its backup or export.</summary>
/// <param name="ClusterId">Null for the lines of an export without its first line.</param>
internal sealed record SavedOrigin(string? ClusterId, DateTimeOffset Time, SavedNumbers Numbers)
{
    /// <summary>Floors also grow with the calendar, which covers most clusters whose numbers are unknown.</summary>
    public static SavedOrigin Unknown { get; } = new(null, DateTimeOffset.UnixEpoch, new SavedNumbers(0, 0, 0));
}

/// <summary>One bucket of a backup or a file, by the cluster's present time. The markers of a journal are no keys.</summary>
internal sealed record SavedBucket
{
    public static SavedBucket None { get; } = new();

    /// <summary>Each key is in one of its members. None is deleted.</summary>
    public KeyCounts Keys { get; init; }

    /// <summary>Of the keys that can be written.</summary>
    public StoredSize Size { get; init; }

    public bool HasJournal { get; init; }

    public BucketSettings? Settings { get; init; }

    public bool HasKeys => Keys != default;
}
