using System.Globalization;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>What compaction tells people: its status for any thread, and lines for the log of the node.</summary>
internal sealed class CompactionReport(StoreOptions options)
{
    private static readonly TimeSpan LineInterval = TimeSpan.FromMinutes(1);

    private volatile CompactionStatus _status = new("waits for its first look", 0, 0, 0, null) { Wait = CompactionWait.LittleGarbage };
    private CompactionStatus _told = new("", 0, 0, 0, null);
    private long _toldAt;
    private CompactionWait _loggedWait;
    private long _stateLoggedAt = options.Time.GetTimestamp();
    private long _runBeganAt;
    private string _run = "";
    private long _bytesToRead;
    private long _bytesDone;

    public CompactionStatus Status => _status;

    /// <summary>Compaction ended until the store is reopened.</summary>
    public bool IsStopped { get; private set; }

    /// <param name="isHeld">A checkpoint holds files of the log.</param>
    public void Rest(bool hasDamage, bool isHeld)
    {
        (CompactionWait wait, string state) = (hasDamage, isHeld, options.Compacts) switch
        {
            (true, _, _) => (CompactionWait.Damage,
                "waits until the other owners have replaced the damaged records, and the disk has space to replace their files"),
            (_, true, _) => (CompactionWait.Backup, "waits: a backup is reading its files"),
            (_, _, true) => (CompactionWait.LittleGarbage, "waits: too little of the log is superseded"),
            _ => (CompactionWait.TurnedOff, "waits: it is turned off until the disk is nearly full"),
        };
        Say(state, wait);
        if (wait != _loggedWait)
            LogState();
    }

    // An estimate: about half of the run is written, and read again for the indexes in memory. Deleting it counts half.
    public void Begin(IReadOnlyList<LogFile> run) =>
        Begin($"replaces segments {run[0].Name.First} to {run[^1].Name.Last}", 5 * run.Sum(file => file.Bytes) / 2);

    public void BeginIndex(LogFile file) => Begin($"writes the index of {file.Name}", file.Bytes);

    public void BeginCheck(LogFile file) => Begin($"verifies {file.Name}", file.Bytes);

    private void Begin(string run, long bytes)
    {
        _run = run;
        _bytesToRead = bytes;
        _bytesDone = 0;
        _runBeganAt = options.Time.GetTimestamp();
        Say(_run, CompactionWait.None, percent: 0);
    }

    public void Advance(long bytes, bool isSlowed)
    {
        _bytesDone += bytes;
        int percent = (int)Math.Min(99, _bytesDone * 100 / _bytesToRead);
        string state = $"{_run}: {percent.ToString(CultureInfo.InvariantCulture)} %";
        if (isSlowed)
            Say($"{state}, slowly, because commits are slow", CompactionWait.SlowCommits, percent);
        else
            Say(state, CompactionWait.None, percent);
        if (options.Time.GetElapsedTime(_runBeganAt) >= LineInterval)
            LogState();
    }

    public void End(IReadOnlyList<LogFile> replaced, LogFile result, long logBytes)
    {
        _status = _status with
        {
            Runs = _status.Runs + 1,
            BytesCopied = _status.BytesCopied + result.Bytes,
            BytesFreed = _status.BytesFreed + replaced.Sum(file => file.Bytes) - result.Bytes,
            Fault = null,
        };
        if (_told.Runs > 0 && options.Time.GetElapsedTime(_toldAt) < LineInterval)
            return;
        options.Compacted?.Invoke(
            $"Compaction freed {Megabytes(_status.BytesFreed - _told.BytesFreed)} of the log and copied " +
            $"{Megabytes(_status.BytesCopied - _told.BytesCopied)}. The log has {Megabytes(logBytes)}.");
        (_told, _toldAt) = (_status, options.Time.GetTimestamp());
    }

    /// <param name="next">What happens next, as a sentence.</param>
    public void Fail(string reason, string next)
    {
        bool isNew = _status.Fault != reason;
        _status = _status with { State = "waits after a failure", Percent = null, Wait = CompactionWait.Failure, Fault = reason };
        if (isNew)
            options.CompactionFailed?.Invoke(
                $"Compaction failed: {reason}. {next} The log grows meanwhile: check the disk and its free space.");
    }

    public void Stop(string reason, bool isFault)
    {
        IsStopped = true;
        if (isFault)
            Fail(reason, "It continues when the node is restarted.");
        Say($"stopped until the node is restarted: {reason}", CompactionWait.Failure);
    }

    private void Say(string state, CompactionWait wait, int? percent = null) =>
        _status = _status with { State = state, Wait = wait, Percent = percent };

    private void LogState()
    {
        if (options.Time.GetElapsedTime(_stateLoggedAt) < LineInterval)
            return;
        (_loggedWait, _stateLoggedAt) = (_status.Wait, options.Time.GetTimestamp());
        options.Compacted?.Invoke($"The compaction {_status.State}.");
    }

    public static string Megabytes(long bytes) => $"{(bytes / 1e6).ToString("N1", CultureInfo.InvariantCulture)} MB";
}
