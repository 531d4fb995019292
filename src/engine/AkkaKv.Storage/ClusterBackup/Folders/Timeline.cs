using System.Globalization;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Folders;

/// <summary>Instants without a gap between them.</summary>
/// <param name="From">The time of the first.</param>
/// <param name="To">The time of the last.</param>
internal sealed record CoveredPeriod(DateTimeOffset From, DateTimeOffset To, int Instants);

/// <summary>The instants of continuous and of whole backups, in the order of their times.</summary>
internal sealed class Timeline
{
    // A cut may be this late without a gap. With the default interval, a restore so lacks less than 15 s.
    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(4);

    // The instants of two backups alternate while the newer one catches up. A year has millions, so only their times stay in memory.
    private readonly List<Entry> _instants;
    private readonly List<LostInstants> _lost = [];

    public Timeline(IEnumerable<BackupFolder> backups) => _instants = [.. backups.SelectMany(EntriesOf).OrderBy(static one => one.Time)];

    public IReadOnlyList<LostInstants> Lost => _lost;

    /// <summary>With its milliseconds, so that <c>--at</c> finds the same instant by it.</summary>
    public static string TextOf(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>The time at which a gap begins, unless another instant follows.</summary>
    public static DateTimeOffset EndOf(BackupInstant instant) => instant.Time.AddMilliseconds(instant.IntervalMillis) + DelayMax;

    /// <summary>Oldest first. Between two periods is a gap.</summary>
    public IReadOnlyList<CoveredPeriod> Periods()
    {
        (List<CoveredPeriod> periods, DateTimeOffset end) = ([], DateTimeOffset.MinValue);
        foreach (Entry instant in _instants)
        {
            if (instant.Time > end)
                periods.Add(new CoveredPeriod(instant.Time, instant.Time, Instants: 0));
            periods[^1] = periods[^1] with { To = instant.Time, Instants = periods[^1].Instants + 1 };
            end = instant.End > end ? instant.End : end;
        }

        return periods;
    }

    /// <summary>The time of the last instant up to a time; null for none.</summary>
    public DateTimeOffset? LastUpTo(DateTimeOffset time) => _instants.FindLast(one => one.Time <= time)?.Time;

    /// <summary>The last instant up to a time, of the cluster whose instants cover that time.</summary>
    /// <exception cref="BackupException">The time is in a gap, or several clusters cover it.</exception>
    public BackupFolder At(DateTimeOffset time)
    {
        Entry[] covering = [.. _instants.Where(one => one.Time <= time && time <= one.End).DistinctBy(static one => one.Backup.Lineage)];
        if (covering is not [var only])
        {
            string folders = string.Join(", ", covering.Select(static one => one.Backup.Folder));
            throw new BackupException(covering is [] ? GapAt(time) : $"several clusters cover {TextOf(time)}. Name one of {folders}");
        }

        (BackupFolder backup, DateTimeOffset found, _) = _instants.Last(one =>
            one.Backup.Lineage == only.Backup.Lineage && (one.Time == time || (one.Time < time && one.Time < one.End)));
        return backup.IsContinuous && backup.ReadInstants().Instants.LastOrDefault(one => one.Time == found) is { } instant
            ? backup.At(instant)
            : backup with { Manifest = backup.Manifest with { StartedAt = found } };
    }

    private string GapAt(DateTimeOffset time)
    {
        DateTimeOffset?[] nearest = [LastUpTo(time), _instants.Find(one => one.Time > time)?.Time];
        string choices = string.Join(" or ", nearest.OfType<DateTimeOffset>().Select(static one => $"--at {TextOf(one)}"));
        return choices.Length == 0
            ? "--at needs a backup of one instant; found none. Name a backup without --at"
            : $"no instant covers {TextOf(time)}, so nothing was restored. For the nearest, give {choices}";
    }

    private IEnumerable<Entry> EntriesOf(BackupFolder backup)
    {
        InstantFile? file = backup.IsContinuous ? backup.ReadInstants() : null;
        _lost.AddRange(file?.Lost ?? []);
        if (file is { Instants.Count: > 0 })
            return file.Instants.Select(one => new Entry(backup, one.Time, EndOf(one)));
        if (file is null && InstantMarker.Read(backup.Folder).Time is { } cut)
            return [new Entry(backup, cut, cut + new FollowOptions().Interval + DelayMax)];

        // The cut came an unknown time after the start, so the backup covers no period. The time of its start only names it.
        var start = DateTimeOffset.FromUnixTimeMilliseconds(backup.Manifest.StartedAt.ToUnixTimeMilliseconds());
        return backup.Instant ? [new Entry(backup, start, start)] : [];
    }

    /// <param name="End">The last time that the instant covers.</param>
    private sealed record Entry(BackupFolder Backup, DateTimeOffset Time, DateTimeOffset End);
}
