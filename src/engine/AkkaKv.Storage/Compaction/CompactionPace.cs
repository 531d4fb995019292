namespace AkkaKv.Storage.Compaction;

/// <summary>
/// How long compaction pauses between two pieces: it copies some times as fast as clients write, and slows down while commits take longer
/// than they do without it.
/// </summary>
/// <param name="idleBytesPerSecond">When clients write less, the store counts as idle.</param>
internal sealed class CompactionPace(TimeProvider time, long idleBytesPerSecond)
{
    private const double BytesPerSecondMin = 32 << 20;

    // A file that is half garbage frees one byte for two that are read and one that is written. Three more are read for indexes,
    // and deleting the file counts as one.
    private const double BytesPerByteWritten = 8;
    private const double ShareMin = 1.0 / 16;
    private const int SlowLookupsMin = 128;
    private const int BytesPerSecondForLookup = 4096;
    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(100);

    // Longer than a window, because a window without a commit may be one slow commit.
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(1);

    private WriterFigures _last;
    private long _lastAt = time.GetTimestamp();
    private long _lastCommitAt;
    private double _bytesPerSecond = double.MaxValue;
    private double _usualCommit;
    private double _share = 1;

    /// <summary>Whether clients write so little that the disk is free for thorough work.</summary>
    public bool IsIdle => _bytesPerSecond < idleBytesPerSecond;

    /// <summary>Whether commits are slow, so that compaction is slow too.</summary>
    public bool IsSlowed => _share < 1;

    /// <summary>The records of one step while each may take a read of the backlog. Requests wait for a step.</summary>
    /// <remarks>Fast clients need larger steps, or their writes would outrun the compaction.</remarks>
    public int SlowLookupsMax => Math.Max(SlowLookupsMin, int.CreateSaturating(_bytesPerSecond / BytesPerSecondForLookup));

    /// <summary>Takes the figures of the log's writer.</summary>
    public void Observe(in WriterFigures now, bool isCompacting)
    {
        long at = time.GetTimestamp();
        TimeSpan elapsed = time.GetElapsedTime(_lastAt, at);
        if (elapsed < Window)
            return;
        _bytesPerSecond = (now.Bytes - _last.Bytes) / elapsed.TotalSeconds;
        if (now.Commits > _last.Commits)
        {
            ObserveCommits((double)(now.CommitTicks - _last.CommitTicks) / (now.Commits - _last.Commits), isCompacting);
            _lastCommitAt = at;
        }
        else if (time.GetElapsedTime(_lastCommitAt, at) >= Silence)
        {
            _share = 1;
        }

        (_last, _lastAt) = (now, at);
    }

    public TimeSpan PauseAfter(long bytes) =>
        TimeSpan.FromSeconds(bytes / (Math.Max(BytesPerSecondMin, BytesPerByteWritten * _bytesPerSecond) * _share));

    private void ObserveCommits(double ticks, bool isCompacting)
    {
        if (!isCompacting)
            _usualCommit = _usualCommit == 0 ? ticks : _usualCommit + ((ticks - _usualCommit) / 8);
        bool isSlow = isCompacting && _usualCommit > 0 && ticks > 2 * _usualCommit;
        _share = isSlow ? Math.Max(_share / 2, ShareMin) : Math.Min(_share * 1.5, 1);
    }
}

/// <summary>What the log's writer has done since the store was opened.</summary>
/// <param name="CommitTicks">The time that its commits took.</param>
internal readonly record struct WriterFigures(long Bytes, long Commits, long CommitTicks);
