using AkkaKv.Api;
using AkkaKv.AspNetCore;
using Grpc.Core;

namespace AkkaKv.Grpc;

/// <summary>The service <c>Buckets</c> of akkakv.proto, behind <see cref="CallGate"/>.</summary>
internal sealed class BucketsService : V1.Buckets.BucketsBase
{
    public override async Task<V1.ListBucketsResponse> ListBuckets(V1.ListBucketsRequest request, ServerCallContext context)
    {
        CallState call = CallState.Of(context);
        IReadOnlyList<BucketInfo> all = (await call.Node.Buckets.ListAsync(context.CancellationToken)).OrThrow();
        IEnumerable<V1.Bucket> visible = BucketAccess.VisibleOf(call.Http, all).Select(Responses.Of);
        return await call.HoldAsync(new V1.ListBucketsResponse { Buckets = { visible } });
    }

    public override async Task<V1.Bucket> GetBucket(V1.GetBucketRequest request, ServerCallContext context)
    {
        CallState call = CallState.Of(context);
        CallErrors.ThrowIf(BucketAccess.CheckGet(call.Http, request.Bucket));
        return Responses.Of((await call.Node.Buckets.GetAsync(request.Bucket, context.CancellationToken)).OrThrow());
    }

    public override async Task<V1.BucketResponse> ConfigureBucket(V1.ConfigureBucketRequest request, ServerCallContext context)
    {
        CallState call = CallState.Of(context);
        CallErrors.ThrowIf(BucketAccess.CheckConfigure(call.Http, request.Bucket));
        BucketSettings? settings = request.Settings is not { } given ? null : new()
        {
            R = given.HasR ? given.R : null,
            W = given.HasW ? given.W : null,
            LastWriteWins = given.HasLastWriteWins ? given.LastWriteWins : null,
            DefaultTtl = Requests.DurationOf("default_ttl", given.DefaultTtl),
            EvictAboveBytes = given.HasEvictAboveBytes ? given.EvictAboveBytes : null,
            History = Requests.DurationOf("history", given.History),
        };
        settings = request.KeepOthers ? (settings ?? new()).Naming([]) : settings;
        return Responses.Of((await BucketAccess.ConfigureAsync(call.Http, call.Node, request.Bucket, settings)).OrThrow());
    }

    public override async Task<V1.BucketResponse> EmptyBucket(V1.EmptyBucketRequest request, ServerCallContext context)
    {
        (CallState call, RequestOptions options) = (CallState.Of(context), Requests.OptionsOf(request.Options, context));
        CallErrors.ThrowIf(BucketAccess.CheckEmpty(call.Http, request.Bucket));
        return Responses.Of((await BucketAccess.EmptyAsync(call.Http, call.Node, request.Bucket, options)).OrThrow());
    }
}
