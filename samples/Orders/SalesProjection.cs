using Akka.Actor;
using Akka.Persistence.Query;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Persistence;

namespace Orders;

public sealed record Sales(long Orders, long Units);

/// <summary>Adds up the orders of each item. One process does that at a time, and each order counts once.</summary>
public sealed class SalesProjection : ProjectionService
{
    private readonly IBucket<Sales> _sales;

    public SalesProjection(ActorSystem system, IAkkaKvClient client, ILogger<SalesProjection> log)
        : base(system, client, new ProjectionOptions("sales", Tagger.Tag), log)
    {
        _sales = client.Bucket<Sales>("strong:sales");
        Lease = TimeSpan.FromSeconds(5);
    }

    public async Task<Sales> GetAsync(string item) => await _sales.GetAsync(item) ?? new Sales(0, 0);

    protected override async Task HandleAsync(EventEnvelope envelope, KvTransaction transaction, CancellationToken cancellationToken)
    {
        if (envelope.Event is OrderPlaced order)
            await transaction.UpdateAsync(_sales, order.Item, old => new Sales((old?.Orders ?? 0) + 1, (old?.Units ?? 0) + order.Units));
    }
}
