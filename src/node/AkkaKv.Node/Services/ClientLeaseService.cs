using AkkaKv.Api;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Ids;

namespace AkkaKv.Node.Services;

/// <summary>Leases worker numbers to clients, and reserves more numbers when all are leased. See ADR 15.</summary>
internal sealed class ClientLeaseService(
    StrongService strong, GatewayCalls calls, NodeId self, IdOptions options, KvLimits limits, TimeProvider clock) : IWorkerLeaseService
{
    /// <summary>A holder has at least three quarters of its lease left when the cluster becomes unreachable.</summary>
    private const int RenewalsPerLease = 4;

    /// <summary>The numbers of one reservation. Each takes an epoch, but the members lose its numbers permanently.</summary>
    private readonly int _reservationSize = Math.Clamp((options.Layout.WorkerMax + 1) / 16, 1, 64);

    private readonly ClientLeaseStore _store = new(strong, calls, options, clock);
    private readonly Lock _lock = new();
    private Task<TopologyChangeResponse?>? _reserving;

    public async ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken)
    {
        long nodeMillis = clock.GetUtcNow().ToUnixTimeMilliseconds();
        if (holder == Guid.Empty)
            return ClientLeaseErrors.NoHolder();
        if (!ClientLeaseTable.ClocksAgree(nowMillis, nodeMillis))
            return ClientLeaseErrors.Skew(self.Name, nowMillis, nodeMillis);

        // Each round reserves more numbers, and they are limited.
        while (true)
        {
            WorkerGrant? grant = null;
            KvResult<ClientLeaseSnapshot> written = await _store.ChangeAsync(
                table => grant = table.Lease(holder, nowMillis, nodeMillis, options.ClientLeaseMillis), cancellationToken);
            if (!written.TryGetValue(out ClientLeaseSnapshot? state, out KvError? error))
                return error;
            if (grant is not null)
                return LeaseOf(grant);
            if (state.FloorMillis - Math.Min(nowMillis, nodeMillis) is >= 0 and var waitMillis)
                return ClientLeaseErrors.Lost(waitMillis);
            if (await ReserveAsync(state, cancellationToken) is { } refusal)
                return refusal;
        }
    }

    public async ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken)
    {
        if (holder == Guid.Empty)
            return ClientLeaseErrors.NoHolder();
        bool isReleased = false;
        var written = await _store.ChangeAsync(table => isReleased = table.Release(holder, lastMillis), cancellationToken);
        return written.Error is { } error ? error : new ClientRelease(isReleased);
    }

    private async Task<KvError?> ReserveAsync(ClientLeaseSnapshot state, CancellationToken cancellationToken)
    {
        // A table that outgrew a value would stop all renewals.
        int total = Math.Min(state.Count + _reservationSize, ClientLeaseTable.CountMaxIn(limits.ValueBytesMax));
        if (total <= state.Count || !ClientWorkers.CanGrow(state.Configuration))
            return ClientLeaseErrors.Exhausted(state.Count, options.ClientLeaseMillis);
        Task<TopologyChangeResponse?> reserving;

        // One request at a time, so that clients cannot fill the queue of the operators' requests.
        lock (_lock)
        {
            reserving = _reserving = _reserving is { IsCompleted: false } running ? running : calls.AskAsync<TopologyChangeResponse>(
                ActorRole.Topology, replyTo => new ReserveWorkersRequest(total, replyTo), CancellationToken.None).AsTask();
        }

        return await reserving.WaitAsync(cancellationToken) switch
        {
            null => calls.Busy(),
            { IsDone: false } refused => ClientLeaseErrors.Refused(refused.Detail),
            _ => null,
        };
    }

    private ClientLease LeaseOf(WorkerGrant grant)
    {
        SnowflakeLayout layout = options.Layout;
        var info = new IdLayoutInfo(
            layout.EpochUnixMillis, layout.TimeBits, layout.DatacenterBits, layout.MachineBits, layout.SequenceBits, options.SequenceStart);
        return new ClientLease(grant.Worker, grant.FromMillis, grant.UntilMillis, options.ClientLeaseMillis / RenewalsPerLease, info);
    }
}
