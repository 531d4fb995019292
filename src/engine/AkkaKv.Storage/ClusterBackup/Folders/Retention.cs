using AkkaKv.Api.Backups;

namespace AkkaKv.Backup.Folders;

/// <summary>Chooses the backups that no rule keeps.</summary>
/// <remarks>The rules count backups and not their age, so they delete nothing more after a time without backups.</remarks>
internal static class Retention
{
    /// <param name="all">Those of the directory. Backups of other clusters, renamed ones and later ones always stay.</param>
    /// <param name="made">The new backup, which always stays. So does the newest backup of one instant.</param>
    public static IEnumerable<BackupFolder> Surplus(IEnumerable<BackupFolder> all, BackupManifest made, BackupOptions rules)
    {
        if (rules is { Keep: 0, KeepDaily: 0, KeepWeekly: 0, KeepMonthly: 0 })
            return [];
        BackupFolder[] own =
        [
            .. all.Where(one => one.Manifest.ClusterId == made.ClusterId && one.Manifest.StartedAt <= made.StartedAt)
                .Where(static one => Path.GetFileName(one.Folder) == BackupFolder.NameOf(one.Manifest.StartedAt))
                .OrderByDescending(static one => one.Manifest.StartedAt),
        ];

        // The day with the number 0 is a Monday.
        return own.Skip(Math.Max(1, rules.Keep))
            .Except(own.Where(static one => one.Instant).Take(1))
            .Except(LastOf(static day => day.DayNumber, rules.KeepDaily))
            .Except(LastOf(static day => day.DayNumber / 7, rules.KeepWeekly))
            .Except(LastOf(static day => (day.Year * 12) + day.Month, rules.KeepMonthly));

        IEnumerable<BackupFolder> LastOf(Func<DateOnly, int> periodOf, int periods) =>
            own.DistinctBy(one => periodOf(DateOnly.FromDateTime(one.Manifest.StartedAt.UtcDateTime))).Take(periods);
    }
}
