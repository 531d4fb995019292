using AkkaKv.Api;
using AkkaKv.Api.Backups;

namespace AkkaKv.Backup.Plans;

/// <summary>What a plan must know of the cluster that it changes.</summary>
internal sealed record PresentState(string ClusterId, IReadOnlyDictionary<string, PresentBucket> Buckets)
{
    /// <summary>It is known to have no key.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>Why this user cannot restore users there; null if it can.</summary>
    public KvError? UsersRefusal { get; init; }

    /// <summary>The owners of a key in a bucket without its own N, and the members; null when they are hidden.</summary>
    public (int N, int Members)? Ring { get; init; }

    public bool IsInMemory { get; init; }

    /// <summary>The offsets of projections of events that the source has with other values.</summary>
    public long MovedOffsets { get; init; }

    /// <summary>The offsets that differ from the source and are not to change. Known only if a journal is to be replaced.</summary>
    public IReadOnlyList<EntryKey> StrayOffsets { get; init; } = [];

    public PresentBucket BucketOf(string name) => Buckets.GetValueOrDefault(name, PresentBucket.None);
}

/// <summary>One bucket of the cluster, compared with the source.</summary>
internal sealed record PresentBucket
{
    public static PresentBucket None { get; } = new();

    public BucketSettings? Settings { get; init; }

    /// <summary>Null for that of the cluster.</summary>
    public int? N { get; init; }

    /// <summary>True in any doubt.</summary>
    public bool HasKeys { get; init; }

    /// <summary>The size of all its keys, at most.</summary>
    public long Bytes { get; init; }

    /// <summary>The keys without a live value in the source. Exact where the plan may delete them, and else an upper limit.</summary>
    public long Others { get; init; }

    /// <summary>Their size, at most.</summary>
    public long OtherBytes { get; init; }

    /// <summary>A key has another value than in the source. Known only for a journal that the flags do not replace.</summary>
    public bool Differs { get; init; }

    /// <summary>Null without a journal.</summary>
    public JournalMarker? Marker { get; init; }
}
