namespace AkkaKv.Api.Strong;

/// <summary>A lock that this process holds. Its lease is renewed until it is disposed or lost.</summary>
/// <remarks>A process may be paused right after any check. Only the <see cref="FencingToken"/> protects a resource then.</remarks>
public sealed class HeldLock : IAsyncDisposable
{
    // The rest of the lease is for a late timer, and for the work to stop.
    private const double TrustedShare = 0.9;

    private readonly LockOwner _owner;
    private readonly TimeSpan _lease;
    private readonly TimeProvider _clock;

    // Not disposed, because the program may use its token at any later time. Its timer ends with the renewals.
    private readonly CancellationTokenSource _lost;
    private readonly CancellationTokenSource _released = new();
    private readonly Task _holding;
    private volatile bool _isFree;
    private long _sentAt;

    internal HeldLock(LockOwner owner, long token, TimeSpan lease, long sentAt, TimeProvider clock)
    {
        (_owner, FencingToken, _lease, _sentAt, _clock) = (owner, token, lease, sentAt, clock);
        _lost = new CancellationTokenSource(Until(TrustedShare), clock);
        _holding = HoldAsync();
    }

    /// <summary>Larger than that of every earlier holder. Send it with each write, to a resource that refuses smaller ones.</summary>
    public long FencingToken { get; }

    /// <summary>Cancelled when the lock was taken away, or nine tenths of the lease passed without a renewal. Not by a release.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>The error of the last renewal, if any. Refused credentials or a missing permission lose the lock at once.</summary>
    public KvError? RenewalError { get; private set; }

    /// <summary>Whether the lease is valid now, by the clock. After a pause it is false before <see cref="Lost"/> is set.</summary>
    public bool IsHeld => !_lost.IsCancellationRequested && !_released.IsCancellationRequested && Until(TrustedShare) > TimeSpan.Zero;

    /// <summary>Stops the renewals and releases the lock. After an error, a further call tries again.</summary>
    /// <returns>Null, or the error of the release; then the lock is free when its lease ends.</returns>
    public async Task<KvError?> ReleaseAsync()
    {
        await _released.CancelAsync().ConfigureAwait(false);
        await _holding.ConfigureAwait(false);
        KvError? error = _isFree ? null : (await _owner.SendAsync(StepKind.Release, CancellationToken.None).ConfigureAwait(false)).Error;
        _isFree = error is null;
        return error;
    }

    /// <inheritdoc cref="ReleaseAsync"/>
    public async ValueTask DisposeAsync() => await ReleaseAsync().ConfigureAwait(false);

    private TimeSpan Until(double share) => new(Math.Max(0, ((_lease * share) - _clock.GetElapsedTime(Volatile.Read(ref _sentAt))).Ticks));

    // A lost lock is released only when its holder has stopped working, or by the end of the lease.
    private async Task HoldAsync()
    {
        using (var either = CancellationTokenSource.CreateLinkedTokenSource(_lost.Token, _released.Token))
            await RenewAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _lost.CancelAfter(_released.IsCancellationRequested ? Timeout.InfiniteTimeSpan : TimeSpan.Zero);
    }

    private async Task RenewAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(Until(0.25) + (_lease / 50), _clock, stop).ConfigureAwait(false);
            long sentAt = _clock.GetTimestamp();
            KvResult<StrongResult> renewal = await _owner.SendAsync(StepKind.Renew, stop).ConfigureAwait(false);
            RenewalError = renewal.Error;
            if (renewal.Error is { IsAccessDenied: true })
                return;
            if (renewal.ValueOrDefault is not { } result)
                continue;
            if (!result.Succeeded || result.Steps[0].Version != FencingToken || !IsHeld)
                return;
            Volatile.Write(ref _sentAt, sentAt);
            _lost.CancelAfter(Until(TrustedShare));
        }
    }
}
