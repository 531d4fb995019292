using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Purging;

/// <summary>
/// Leaves only what readers see in the newest records of a partition's keys; sent only within a node. Answered by
/// <see cref="PurgeResponse"/>.
/// </summary>
/// <param name="BeforeMillis">The purge concerns what was removed or had expired by this time.</param>
/// <param name="Deadline">The timeout of the node's requests.</param>
internal sealed record PurgeKeysRequest(int Partition, long BeforeMillis, TimeSpan Deadline, Address ReplyTo) : Message
{
    /// <summary>No operator waits for it, so it takes a small share of the disk.</summary>
    public bool IsPaced { get; init; }

    /// <inheritdoc cref="Replica.ReplicaPurgeRequest.HasLog"/>
    public bool HasLog { get; init; }

    /// <summary>False spares each key that needs all owners its timeout.</summary>
    public bool ReachesOwners { get; init; }
}

/// <summary>Removes the unused pages of a partition; sent only within a node. Answered by <see cref="PurgeResponse"/>.</summary>
internal sealed record PurgePagesRequest(int Partition, Address ReplyTo) : Message;

/// <summary>Removes the applied entries of the replicated logs; sent only within a node. Answered by <see cref="PurgeResponse"/>.</summary>
internal sealed record PurgeEntriesRequest(Address ReplyTo) : Message;

/// <param name="Left">The keys that are not clean, in one group for each obstacle.</param>
internal sealed record PurgeResponse(IReadOnlyList<KeysLeft> Left) : Message;

/// <param name="Bucket">The bucket of one of the keys. A name could be a secret.</param>
/// <param name="WaitMillis">The time until the obstacle ends by itself; 0 when that is unknown.</param>
internal sealed record KeysLeft(PurgeObstacle Obstacle, long Keys, string Bucket, long WaitMillis = 0)
{
    /// <summary>Joins the groups of each obstacle.</summary>
    public static KeysLeft[] Sum(IEnumerable<KeysLeft> groups) =>
    [
        .. groups.GroupBy(static one => one.Obstacle).Select(static same =>
            same.First() with { Keys = same.Sum(static one => one.Keys), WaitMillis = same.Max(static one => one.WaitMillis) }),
    ];
}

/// <summary>Why a key keeps the bytes of a removed value.</summary>
internal enum PurgeObstacle
{
    /// <summary>An owner has not responded.</summary>
    Owners,

    /// <inheritdoc cref="Replica.PurgeNeed.Settlement"/>
    Transaction,

    /// <inheritdoc cref="Replica.PurgeNeed.Expiry"/>
    Expiry,

    /// <inheritdoc cref="Replica.PurgeNeed.OldIds"/>
    Results,

    /// <inheritdoc cref="Replica.PurgeNeed.Store"/>
    Store,

    /// <summary>A snapshot, a draft, an upload or a fetch uses older pages.</summary>
    PagesInUse,

    /// <summary>A step has not ended in time.</summary>
    Load,
}
