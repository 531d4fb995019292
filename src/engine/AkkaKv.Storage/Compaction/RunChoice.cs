using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>A file of the log, and the bytes of the newest records in it.</summary>
internal readonly record struct FileNeed(LogFile File, long LiveBytes);

/// <summary>Adjacent files to compact; none when nothing is worth the work.</summary>
/// <param name="Gain">The bytes freed for each copied byte; without files, the least gain that is worth the work.</param>
internal readonly record struct ChosenRun(IReadOnlyList<LogFile> Files, double Gain);

/// <summary>Chooses the adjacent files whose compaction frees most for what it has to copy.</summary>
/// <remarks>
/// Source: the cost-benefit rule of log-structured file systems (Rosenblum, Ousterhout 1992), without its weight for age: a store with
/// little live data needs its newest dead segments back at once.
/// With <see cref="GainWhileBusy"/> files are chosen as soon as half of them is garbage. So the log has at most twice the bytes that are
/// needed, and each byte written by clients causes at most one byte of copying. When idle, a quarter is enough. On a full disk clients
/// write nothing until space is free, and deletes may leave a little garbage in every file.
/// </remarks>
internal static class RunChoice
{
    /// <summary>Freed bytes for each copied byte that are worth the work while clients write.</summary>
    public const double GainWhileBusy = 0.8;

    /// <summary>The same when nothing else uses the disk.</summary>
    public const double GainWhileIdle = 0.25;

    /// <summary>The same when the disk is nearly full: any garbage, beyond the unused ends of segments.</summary>
    public const double GainWhileFull = 0.001;

    /// <summary>More would hold the positions of many files until the last one is copied.</summary>
    private const int FilesMax = 64;

    // The header, and the records of a session and of reserved dots, which stay in every compacted file.
    private const int FixedBytes = SegmentHeader.Bytes + 128;

    /// <param name="runBytesMax">The size limit of a run with several files.</param>
    /// <param name="copyBytesMax">The disk space for the copy. A file that needs more must wait, and others free the space for it.</param>
    public static ChosenRun Of(IReadOnlyList<FileNeed> files, long segmentBytes, double gainMin, long runBytesMax, long copyBytesMax)
    {
        long bytesPerFile = BytesPerFile(segmentBytes);
        (double Gain, int First, int Last) best = (gainMin, 0, -1);
        uint olderCleanThrough = uint.MaxValue;
        for (int first = 0; first < files.Count; first++)
        {
            long bytes = 0;
            long needed = FixedBytes;
            for (int last = first; last < files.Count && last - first < FilesMax; last++)
            {
                LogFile file = files[last].File;
                bytes += file.Bytes;
                needed += files[last].LiveBytes + (file.Name.Last <= olderCleanThrough ? 0 : file.Header.RemovalBytes);
                if (needed > copyBytesMax || (last > first && (needed > segmentBytes || bytes > runBytesMax)))
                    break;
                double gain = (double)(bytes - needed + ((last - first) * bytesPerFile)) / (needed + bytesPerFile);
                if (gain > best.Gain)
                    best = (gain, first, last);
            }

            olderCleanThrough = Math.Min(olderCleanThrough, files[first].File.CleanThrough);
        }

        return new([.. files.Skip(best.First).Take(best.Last - best.First + 1).Select(need => need.File)], best.Gain);
    }

    /// <summary>The last segment of the <see cref="RemovalSweep"/> that gains most; 0 when none gains more than the minimum.</summary>
    public static uint EndOfSweep(IReadOnlyList<FileNeed> files, long segmentBytes, double gainMin, long copyBytesMax)
    {
        (double Gain, uint End) best = (gainMin, 0);
        (long freed, long cost) = (0, BytesPerFile(segmentBytes));
        foreach ((LogFile file, long liveBytes) in files.TakeWhile(need => CanBeCopied(need, copyBytesMax)))
        {
            freed += file.Bytes - liveBytes - FixedBytes;
            cost += liveBytes + FixedBytes;
            if (file.Header.RemovalBytes > 0 && (double)freed / cost > best.Gain)
                best = ((double)freed / cost, file.Name.Last);
        }

        return best.End;
    }

    /// <summary>False also for a file that must stay, which is given more live bytes than it has.</summary>
    public static bool CanBeCopied(FileNeed need, long copyBytesMax) =>
        need.LiveBytes <= need.File.Bytes && need.LiveBytes + FixedBytes <= copyBytesMax;

    // Each file costs a descriptor and time at an opening, as if it had so much garbage. So small files are merged.
    private static long BytesPerFile(long segmentBytes) => segmentBytes / 8;
}
