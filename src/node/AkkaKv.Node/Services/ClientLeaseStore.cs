using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Node.Services;

/// <summary>Changes the table of the clients' leases by compare-and-set. The changes that arrive during a write share the next.</summary>
internal sealed class ClientLeaseStore(StrongService strong, GatewayCalls calls, IdOptions options, TimeProvider clock)
{
    /// <summary>All holders may wait at the same time, each with a repeated request.</summary>
    private const int WaitingMax = 2 * ClientWorkers.CountMax;

    /// <summary>A write is lost only to that of another node, which then has served all its callers.</summary>
    private const int TriesMax = 16;

    private readonly Lock _lock = new();
    private List<Action<ClientLeaseTable>> _waiting = [];
    private Task<KvResult<ClientLeaseSnapshot>>? _newest;

    /// <param name="change">May run several times. Its last run counts, if the result is a success.</param>
    public Task<KvResult<ClientLeaseSnapshot>> ChangeAsync(Action<ClientLeaseTable> change, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        lock (_lock)
        {
            if (_waiting.Count == WaitingMax)
                return Task.FromResult<KvResult<ClientLeaseSnapshot>>(calls.Busy());
            _waiting.Add(change);
            if (_waiting.Count == 1)
                _newest = WriteAfterAsync(_newest ?? Task.CompletedTask);
            return _newest!.WaitAsync(cancellationToken);
        }
    }

    private async Task<KvResult<ClientLeaseSnapshot>> WriteAfterAsync(Task earlier)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        List<Action<ClientLeaseTable>> changes;
        lock (_lock)
            (changes, _waiting) = (_waiting, []);
        if (!(await ConfigurationAsync()).TryGetValue(out ClusterConfiguration? configuration, out KvError? error))
            return error;
        IReadOnlyList<WorkerLease> reserved = ClientWorkers.Of(configuration.Workers);
        for (int tries = 0; tries < TriesMax; tries++)
        {
            if (!(await RunAsync(new StrongStep(StepKind.Get, default))).TryGetValue(out StrongResult? read, out error))
                return error;
            if (TableOf(read.Steps[0], reserved) is not { } table)
                return ClientLeaseErrors.Unreadable();

            // After the read, because a loss is known before an older copy is served.
            if (await LossAsync() is not { } loss)
                return calls.Busy();
            if (loss.Partitions.Contains(new Token(StrongService.LeasesRegister.Hash).PartitionIn(configuration.Partitions)))
                table.FollowLoss(loss.Millis, options.ClientLeaseMillis);
            table.Follow(configuration.Floors, options.ClientLeaseMillis);
            changes.ForEach(change => change(table));
            var put = new StrongStep(StepKind.Put, default) { Value = table.Encode(), IfVersion = read.Steps[0].Version };
            KvResult<StrongResult> written = put.Value.Span.SequenceEqual(read.Steps[0].Value.Span) ? read : await RunAsync(put);
            if (written.Error is { } failure)
                return failure;
            if (written.Value.Succeeded)
                return new ClientLeaseSnapshot(configuration, table.Count, table.FloorMillis);
        }

        return ClientLeaseErrors.Contended();
    }

    private async Task<KvResult<ClusterConfiguration>> ConfigurationAsync()
    {
        if (!(await calls.ConfigurationAsync(CancellationToken.None)).TryGetValue(out ClusterConfiguration? known, out KvError? error))
            return error;
        if (known.Workers is not { } workers)
            return ClientLeaseErrors.Refused(WorkerReasons.NoLayout());
        string own = options.Layout.ToString();
        return workers.Layout == own ? known : ClientLeaseErrors.Refused(WorkerReasons.OwnLayout(workers.Layout, own));
    }

    private async Task<CopyLoss?> LossAsync()
    {
        DirectoryStatusResponse? status = await calls.DirectoryAsync();
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return status?.Loss;
    }

    // The table is written before the first number is reserved, and it is read after the reservations.
    // So if there are reservations and no table, its owners have lost their disks.
    private ClientLeaseTable? TableOf(StepResult read, IReadOnlyList<WorkerLease> reserved)
    {
        ClientLeaseTable? table = (read.Version, reserved.Count) switch
        {
            (0, 0) => new ClientLeaseTable(),
            (0, _) => ClientLeaseTable.AfterLoss(clock.GetUtcNow().ToUnixTimeMilliseconds(), options.ClientLeaseMillis),
            _ => ClientLeaseTable.Decode(read.Value),
        };
        foreach (WorkerLease lease in reserved)
            table?.Include(lease.Worker, lease.FromMillis);
        return table;
    }

    private async Task<KvResult<StrongResult>> RunAsync(StrongStep step)
    {
        KvResult<StrongResult> result = await strong.ExecuteOnLeasesAsync(step);

        // The response arrives on an event loop, which must not run the changes or the callers.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return result.Error is { } error ? ClientLeaseErrors.StoreFailed(error) : result;
    }
}

/// <summary>The size and the floor of a written table, and the configuration whose reservations it has.</summary>
internal sealed record ClientLeaseSnapshot(ClusterConfiguration Configuration, int Count, long FloorMillis);
