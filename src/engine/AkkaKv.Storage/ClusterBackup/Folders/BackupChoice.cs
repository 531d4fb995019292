using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Folders;

/// <summary>Damage that keeps some instants from being restored.</summary>
/// <param name="Text">It names the file.</param>
/// <param name="After">The instants are later than this time.</param>
/// <param name="Until">None is later than this time.</param>
internal sealed record LostInstants(string Text, DateTimeOffset After, DateTimeOffset Until);

/// <summary>Chooses the backup and the instant for a restore. It never takes an older state for a damaged one. See ADR 172.</summary>
internal static class BackupChoice
{
    /// <param name="path">A backup, or a directory of backups.</param>
    /// <param name="at">Null for the newest.</param>
    /// <param name="announce">Receives the chosen instant, and the damage that does not concern it.</param>
    /// <exception cref="BackupException">There is no such state, it is damaged, or only the user can choose.</exception>
    public static BackupFolder Of(string path, DateTimeOffset? at, Action<string> announce)
    {
        List<LostInstants> lost = [];
        IReadOnlyList<BackupFolder> all = BackupFolder.FindAll(path, lost.Add);
        var timeline = new Timeline(all);
        lost.AddRange(timeline.Lost);
        BackupFolder chosen = at is { } time ? At(time, timeline, lost) : Newest(path, all, lost);
        foreach (string damage in lost.Select(static one => one.Text).Append(chosen.MarkerDamage()).OfType<string>())
            announce($"warning: {damage}");
        if (!chosen.Instant)
            announce("warning: the backup is not of one instant, so it may lack writes, and have parts of transactions");
        else if (chosen.IsContinuous || at is not null)
            announce($"restoring the instant {Timeline.TextOf(chosen.Manifest.StartedAt)}");
        return chosen;
    }

    private static BackupFolder At(DateTimeOffset time, Timeline timeline, List<LostInstants> lost)
    {
        DateTimeOffset? found = timeline.LastUpTo(time);
        if (found != time && lost.Find(one => one.After < time && !(one.Until <= found)) is { } loss)
            throw Refusal(loss, found is { } older ? RemedyOf(older) : "No earlier instant is left");
        return timeline.At(time);
    }

    private static BackupFolder Newest(string path, IReadOnlyList<BackupFolder> all, List<LostInstants> lost)
    {
        if (all.DistinctBy(static backup => backup.Lineage).Count() > 1)
            throw new BackupException($"{path} holds backups of several clusters. Give one that 'akkakv backup list' shows, or --at");
        BackupFolder newest = all.Select(static backup => backup.Newest()).OrderBy(static backup => backup.Manifest.StartedAt).Last();
        if (lost.Find(one => one.Until > newest.Manifest.StartedAt) is { } loss)
            throw Refusal(loss, newest.IsContinuous ? RemedyOf(newest.Manifest.StartedAt) : $"For an older state, name {newest.Folder}");

        // Between a newer backup and a whole one, only the user can choose.
        if (!newest.Instant && all.LastOrDefault(static one => one.Instant) is { } whole)
            throw new BackupException($"{newest.Folder} is not of one instant, and the older {whole.Folder} is. Name one of them");
        return newest;
    }

    private static string RemedyOf(DateTimeOffset older) => $"For an older state, give --at {Timeline.TextOf(older)}";

    private static BackupException Refusal(LostInstants loss, string remedy) =>
        new($"{loss.Text}. So the wanted state may be lost, and nothing was restored. {remedy}") { IsDamage = true };
}
