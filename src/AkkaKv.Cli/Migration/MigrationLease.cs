using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Backup.Clusters;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Migration;

/// <summary>Lets one of the commands for a Redis Cluster copy all shards. The others wait, and end with it. See ADR 123.</summary>
/// <remarks>Invariant: once the holder has recorded its outcome, no command that has seen it at work changes a key.</remarks>
/// <param name="address">A command with the holder's address is its restart, and takes over at once.</param>
internal sealed class MigrationLease(
    IStrongStore store, string address, int? database, MigrationSides sides, StepRetries retries, CancellationToken stop)
{
    // The holder counts as dead after so many reads without a renewal. A count, because a pause of the cluster must not add to it.
    private const int UnchangedReadsMax = 60;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan OutcomeLifetime = TimeSpan.FromHours(1);

    private readonly byte[] _key = Encoding.UTF8.GetBytes($"redis-cluster/{database}");
    private readonly string _run = $"{Guid.NewGuid():N}";
    private volatile State? _latest;
    private volatile bool _wasReady;

    /// <summary>This command has asked the user to stop the writers, while it waited.</summary>
    public bool WasReady => _wasReady;

    /// <summary>The time without writes after which a waiting command wants the end; null while none does.</summary>
    public TimeSpan? RequestedQuiet => _latest?.Quiet;

    private ProgressLine Progress => sides.Progress;

    private string[] Masters => Array.ConvertAll(sides.Source.View.Layout.Masters, static url => url.Authority);

    /// <param name="quiet">As for <see cref="MigrationRun.RunAsync"/>. The holder receives it.</param>
    /// <returns>The outcome of the command for which it has waited; null when this one holds the lease.</returns>
    public async Task<MigrationOutcome?> AcquireOrWaitAsync(Func<TimeSpan?> quiet)
    {
        (State? seen, int unchanged, bool isSameSource) = (null, 0, false);
        for (; ; await Task.Delay(Pause, Progress.Time, stop))
        {
            (State? state, long version) = await retries.RunAsync(ReadAsync);
            if (state?.Run == _run)
                return null;
            if (seen is not null && state is null)
                throw new MigrationException("the command that copied all shards has ended, and its outcome is unknown");
            isSameSource |= state?.Masters.Intersect(Masters).Any() is true;
            unchanged = seen is not null && (seen.Run, seen.Renewals) == (state!.Run, state.Renewals) ? unchanged + 1 : 0;
            if (seen is not null && unchanged == 0 && !isSameSource)
                throw new UsageException($"'akkakv migrate' of {state!.Address} copies another Redis Cluster into the same database");
            if (seen is not null && state!.Outcome is { } outcome)
                return outcome;
            if (state is not { Outcome: null } || state.Address == address || unchanged >= UnchangedReadsMax)
            {
                var own = new State(_run, address, Masters) { HasWaiters = state is { Outcome: null, HasWaiters: true } };
                if (await retries.RunAsync(() => TryWriteAsync(own, version)))
                    return null;
                continue;
            }

            // The holder keeps its outcome only for a command that has made itself known.
            State wanted = state with { HasWaiters = true, Quiet = Shorter(state.Quiet, quiet()) };
            if (isSameSource && wanted != state && !await retries.RunAsync(() => TryWriteAsync(wanted, version)) && seen is null)
                continue;
            if (seen is null)
                Progress.Announce($"'akkakv migrate' of {state.Address} copies all shards. This command waits, and ends with it");
            else if (unchanged == 0 && state.WasReady && !_wasReady)
                BecomeReady();
            seen = state;
        }
    }

    /// <summary>Shows the others that the holder lives, and learns their wishes. It ends only by a cancellation.</summary>
    public async Task RenewAsync(Func<bool> wasReady, CancellationToken end)
    {
        while (true)
        {
            await Task.Delay(Pause, Progress.Time, end);
            try
            {
                if (await ReadAsync() is ({ Outcome: null } state, var version) && state.Run == _run)
                {
                    _latest = state;
                    await TryWriteAsync(state with { Renewals = state.Renewals + 1, WasReady = wasReady(), Masters = Masters }, version);
                }
            }
            catch (AkkaKvException failure)
            {
                // The copy meets the same fault, and decides when to give up.
                Progress.Update($"retrying: {failure.Message}");
            }
        }
    }

    /// <exception cref="UsageException">Another command has taken over.</exception>
    public async Task ConfirmAsync()
    {
        if ((await ReadAsync()).State?.Run != _run)
            throw DatabaseClaims.TakenOver;
    }

    /// <exception cref="UsageException">Another command has taken over.</exception>
    public async Task ReleaseAsync(MigrationOutcome outcome)
    {
        while (await ReadAsync() is ({ } state, var version))
        {
            if (state.Run != _run)
                throw DatabaseClaims.TakenOver;
            if (await TryWriteAsync(state.HasWaiters ? state with { Outcome = outcome } : null, version))
                return;
        }
    }

    public static TimeSpan? Shorter(TimeSpan? one, TimeSpan? other) => one is null || other < one ? other : one;

    private void BecomeReady()
    {
        _wasReady = true;
        Progress.Announce("ready to switch: stop all programs that write to any shard, and then press Ctrl-C");
    }

    private async Task<(State? State, long Version)> ReadAsync()
    {
        StepResult found = (await RunAsync(new(StepKind.Get, _key))).Steps[0];
        return (found.Version == 0 ? null : JsonSerializer.Deserialize<State>(found.Value.Span), found.Version);
    }

    /// <param name="state">Null deletes the key.</param>
    private async Task<bool> TryWriteAsync(State? state, long version)
    {
        StrongStep step = state is null ? new(StepKind.Delete, _key) : new(StepKind.Put, _key)
        {
            Value = JsonSerializer.SerializeToUtf8Bytes(state),
            ExpiresAt = state.Outcome is null ? null : Progress.Time.GetUtcNow() + OutcomeLifetime,
        };
        return (await RunAsync(step with { IfVersion = version })).Succeeded;
    }

    private async Task<StrongResult> RunAsync(StrongStep step) =>
        (await store.ExecuteAsync(new StrongRequest(DatabaseClaims.Bucket, [step]), stop)).Value;

    /// <summary>The value of the lease's key.</summary>
    /// <param name="Run">The id of the holder.</param>
    /// <param name="Masters">They tell the holder's Redis Cluster from another one.</param>
    private sealed record State(string Run, string Address, string[] Masters)
    {
        public long Renewals { get; init; }

        public bool WasReady { get; init; }

        public bool HasWaiters { get; init; }

        public TimeSpan? Quiet { get; init; }

        public MigrationOutcome? Outcome { get; init; }
    }
}
