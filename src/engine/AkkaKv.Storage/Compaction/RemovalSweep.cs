using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>Rewrites the log file by file, oldest first, when the removals that it has kept are worth the work.</summary>
/// <remarks>
/// A removal stays while an older file may hold a put of its key. Old files with little garbage are never compacted for their own sake, so
/// without a sweep the removals behind them would grow without bound. A file that the sweep has rewritten holds no such put.
/// </remarks>
internal sealed class RemovalSweep(long segmentBytes)
{
    // The last segment of the running sweep; 0 while there is none.
    private uint _end;
    private bool _hadLastTurn;
    private bool _wasFull;

    /// <summary>The next files to compact. A sweep may take hours, so it takes turns with the runs that free new garbage.</summary>
    /// <param name="files">The sealed files, oldest first.</param>
    /// <param name="best">The best run without a sweep.</param>
    /// <param name="copyBytesMax">The disk space for a copy.</param>
    /// <param name="isFull">The disk is nearly full, so the smallest gain is worth a sweep. That ends when it has space again.</param>
    public IReadOnlyList<LogFile> Choose(IReadOnlyList<FileNeed> files, ChosenRun best, long copyBytesMax, bool isFull)
    {
        if (!IsRunning(files) || (_wasFull && !isFull))
            _end = RunChoice.EndOfSweep(files, segmentBytes, best.Gain, copyBytesMax);
        _wasFull = isFull;
        LogFile[] next = [.. Remaining(files).Take(1).Where(need => RunChoice.CanBeCopied(need, copyBytesMax)).Select(need => need.File)];
        _hadLastTurn = next.Length > 0 && (!_hadLastTurn || best.Files.Count == 0);
        return _hadLastTurn ? next : best.Files;
    }

    public bool IsRunning(IReadOnlyList<FileNeed> files) => Remaining(files).Any();

    private IEnumerable<FileNeed> Remaining(IReadOnlyList<FileNeed> files) => files
        .TakeWhile(need => need.File.Name.Last <= _end)
        .Where(need => need.File.CleanThrough < _end || need.File.Header.RemovalBytes > 0);
}
