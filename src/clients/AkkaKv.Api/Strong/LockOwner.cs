using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Strong;

/// <summary>The requests of one acquisition of a lock. Its owner's name is unique, so each may be repeated or arrive late.</summary>
internal sealed class LockOwner(IStrongBucket bucket, string name, LockOptions options, TimeProvider clock)
{
    private const int LabelCharsMax = 90;

    private static readonly TimeSpan PollMin = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan PollMax = TimeSpan.FromMilliseconds(500);

    private readonly StrongStep _step = new(StepKind.Acquire, StrictText.Encode(name))
    {
        Owner = $"{string.Concat(options.Label.Where(static one => one is >= ' ' and <= '~').Take(LabelCharsMax))}/{Guid.NewGuid():N}",
    };

    // When a node last failed to wait for this owner's turn.
    private long? _pollsSince;

    private TimeSpan PlaceTime => options.Lease < StrongStep.WaiterLeaseMax ? options.Lease : StrongStep.WaiterLeaseMax;

    public async ValueTask<KvResult<HeldLock>> AcquireAsync(CancellationToken cancellation)
    {
        if (options.Lease.TotalMilliseconds < 1 || options.Lease > StrongStep.LeaseMax)
            return StrongErrors.Lease(options.Lease);
        cancellation.ThrowIfCancellationRequested();
        KvResult<HeldLock> result = default;
        try
        {
            return result = await QueueAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            // The owner may have a place in the queue, or the lock by a request whose response was lost.
            if (!result.IsSuccess && (options.Wait != TimeSpan.Zero || result.Error is not { Outcome: KvOutcome.NotAttempted }))
                await SendAsync(StepKind.Release, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>A node that hangs may take only a quarter of the lease, so that there is time to ask another one.</summary>
    public Task<KvResult<StrongResult>> SendAsync(StepKind kind, CancellationToken cancellation)
    {
        StrongStep step = kind == StepKind.Acquire
            ? _step with { Lease = options.Lease, Waits = options.Wait != TimeSpan.Zero }
            : _step with { Kind = kind };
        return SendAsync(step, options.Lease / 4, cancellation);
    }

    private async Task<KvResult<StrongResult>> SendAsync(StrongStep step, TimeSpan patience, CancellationToken cancellation)
    {
        using var late = new CancellationTokenSource(patience, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            // A call in the node's process ends on an event loop, where the program's code must not continue.
            return await bucket.ExecuteAsync([step], id: null, either.Token).AsTask()
                .ContinueWith(static call => call, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default)
                .Unwrap().ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The caller gets its own token, and not the linked one.
            cancellation.ThrowIfCancellationRequested();
            return StrongErrors.LockUnanswered(patience);
        }
    }

    private async Task<KvResult<HeldLock>> QueueAsync(CancellationToken cancellation)
    {
        (long began, string? reported, TimeSpan pause) = (clock.GetTimestamp(), null, PollMin);
        while (true)
        {
            // The request is not cancelled, because the release that follows could overtake it.
            long sentAt = clock.GetTimestamp();
            KvResult<StrongResult> result = await SendAsync(StepKind.Acquire, CancellationToken.None).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            if (clock.GetElapsedTime(sentAt) > options.Lease / 2)
                result = StrongErrors.LockUnanswered(options.Lease / 4); // The process was paused.
            if (result.ValueOrDefault is { Succeeded: true, Steps: [var held] })
                return new HeldLock(this, held.Version, options.Lease, sentAt, clock);
            KvError error = result.Error ?? StrongErrors.LockTaken(name, result.Value.Steps[0]);
            if (result.Error is { Retryable: false, Outcome: KvOutcome.NotAttempted } || clock.GetElapsedTime(began) >= options.Wait)
                return error;

            bool isNews = error.Detail != reported;
            if (isNews)
                options.OnWaiting?.Invoke(error.Detail);
            reported = error.Detail;
            if (result.IsSuccess && await WaitForTurnAsync(options.Wait - clock.GetElapsedTime(began), cancellation).ConfigureAwait(false))
                continue;

            // The polls slow down while the queue does not move, and with the distance from its head.
            pause = isNews && result.IsSuccess ? PollMin * (1 + result.Value.Steps[0].Waiters) : pause * 1.25;
            pause = new[] { pause, PollMax, options.Lease / 8 }.Min();
            await Task.Delay(pause, clock, cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>False when the node has not waited, because it is busy or stopping.</returns>
    private async Task<bool> WaitForTurnAsync(TimeSpan? left, CancellationToken cancellation)
    {
        // The place in the queue may be a quarter old. The wait and its margin end before the rest.
        TimeSpan time = left < PlaceTime / 2 ? left.Value : PlaceTime / 2;
        if (time < PollMin || (_pollsSince is { } since && clock.GetElapsedTime(since) < PlaceTime))
            return false;
        long sentAt = clock.GetTimestamp();
        StrongStep wait = _step with { Kind = StepKind.Inspect, WaitTime = time };
        KvResult<StrongResult> found = await SendAsync(wait, time + (PlaceTime / 8), cancellation).ConfigureAwait(false);
        bool hasWaited = found.ValueOrDefault is { Steps: [{ Holder: null, Waiters: 0 }] } || clock.GetElapsedTime(sentAt) >= time / 8;
        _pollsSince = hasWaited ? null : sentAt;
        return hasWaited;
    }
}
