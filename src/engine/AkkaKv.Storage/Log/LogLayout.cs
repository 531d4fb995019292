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
        var found = new List<LogFileName>();
        foreach (string name in disk.List())
        {
            if (LogFileName.TryParse(name, out LogFileName file))
                found.Add(file);
        }

        var files = new List<LogFileName>();
        var replaced = new List<LogFileName>();
        uint covered = 0;
        foreach (LogFileName file in found.OrderBy(file => file.First).ThenByDescending(file => (file.Last, file.Id)))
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

    private static void RequireNoGap(IStoreDisk disk, uint expected, uint found)
    {
        if (found != expected)
            throw StoreErrors.Corrupt(
                Path.Combine(disk.Directory, LogFileName.Segment(expected).ToString()),
                0,
                "the file is missing; the segments of a log are numbered without gaps");
    }
}
