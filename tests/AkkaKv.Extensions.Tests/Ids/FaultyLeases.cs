using System.Collections.Concurrent;
using AkkaKv.Api;

namespace AkkaKv.Extensions.Tests.Ids;

/// <summary>Passes requests to a real node, and delays or loses its responses.</summary>
internal sealed class FaultyLeases(IWorkerLeaseService node) : IWorkerLeaseService
{
    public static KvError Lost { get; } = new(KvErrorCode.NotReady, "The response was lost.", Retryable: true);

    public bool LosesResponses { get; set; }

    public Task Arrival { get; set; } = Task.CompletedTask;

    public ConcurrentQueue<Guid> Holders { get; } = [];

    public int Responses => Holders.Count;

    /// <summary>The end of the last lease that the node released; 0 for none.</summary>
    public long ReleasedAtMillis { get; private set; }

    public async ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken)
    {
        KvResult<ClientLease> result = await node.LeaseWorkerAsync(holder, nowMillis, cancellationToken);
        Holders.Enqueue(holder);
        await Arrival;
        return LosesResponses ? Lost : result;
    }

    // It ignores the timeout of a release, which a loaded machine may exceed.
    public async ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken)
    {
        KvResult<ClientRelease> result = await node.ReleaseWorkerAsync(holder, lastMillis, CancellationToken.None);
        ReleasedAtMillis = result.Value.Released ? lastMillis : 0;
        return result;
    }
}
