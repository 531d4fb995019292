using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Locks;
using Medallion.Threading;

namespace AkkaKv.Extensions.Tests.Locks;

[Collection(nameof(ClusterFixture))]
public sealed class LockWaiterTests(ClusterFixture cluster) : IStrongStore, IAsyncLifetime
{
    private readonly string _name = ClusterFixture.NewName();
    private readonly ConcurrentQueue<StepKind> _sent = new();
    private HeldLock _held = null!;
    private bool _isEmbedded;
    private bool _refusesWaits;

    public async ValueTask InitializeAsync()
    {
        var wait = new StrongRequest(StrongBuckets.Locks, [new(StepKind.Inspect, "free"u8.ToArray()) { WaitTime = TimeSpan.FromSeconds(1) }]);
        foreach (IAkkaKvNode node in cluster.Nodes)
            await Wait.UntilAsync("the format level has risen", async () => (await node.ExecuteAsync(wait)).IsSuccess);
        _held = (await cluster.Client.StrongBucket(StrongBuckets.Locks).LockAsync(_name)).Value;
    }

    public async ValueTask DisposeAsync() => await _held.ReleaseAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_waiter_sends_three_requests(bool isEmbedded)
    {
        _isEmbedded = isEmbedded;
        Task<IDistributedSynchronizationHandle> waiter = AcquireAsync(CancellationToken.None);
        await Wait.UntilAsync("it waits", () => _sent.Count >= 2);

        // The holder stays for as long as another client is willing to wait.
        var impatient = new LockOptions { Wait = TimeSpan.FromMilliseconds(100) };
        (await cluster.Client.StrongBucket(StrongBuckets.Locks).LockAsync(_name, impatient)).Error!.Code.ShouldBe(KvErrorCode.PreconditionFailed);
        await _held.ReleaseAsync();

        await using IDistributedSynchronizationHandle handle = await waiter;
        _sent.ShouldBe([StepKind.Acquire, StepKind.Inspect, StepKind.Acquire]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cancelled_waiter_leaves_the_queue(bool isEmbedded)
    {
        _isEmbedded = isEmbedded;
        using var cancel = new CancellationTokenSource();
        Task waiter = AcquireAsync(cancel.Token);
        await Wait.UntilAsync("it waits", () => _sent.Count >= 2);

        await cancel.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(waiter);
        _sent.ShouldBe([StepKind.Acquire, StepKind.Inspect, StepKind.Release]);
    }

    [Fact]
    public async Task A_waiter_polls_a_server_that_refuses_waits()
    {
        _refusesWaits = true;
        Task<IDistributedSynchronizationHandle> waiter = AcquireAsync(CancellationToken.None);
        await Wait.UntilAsync("it polls", () => _sent.Count >= 4);

        await _held.ReleaseAsync();

        await using IDistributedSynchronizationHandle handle = await waiter;
        _sent.Take(4).ShouldBe([StepKind.Acquire, StepKind.Inspect, StepKind.Acquire, StepKind.Acquire]);
    }

    ValueTask<KvResult<StrongResult>> IStrongStore.ExecuteAsync(StrongRequest request, CancellationToken cancellationToken)
    {
        _sent.Enqueue(request.Steps[0].Kind);
        return _refusesWaits && request.Steps[0].WaitTime > TimeSpan.Zero
            ? new(new KvError(KvErrorCode.InvalidUpdate, "The body has an unknown field."))
            : cluster.ClientOf(_isEmbedded).ExecuteAsync(request, cancellationToken);
    }

    private Task<IDistributedSynchronizationHandle> AcquireAsync(CancellationToken cancellation) =>
        new AkkaKvLockProvider(this.StrongBucket(StrongBuckets.Locks)).AcquireLockAsync(_name, Wait.Long, cancellation).AsTask();
}
