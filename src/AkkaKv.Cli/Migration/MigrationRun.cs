using AkkaKv.Backup.Clusters;

namespace AkkaKv.Cli.Migration;

/// <summary>The stages of a migration: copy, compare, follow, prove. See ADRs 116 and 123.</summary>
/// <remarks>The proof is a comparison without a difference, after which the same masters confirm that they have had no write.</remarks>
internal sealed class MigrationRun(MigrationSides sides, KeyPasses passes, ChangeSet changes, StepRetries retries, CancellationToken stop)
{
    // The lag that remains after so many rounds is due to the writers, so waiting does not shorten the switch.
    private const int RoundsUntilReadyMax = 5;

    // One comparison may take longer than all retries, and the first after a correction should be allowed to succeed.
    private const int ProofsMin = 3;

    private static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ReadyLagMax = TimeSpan.FromSeconds(1.5);

    private volatile bool _wasReady;
    private bool _isReady;
    private int _roundsSinceGap;

    // Those since it was last ready, or since a slot has moved.
    private (int Count, long FirstAt, int[]? Owners) _gaps;

    /// <summary>The user has been asked to stop the writers. A later gap does not take that back.</summary>
    public bool WasReady => _wasReady;

    /// <summary>With feeds, the end compares only the <see cref="MigrationSides.Doubtful"/> keys.</summary>
    public bool SkipsLastComparison { get; init; }

    private ProgressLine Progress => sides.Progress;

    /// <summary>Ends when both sides are equal, except for the <see cref="MigrationSides.Failed"/> keys.</summary>
    /// <param name="quiet">The time without writes that ends it; null while the user has not asked for the end.</param>
    /// <exception cref="MigrationException">That could not be shown.</exception>
    public async Task RunAsync(Func<TimeSpan?> quiet)
    {
        await retries.RunAsync(sides.Source.RefreshAsync);
        _ = changes.TakeGap();
        await passes.CopyEmptyDatabasesAsync();
        _ = changes.TakeGap();
        if (sides.Source.HasFeeds)
            await passes.CompareAllAsync();
        long? firstFailure = null;
        for (int proofs = 1; !await (sides.Source.HasFeeds ? FollowAndProveAsync(quiet) : ProveByScanAsync()); proofs++)
        {
            firstFailure ??= Progress.Time.GetTimestamp();
            if (proofs >= ProofsMin && Progress.Time.GetElapsedTime(firstFailure.Value) >= retries.Limit)
                throw new MigrationException($"keys still change after {proofs} comparisons. A program writes to Redis or to the cluster");
            Progress.Announce("comparing again, until no key differs. Have all writers paused, also those of the cluster?");
        }
    }

    // Not every server shows that it has restarted, so only an unbroken comparison proves anything.
    private async Task<bool> ProveByScanAsync()
    {
        (int failures, long different) = (retries.Failures, await passes.CompareAllAsync());
        await retries.RunAsync(sides.Source.RefreshAsync);
        return changes.TakeGap() is null && different == 0 && failures == retries.Failures;
    }

    private async Task<bool> FollowAndProveAsync(Func<TimeSpan?> quiet)
    {
        await FollowAsync(quiet);
        if (SkipsLastComparison)
            return await passes.CopyAsync([.. sides.Doubtful.Keys], CopyMode.Compare) == 0 && await RunRoundAsync() == 0;
        Progress.Announce("no key changes any more. Comparing all keys for the last time; do not switch yet");
        return await passes.CompareAllAsync() == 0 && await RunRoundAsync() == 0;
    }

    private async Task FollowAsync(Func<TimeSpan?> quiet)
    {
        for (long changedAt = Progress.Time.GetTimestamp(); ; await Task.Delay(RoundPause, Progress.Time, stop))
        {
            // A round brings all writes from before its beginning, so its duration is the lag.
            (TimeSpan? wanted, long began) = (quiet(), Progress.Time.GetTimestamp());
            long? result = await RunRoundAsync();
            (changedAt, TimeSpan lag) = (result == 0 ? changedAt : began, Progress.Time.GetElapsedTime(began));
            if (result is not { } changed)
                continue;
            if (!_isReady && (lag < ReadyLagMax || ++_roundsSinceGap >= RoundsUntilReadyMax))
                BecomeReady(pause: SkipsLastComparison ? lag : lag + passes.ComparisonTime);
            if (Progress.Time.GetElapsedTime(changedAt, began) >= wanted)
                return;
            Progress.Update($"lag {lag.TotalSeconds:F2} s; {Shown.Count(changed)} keys changed in the last round"
                + (wanted is null ? "" : "; waiting for the writers to stop"));
        }
    }

    /// <returns>The number of changed keys; null after a gap.</returns>
    private async Task<long?> RunRoundAsync()
    {
        await retries.RunAsync(sides.Source.CatchUpAsync);
        long changed = await passes.CopyAsync(changes.TakeKeys(), CopyMode.Update);
        if (changes.TakeGap() is { } gap)
        {
            CountGap(gap);
            Progress.Announce($"{gap}, so all keys are compared again. Do not switch yet");
            _roundsSinceGap = 0;
            _isReady = false;
            await passes.CompareAllAsync();
            return null;
        }

        return changed;
    }

    private void CountGap(string reason)
    {
        // A resharding may take hours, so each slot that has arrived restarts the time.
        int[]? owners = sides.Source.View.Layout.Owners;
        if (_gaps.Count == 0 || !owners.AsSpan().SequenceEqual(_gaps.Owners))
            _gaps = (0, Progress.Time.GetTimestamp(), owners);
        if (++_gaps.Count > ProofsMin && Progress.Time.GetElapsedTime(_gaps.FirstAt) >= retries.Limit)
            throw new MigrationException($"giving up after {_gaps.Count} comparisons in a row were outdated at their end: {reason}");
    }

    private void BecomeReady(TimeSpan pause)
    {
        // A comparison misses the keys that Redis changes meanwhile, but the round after it has seen them.
        Array.ForEach(passes.Compared, sides.Copied.NoteComplete);
        (_isReady, _wasReady, _gaps) = (true, true, default);
        Progress.Announce($"ready to switch, with {Shown.Count(sides.Failed.Count)} failed keys: "
            + $"stop all programs that write to Redis, and then press Ctrl-C. They will pause for about {pause.TotalSeconds + 1:F0} s");
    }
}
