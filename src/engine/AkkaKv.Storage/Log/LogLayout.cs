using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Log;

/// <summary>Which files of a directory make up the log, in its order, and which are left over from a compaction.</summary>
/// <remarks>
/// Every segment number from 1 to the newest is covered, so a missing file is noticed. A compacted file covers whole older files, which
/// are deleted after it has its name: of two files that cover the same numbers, the wider and then the newer one counts.
/// </remarks>
internal sealed record LogLayout(IReadOnlyList<LogFileName> Files, IReadOnlyList<LogFileName> Replaced)
{
    /// <exception cref="StoreOpenException">A file is missing, or two files cover the same numbers only in part.</exception>
    public static LogLayout Of(IStoreDisk disk)
    {
        var files = new List<LogFileName>();
        var replaced = new List<LogFileName>();
        uint covered = 0;
        foreach (LogFileName file in FilesOn(disk).OrderBy(file => file.First).ThenByDescending(file => (file.Last, file.Id)))
        {
            if (file.Last <= covered)
            {
                replaced.Add(file);
                continue;
            }

            if (file.First <= covered)
                throw StoreErrors.Corrupt(
                    Path.Combine(disk.Directory, file.ToString()), 0, $"it covers segment {covered} in part, as {files[^1]} does");
            RequireNoGap(disk, covered + 1, file.First);
            files.Add(file);
            covered = file.Last;
        }

        RequireNoGap(disk, 1, files.Count == 0 ? 0u : 1u);
        return new LogLayout(files, replaced);
    }

    /// <summary>Every file that has the name of a log file.</summary>
    public static IEnumerable<LogFileName> FilesOn(IStoreDisk disk) => disk.List()
        .Select(static name => LogFileName.TryParse(name, out LogFileName file) ? file : default(LogFileName?)).OfType<LogFileName>();

    private static void RequireNoGap(IStoreDisk disk, uint expected, uint found)
    {
        if (found != expected)
            throw StoreErrors.Corrupt(
                Path.Combine(disk.Directory, LogFileName.Segment(expected).ToString()),
                0,
                "the file is missing; the segments of a log are numbered without gaps");
    }
}
