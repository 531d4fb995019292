using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Spelling;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Folders;
using AkkaKv.Core.Ring;

namespace AkkaKv.Backup.Following;

/// <summary>A continuous backup: adds an instant in each interval, and makes a new base when one is needed. See ADR 164.</summary>
/// <remarks>The next base is made in the background. Until it has caught up, the present one still gets instants if it can.</remarks>
internal sealed class FollowRun : IDisposable
{
    private const int CatchUpRoundsMax = 5;

    private static readonly TimeSpan IntervalMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IntervalMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ClockSkewMax = TimeSpan.FromSeconds(1);

    private readonly IBackupCluster _cluster;
    private readonly FollowOptions _options;
    private readonly ProgressLine _progress;
    private readonly FollowerDirectory _directory;
    private readonly FollowerCalls _calls;

    // A failed cut may have held the writes for half a second, and a failed base may have read the whole store.
    private readonly Backoff _cuts = new(skippedMax: 5);
    private readonly Backoff _bases = new(skippedMax: 60);
    private FollowedBackup? _present;
    private Task<FollowedBackup>? _next;
    private bool _isPresentFaulty;
    private string? _state;

    /// <exception cref="IOException">An option is invalid, or the directory cannot be used.</exception>
    public FollowRun(IBackupCluster cluster, string directory, FollowOptions options, ProgressLine progress)
    {
        if (options.Interval < IntervalMin || options.Interval > IntervalMax)
            throw new BackupException($"--interval must be from 100ms to 1m; found {DurationText.Shortest(options.Interval)}");
        if (options.KeepFor is { } kept && kept < options.Interval)
            throw new BackupException($"--keep-for must be at least the interval; found {DurationText.Shortest(kept)}");
        (_cluster, _options, _progress) = (cluster, options, progress);
        _directory = new FollowerDirectory(directory);
        _calls = new FollowerCalls(cluster, _directory.Id, progress.Time);
    }

    private TimeProvider Time => _progress.Time;

