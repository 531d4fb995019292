using AkkaKv.Api;
using AkkaKv.Backup.Entries;

namespace AkkaKv.Backup.Plans;

/// <summary>All that a restore or an import will do, or why it must do nothing. See ADR 170.</summary>
/// <param name="Buckets">Those that the flags cover, by name.</param>
internal sealed record RestorePlan(NumberPlan Numbers, bool RestoresUsers, IReadOnlyList<BucketPlan> Buckets)
{
    /// <summary>Each names a cause and a way out. With any of them, the rest of the plan must not run.</summary>
    public IReadOnlyList<string> Refusals { get; init; } = [];

    /// <summary>A line for each change other than that of a key.</summary>
    public IReadOnlyList<string> Steps { get; init; } = [];

    /// <summary>A line for each thing that it leaves as it is, although the source has another.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    public KeyCounts Counts => Buckets.Aggregate(default(KeyCounts), static (all, bucket) => all + bucket.Counts);
}

/// <summary>What becomes of versions, fencing tokens, ids and HiLo sequences. See ADR 89.</summary>
/// <param name="Raised">The other clusters above whose numbers this one is to continue.</param>
/// <param name="Continues">No number of the source can repeat, so keys may keep their fencing tokens.</param>
/// <param name="SequenceGap">The numbers that each HiLo sequence skips.</param>
internal sealed record NumberPlan(IReadOnlyList<SavedOrigin> Raised, bool Continues, long SequenceGap)
{
    /// <summary>The entry as the cluster is to get it.</summary>
    /// <remarks>Without the floors, an old token would shut out the new holders of a lock.</remarks>
    public KeyValues Adjust(KeyValues entry) => Continues ? Sequences.Advance(entry, SequenceGap) : entry with { FencingToken = 0 };
}

/// <summary>What becomes of one bucket.</summary>
internal sealed record BucketPlan(string Name, KeyCounts Counts)
{
    /// <summary>It loses the keys that have no live value in the source.</summary>
    public bool DeletesOthers { get; init; }

    /// <summary>Its persistent actors are stopped while its keys change. See ADR 115.</summary>
    public bool IsJournal { get; init; }

    /// <summary>Its settings before the first write.</summary>
    public BucketSettings? Before { get; init; }

    /// <summary>Its settings while the keys change.</summary>
    public BucketSettings? During { get; init; }

    /// <summary>Its settings in the end.</summary>
    public BucketSettings? After { get; init; }
}
