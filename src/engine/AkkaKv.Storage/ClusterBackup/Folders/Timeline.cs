using System.Globalization;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Folders;

/// <summary>Instants without a gap between them.</summary>
/// <param name="From">The time of the first.</param>
/// <param name="To">The time of the last.</param>
internal sealed record CoveredPeriod(DateTimeOffset From, DateTimeOffset To, int Instants);

/// <summary>The instants of a cluster's continuous backups, in the order of their times.</summary>
internal sealed class Timeline(IEnumerable<BackupFolder> backups)
{
    // A cut may be this late without a gap. With the default interval, a restore so lacks less than 15 s.
    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(4);

    // The instants of two backups alternate while the newer one catches up. A year has millions, so only their times stay in memory.
    private readonly List<(BackupFolder Backup, DateTimeOffset Time, DateTimeOffset End)> _instants =
    [
        .. backups.Where(static backup => backup.IsContinuous)
            .SelectMany(static backup => new InstantFile(backup.Folder).Instants.Select(one => (backup, one.Time, EndOf(one))))
            .OrderBy(static one => one.Time),
    ];

    /// <summary>With its milliseconds, so that <c>--at</c> finds the same instant by it.</summary>
    public static string TextOf(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>The time at which a gap begins, unless another instant follows.</summary>
    public static DateTimeOffset EndOf(BackupInstant instant) => instant.Time.AddMilliseconds(instant.IntervalMillis) + DelayMax;

    /// <summary>Oldest first. Between two periods is a gap.</summary>
    public IReadOnlyList<CoveredPeriod> Periods()
    {
        (List<CoveredPeriod> periods, DateTimeOffset end) = ([], DateTimeOffset.MinValue);
        foreach (var instant in _instants)
        {
            if (instant.Time > end)
                periods.Add(new CoveredPeriod(instant.Time, instant.Time, Instants: 0));
            periods[^1] = periods[^1] with { To = instant.Time, Instants = periods[^1].Instants + 1 };
            end = instant.End;
        }

        return periods;
    }

    /// <summary>The last instant up to a time.</summary>
    /// <param name="warn">Receives a line if the time is in a gap, or after the last period.</param>
    /// <exception cref="BackupException">There is none.</exception>
    public BackupFolder At(DateTimeOffset time, Action<string> warn)
    {
        if (_instants.Count == 0)
            throw new BackupException("--at needs the instants of 'akkakv backup follow'; found none. Name a backup without --at");
        int last = _instants.FindLastIndex(one => one.Time <= time);
        if (last < 0)
            throw new BackupException($"--at must be at least {TextOf(_instants[0].Time)}, the first instant; found {TextOf(time)}");
        (BackupFolder backup, DateTimeOffset found, DateTimeOffset end) = _instants[last];
        if (time > end)
        {
            string place = last + 1 < _instants.Count ? $"in a gap until {TextOf(_instants[last + 1].Time)}" : "after the last instant";
            warn($"warning: {TextOf(time)} is {place}. The restore lacks the writes of the {Shown.Age(time - found)} before it");
        }

        return backup.At(new InstantFile(backup.Folder).Instants.Last(instant => instant.Time == found));
    }
}
