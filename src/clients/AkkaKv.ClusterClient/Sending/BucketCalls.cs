using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Sending;

/// <summary>Manages buckets through the gateway.</summary>
internal sealed class BucketCalls(GatewayExchange exchange) : IBucketAdmin
{
    private static readonly CallShape Read = CallShape.Repeatable(TimeSpan.FromSeconds(4)) with { Queues = true };

    // An emptying may delete key by key. Its repetition would also delete the keys that were written since.
    private static readonly CallShape Change = CallShape.Write(TimeSpan.FromMinutes(10)) with { Queues = true };

    public async ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken = default)
    {
        KvBucketResponse response = await SendAsync(new(BucketVerb.List), Read, cancellationToken);
        return response.Error ?? KvResult<IReadOnlyList<BucketInfo>>.Success(response.Buckets);
    }

    public async ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken = default)
    {
        KvBucketResponse response = await SendAsync(new(BucketVerb.Get, bucket), Read, cancellationToken);
        return response.Error is { } error ? error : response.Buckets[0];
    }

    public ValueTask<KvResult<BucketReceipt>> ConfigureAsync(
        string bucket, BucketSettings? settings, CancellationToken cancellationToken = default)
    {
        BucketVerb verb = settings is { IsWhole: false } ? BucketVerb.Change : BucketVerb.Configure;
        return ChangeAsync(new(verb, bucket) { Settings = settings }, Change with { Timeout = null }, cancellationToken);
    }

    public ValueTask<KvResult<BucketReceipt>> EmptyAsync(
        string bucket, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        ChangeAsync(new(BucketVerb.Empty, bucket) { Options = options ?? RequestOptions.Default }, Change, cancellationToken);

    private async ValueTask<KvResult<BucketReceipt>> ChangeAsync(KvBucketRequest request, CallShape shape, CancellationToken cancellation)
    {
        KvBucketResponse response = await SendAsync(request, shape, cancellation);
        return response.Error is { } error ? error : response.Receipt!;
    }

    private Task<KvBucketResponse> SendAsync(KvBucketRequest request, CallShape shape, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request.Bucket, nameof(request));
        return exchange.SendAsync(request, shape, static one => one.Error, KvBucketResponse.Failed, cancellation);
    }
}
