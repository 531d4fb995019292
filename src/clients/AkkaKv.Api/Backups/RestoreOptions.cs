using AkkaKv.Api.Strong;

namespace AkkaKv.Api.Backups;

/// <summary>The parts of a backup.</summary>
[Flags]
public enum BackupParts
{
    /// <summary>No part.</summary>
    None = 0,

    /// <summary>Users, roles, tokens and revocations.</summary>
    Users = 1,

    /// <summary>The numbers above which versions, fencing tokens and ids continue.</summary>
    Numbers = 2,

    /// <summary>The settings of buckets.</summary>
    Settings = 4,

    /// <summary>The keys with their values.</summary>
    Keys = 8,
}

/// <summary>What a restore writes.</summary>
public sealed record RestoreOptions
{
    /// <summary>Restores the last instant up to this time, which a backup must cover; null for the newest backup or instant.</summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>The only bucket; null for all.</summary>
    public string? Bucket { get; init; }

    /// <summary>Also deletes the keys that the backup lacks, and replaces journals and the settings of buckets that have keys.</summary>
    public bool DeleteOthers { get; init; }

    /// <summary>Leaves out the keys that cannot be restored, and trusts a backup that may lack keys. Otherwise both are refused.</summary>
    public bool Partial { get; init; }

    /// <summary>Changes nothing, and reports what would change.</summary>
    public bool DryRun { get; init; }

    /// <summary>The nodes whose copies are damaged.</summary>
    public IReadOnlyList<string> Without { get; init; } = [];

    /// <summary>The paths of the files with the keys of an encrypted backup.</summary>
    public IReadOnlyList<string> KeyFiles { get; init; } = [];

    /// <summary>The parts to leave out.</summary>
    public BackupParts Skip { get; init; }

    /// <summary>The position that an interrupted restore has reported; null to write all keys.</summary>
    public string? Resume { get; init; }

    /// <summary>The next ticket and increment in a new cluster; null for a safe estimate.</summary>
    public long? TicketsFrom { get; init; }

    /// <summary>The numbers that each HiLo sequence skips in a new cluster.</summary>
    public long SequenceGap { get; init; } = HiLoSequences.Gap;
}

/// <summary>What a restore has done, or what a dry run would do.</summary>
/// <param name="Written">The keys that have the values of the backup now, also those that had them before.</param>
/// <param name="Failed">The keys that are damaged, or that the cluster cannot take. The progress names each.</param>
/// <param name="Expired">The keys that were not written, because all their values in the backup have expired.</param>
/// <param name="Deleted">The keys that have no live value in the backup, and that were deleted.</param>
/// <param name="Users">The cluster has taken the users, roles and tokens.</param>
/// <param name="Numbers">Versions, fencing tokens and ids continue above those of the backup.</param>
public sealed record RestoreResult(long Written, long Failed, long Expired, long Deleted, bool Users, bool Numbers)
{
    /// <summary>The time of the instant, if the backup is a continuous one; else null.</summary>
    public DateTimeOffset? At { get; init; }
}