    /// <summary>Runs until it is cancelled. Failures of members and of the disk only leave gaps.</summary>
    /// <exception cref="AkkaKvException">The access is denied, or a member keeps its data in memory.</exception>
    /// <exception cref="BackupException">The directory cannot hold a continuous backup, or another follower has taken it.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var timer = new PeriodicTimer(_options.Interval, Time);
        try
        {
            do
            {
                await StepAsync(stop.Token);
            }
            while (await timer.WaitForNextTickAsync(stop.Token));
        }
        finally
        {
            // The directory must stay locked until the base has ended.
            await stop.CancelAsync();
            await (_next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        _calls.Dispose();
        _directory.Dispose();
    }

    private static bool IsTemporary(Exception failure) => failure is IOException or UnauthorizedAccessException
        or AkkaKvException { Error: { IsAccessDenied: false, LacksRoute: false } };

    private static string TextOf(Exception failure) => (failure as AkkaKvException)?.Error.Detail ?? failure.Message;

    private async Task StepAsync(CancellationToken stop)
    {
        if (_next is { IsCompleted: true })
            await TakeNextAsync();
        bool mayWrite = HoldsDirectory();
        if (await ReadMembersAsync(stop) is not var (members, probe))
            return;

        // Before the instant, which a full disk would prevent.
        DeleteOld(members.Status.ClusterId, DateTimeOffset.FromUnixTimeMilliseconds(probe.NowMillis));
        if (!mayWrite)
            return;
        bool isSameCluster = _present?.Backup.Manifest.ClusterId == members.Status.ClusterId;
        if (isSameCluster && _cuts.IsDue())
            await AddInstantAsync(_present!, members, probe.LeftOutMax, stop);
        string? reason = isSameCluster ? BaseReasonOf(_present!, members) : "the directory has none of this cluster to continue";
        if (_next is not null || reason is null)
            return;
        if (BackupRun.GapOf(members.Unreachable, unfilled: [], probe.LeftOutMax) is { } gap)
            Report($"warning: no instant is possible now. {gap}");
        else if (_bases.IsDue())
            await BeginBaseAsync(members, reason, isSameCluster ? _present!.Segments() : [], stop);
    }

    private bool HoldsDirectory()
    {
        try
        {
            if (_directory.IsClaimed())
                return true;
            _present = _directory.Claim(text => _progress.Announce($"warning: {text}")) is { } last ? new(last, _options.Interval) : null;
            return true;
        }
        catch (Exception failure) when (IsTemporary(failure) && failure is not BackupException)
        {
            Report($"warning: no instant is possible now. {failure.Message}");
            return false;
        }
    }

    /// <returns>Null when no cut is possible now.</returns>
    private async Task<(SettledCluster Members, BackupReceipt Probe)?> ReadMembersAsync(CancellationToken stop)
    {
        try
        {
            SettledCluster members = await SettledCluster.ReadAsync(_cluster, stop);

            if (members.Status.ClusterId.Length == 0)
                throw AkkaKvException.From(new KvError(KvErrorCode.NotReady, "The cluster is not founded yet. Start all its members."));
            return (members, (await _cluster.SendAsync(new BackupOrder(BackupAction.Probe, []), stop)).Value);
        }
        catch (AkkaKvException failure) when (IsTemporary(failure))
        {
            Report($"warning: no instant is possible now. {failure.Error.Detail}");
            return null;
        }
    }

    private void DeleteOld(string clusterId, DateTimeOffset nodeTime)
    {
        // One clock that is ahead must not delete the backups.
        DateTimeOffset now = new[] { nodeTime, Time.GetUtcNow() }.Min();
        try
        {
            if (_options.KeepFor is { } kept && kept < now - DateTimeOffset.UnixEpoch)
                _directory.DeleteBefore(now - kept, clusterId, folder => _progress.Announce($"deleted {folder}"));
        }
        catch (Exception failure) when (IsTemporary(failure))
        {
            _progress.Announce($"warning: an old base cannot be deleted. {failure.Message}");
        }
    }

    private async Task AddInstantAsync(FollowedBackup backup, SettledCluster members, int leftOutMax, CancellationToken stop)
    {
        (long began, DateTimeOffset beganAt) = (Time.GetTimestamp(), Time.GetUtcNow());
        try
        {
            Task<BackupInstant> adding = backup.AddInstantAsync(_calls, members, leftOutMax, stop);
            BackupInstant instant = await _calls.KeepDuringAsync(adding, members.Reachable, stop);
            _cuts.Reset();
            _isPresentFaulty = false;

            // The next base continues from an earlier position.
            if (_next is null)
                await _calls.KeepAsync([.. instant.Ends.Keys], backup.Segments(), stop);
            await _calls.ConfirmAsync(BackupAction.ConfirmInstant, instant.Ends.Keys, began, stop);
            ReportAdded(backup.Backup, instant, beganAt);
        }
        catch (Exception failure) when (IsTemporary(failure))
        {
            // The coordinator gives this code to a cut that has failed after the pauses began.
            if (failure is AkkaKvException { Error.Code: KvErrorCode.ChangeRefused })
                _cuts.Fail();
            _isPresentFaulty |= failure is FileNotFoundException or DirectoryNotFoundException or BackupException { IsDamage: true };
            Report($"warning: no instant is possible now. {TextOf(failure)}");
        }
    }

    private string? BaseReasonOf(FollowedBackup backup, SettledCluster members)
    {
        // Instants are deleted together with their base.
        TimeSpan ageMax = _options.KeepFor is { } kept && kept < InstantFile.SpanMax ? kept : InstantFile.SpanMax;
        return _isPresentFaulty ? "files of the last base are missing"
            : Time.GetUtcNow() - backup.Backup.Manifest.StartedAt >= ageMax ? $"the last base is {DurationText.Shortest(ageMax)} old"
            : backup.BaseReasonIn(members);
    }

    /// <param name="from">The segments that the present base still needs.</param>
    private async Task BeginBaseAsync(SettledCluster members, string reason, Dictionary<string, uint> from, CancellationToken stop)
    {
        // All other members keep their logs from the active segment on. The cut of the base is later than that.
        foreach (string member in members.Reachable)
            from.TryAdd(member, uint.MaxValue);

        // A member without files can never be followed.
        if (await _calls.KeepAsync(members.Reachable, from, stop) is { Code: KvErrorCode.NoCheckpoint, Retryable: false } refusal)
            throw AkkaKvException.From(refusal);
        _progress.Announce($"making a new base, because {reason}");
        _next = _calls.KeepDuringAsync(Task.Run(() => MakeBaseAsync(stop), stop), members.Reachable, stop);
    }

    /// <summary>Runs in the background, so it changes no field.</summary>
    private async Task<FollowedBackup> MakeBaseAsync(CancellationToken stop)
    {
        long began = Time.GetTimestamp();
        var options = new BackupOptions { WithoutUnreachable = true };
        var run = new BackupRun(_cluster, options, _progress) { FollowInterval = _options.Interval, Remedy = "" };
        var made = new FollowedBackup((await run.CopyAsync(_directory.Folder, stop)).Backup, _options.Interval);
        try
        {
            await _calls.ConfirmAsync(BackupAction.Confirm, made.Segments().Keys, began, stop);

            // Otherwise the first instant after a long copy would take long too, and leave a gap.
            for (int round = 0; round < CatchUpRoundsMax && Time.GetElapsedTime(began) > _options.Interval; round++)
            {
                began = Time.GetTimestamp();
                await made.AddInstantAsync(_calls, await SettledCluster.ReadAsync(_cluster, stop), run.Cut!.LeftOutMax, stop);
            }
        }
        catch (Exception failure) when (IsTemporary(failure))
        {
            // The base is complete. Its next instant reports the failure, if that lasts.
        }

        return made;
    }

    private async Task TakeNextAsync()
    {
        try
        {
            FollowedBackup made = await _next!;
            _directory.NoteReplaced(_present?.Backup);
            (_present, _isPresentFaulty) = (made, false);
            _bases.Reset();
        }
        catch (Exception failure) when (IsTemporary(failure))
        {
            _bases.Fail();
            _progress.Announce($"warning: the new base has failed, and is tried again. {TextOf(failure)}");
        }
        finally
        {
            _next = null;
        }
    }

    private void ReportAdded(BackupFolder backup, BackupInstant instant, DateTimeOffset beganAt)
    {
        string without = instant.Without.Count == 0 ? "" : $", without {string.Join(", ", instant.Without)}";
        string clocks = instant.Time < beganAt - ClockSkewMax || instant.Time > Time.GetUtcNow() + ClockSkewMax
            ? ". warning: the clock of a node differs from this machine's, and instants have the node's time. Correct the wrong clock"
            : "";
        Report($"adding an instant every {DurationText.Shortest(_options.Interval)} to {backup.Folder}{without}{clocks}");
    }

    // A service that runs for months prints only what changes.
    private void Report(string state)
    {
        if (state != _state)
            _progress.Announce(_state = state);
    }

    /// <summary>After failures in a row, it skips 0, 1, 3, 7 and more intervals.</summary>
    private sealed class Backoff(int skippedMax)
    {
        private int _skipped = -1;
        private int _left;

        /// <summary>Call it once in each interval.</summary>
        public bool IsDue() => (_left = Math.Max(-1, _left - 1)) < 0;

        public void Fail() => _left = _skipped = _skipped < 0 ? 0 : Math.Min(skippedMax, (2 * _skipped) + 1);

        public void Reset() => _skipped = -1;
    }
}
