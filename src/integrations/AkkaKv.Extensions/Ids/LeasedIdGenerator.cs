using AkkaKv.Api;
using AkkaKv.Ids;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Extensions.Ids;

/// <summary>
/// Makes strictly increasing Snowflake ids in this process. The first call leases a worker number from the cluster, and a timer renews it.
/// </summary>
/// <remarks>
/// The source checks each timestamp against the lease, so a late renewal stops the ids and cannot repeat one. No mark is stored,
/// because a restarted process is another holder. A holder is never used after its release, and late responses to it are ignored.
/// </remarks>
public sealed partial class LeasedIdGenerator : IIdGenerator, IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan ClockPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan BackgroundRetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(5);

    private readonly IWorkerLeaseService _leases;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();
    private volatile SnowflakeSource? _source;
    private volatile KvError? _error;
    private IdLayoutInfo? _layout;
    private Guid? _holder;
    private Task _renewal = Task.CompletedTask;
    private bool _isDisposed;

    /// <summary>Creates a generator. It sends nothing before the first id.</summary>
    /// <param name="leases"><see cref="IAkkaKvClient.Ids"/>, or the Akka cluster client.</param>
    /// <param name="clock">The clock of the ids.</param>
    /// <param name="log">Receives a warning when renewals begin to fail.</param>
    public LeasedIdGenerator(IWorkerLeaseService leases, TimeProvider clock, ILogger log)
    {
        ArgumentNullException.ThrowIfNull(leases);
        ArgumentNullException.ThrowIfNull(clock);
        ArgumentNullException.ThrowIfNull(log);
        (_leases, _clock, _log) = (leases, clock, log);

        // Renewals do not belong to the trace of the request that creates the generator.
        using (ExecutionContext.SuppressFlow())
            _timer = clock.CreateTimer(_ => OnRenewalDue(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>How long a call retries without a lease, or with a clock that stepped back. Default 10 s; zero tries once.</summary>
    public TimeSpan RetryTime { get; init; } = AkkaKvIdOptions.DefaultRetryTime;

    /// <inheritdoc/>
    public ValueTask<long> NextAsync(CancellationToken cancellationToken = default) =>
        TryNext(out long id, out IdRefusal? refusal) ? new(id) : new(WaitAsync(refusal, cancellationToken));

    /// <summary>Returns the worker number to the cluster; if that fails, it expires. A later id leases a number again.</summary>
    public async Task ReleaseAsync(CancellationToken cancellationToken = default)
    {
        if (Withdraw() is not var (holder, lastMillis))
            return;
        using var timeout = new CancellationTokenSource(ReleaseTimeout, _clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            if ((await _leases.ReleaseWorkerAsync(holder, lastMillis, either.Token).ConfigureAwait(false)).Error is { } error)
                LogNotReleased(_log, error.Detail);
        }
        catch (Exception failure) when (failure is OperationCanceledException or ObjectDisposedException)
        {
            LogNotReleased(_log, failure.Message);
        }
    }

    /// <summary>Stops the ids and releases the worker number.</summary>
    public async ValueTask DisposeAsync()
    {
        Close();
        await ReleaseAsync(CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Stops the ids and lets the lease expire.</summary>
    public void Dispose()
    {
        Close();
        Withdraw();
    }

    private bool TryNext(out long id, out IdRefusal? refusal)
    {
        (id, refusal) = (-1, null);
        try
        {
            id = _source?.Next() ?? -1;
        }
        catch (IdsUnavailableException unavailable)
        {
            refusal = unavailable.Refusal;
        }

        return id >= 0;
    }

    private async Task<long> WaitAsync(IdRefusal? refusal, CancellationToken cancellationToken)
    {
        long began = _clock.GetTimestamp();
        while (true)
        {
            // No lease helps a clock that is behind the last id.
            Task wait = refusal is { Kind: IdRefusalKind.Clock } ? Task.Delay(ClockPause, _clock, cancellationToken) : JoinRenewal();
            await wait.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (TryNext(out long id, out refusal))
                return id;

            // There is no error if a release overtook the first lease.
            KvError? error = _error ?? (refusal is null ? null : new(KvErrorCode.IdsUnavailable, refusal.Detail, Retryable: true));

            // Any other error may be that of one node, such as one that is starting.
            bool isDenied = error?.Code is KvErrorCode.Unauthenticated or KvErrorCode.Forbidden;
            if (error is not null && (isDenied || _clock.GetElapsedTime(began) >= RetryTime))
                throw AkkaKvException.From(error);
        }
    }

    private void OnRenewalDue()
    {
        lock (_lock)
        {
            if (_holder is null || _isDisposed)
                return;
            _timer.Change(BackgroundRetryPause, Timeout.InfiniteTimeSpan);
            if (_renewal.Exception?.InnerException is { } failure)
                Report(new KvError(KvErrorCode.IdsUnavailable, failure.Message));
            _ = JoinRenewal();
        }
    }

    private Task JoinRenewal()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            Guid holder = _holder ??= Guid.NewGuid();
            return _renewal.IsCompleted ? _renewal = Task.Run(() => RenewAsync(holder)) : _renewal;
        }
    }

    private async Task RenewAsync(Guid holder)
    {
        KvResult<ClientLease> result =
            await _leases.LeaseWorkerAsync(holder, _clock.GetUtcNow().ToUnixTimeMilliseconds()).ConfigureAwait(false);
        lock (_lock)
        {
            if (_holder != holder || _isDisposed)
                return;
            Report(result.Error ?? Hold(result.Value));
        }

        // All waiting callers share this pause, so their number does not raise the rate of requests.
        if (!TryNext(out _, out _))
            await Task.Delay(RetryPause, _clock).ConfigureAwait(false);
    }

    private void Report(KvError? error)
    {
        if (error is not null && _error is null)
            LogNotLeased(_log, error.Detail);
        _error = error;
    }

    private KvError? Hold(ClientLease lease)
    {
        IdLayoutInfo layout = lease.Layout with { SequenceStart = 0 };
        if ((_layout ??= layout) != layout)
            return new(KvErrorCode.IdsUnavailable, "The cluster's id layout has changed, so no ids are made. Restart this process.");
        var grant = new WorkerGrant(lease.Worker, lease.FromMillis, lease.UntilMillis, StoreId: 0);
        if (_source is { } source)
            source.Renew(grant);
        else
            _source = SourceOf(grant, lease.Layout);
        _timer.Change(TimeSpan.FromMilliseconds(lease.RenewAfterMillis), Timeout.InfiniteTimeSpan);
        return null;
    }

    private SnowflakeSource SourceOf(WorkerGrant grant, IdLayoutInfo layout) => new(new SnowflakeSourceOptions
    {
        Layout = new SnowflakeLayout
        {
            EpochUnixMillis = layout.EpochMillis,
            TimeBits = layout.TimeBits,
            DatacenterBits = layout.DatacenterBits,
            MachineBits = layout.MachineBits,
            SequenceBits = layout.SequenceBits,
        },
        SequenceStart = layout.SequenceStart,
        Grant = grant,
        Mark = new MemoryMark(),
        MarkAheadMillis = int.MaxValue,
        Clock = _clock,

        // The source would block its thread while it waits.
        RollbackWaitMillisMax = 2,
    });

    private (Guid Holder, long LastMillis)? Withdraw()
    {
        lock (_lock)
        {
            if (_holder is not { } holder)
                return null;
            (_holder, _renewal) = (null, Task.CompletedTask);
            return (holder, _source?.Withdraw() ?? 0);
        }
    }

    private void Close()
    {
        lock (_lock)
            _isDisposed = true;
        _timer.Dispose();
    }

    [LoggerMessage(LogLevel.Warning, "The worker number was not leased or renewed. Ids stop at the end of the current lease. {Reason}")]
    private static partial void LogNotLeased(ILogger log, string reason);

    [LoggerMessage(LogLevel.Information, "The worker number was not released, so it is free at the end of its lease. {Reason}")]
    private static partial void LogNotReleased(ILogger log, string reason);
}
