using AkkaKv.Api.Backups;

namespace AkkaKv.Backup.Plans;

/// <summary>What the user of a restore or an import asks for.</summary>
internal sealed record RestoreFlags(RestoreOptions Options)
{
    /// <summary>An import has no users and no settings.</summary>
    public bool IsImport { get; init; }

    /// <summary>An import may replace the journals that its file has.</summary>
    public bool ReplaceJournals { get; init; }

    /// <summary>An import is to take a file that names no cluster for that of another one.</summary>
    public bool RaiseNumbers { get; init; }

    public bool ReplacesJournals => ReplaceJournals || Options.DeleteOthers;

    public bool ReplacesAll => Options is { DeleteOthers: true, Bucket: null };

    public bool RestoresUsers => Restores(BackupParts.Users) && Options.Bucket is null;

    public bool Restores(BackupParts part) =>
        !Options.Skip.HasFlag(part) && !(IsImport && part is BackupParts.Users or BackupParts.Settings);

    public bool Covers(string bucket) => Options.Bucket is null || Options.Bucket == bucket;

    public bool WritesKeysOf(string bucket) => Covers(bucket) && Restores(BackupParts.Keys);
}
