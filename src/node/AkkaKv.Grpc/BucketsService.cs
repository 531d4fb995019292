using AkkaKv.Api;
using AkkaKv.AspNetCore;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace AkkaKv.Grpc;

/// <summary>The service <c>Buckets</c> of akkakv.proto, behind <see cref="CallGate"/>.</summary>
internal sealed class BucketsService : V1.Buckets.BucketsBase
{
    public override async Task<V1.ListBucketsResponse> ListBuckets(V1.ListBucketsRequest request, ServerCallContext context)
    {
        CallState call = CallState.Of(context);
        IReadOnlyList<BucketInfo> all = (await call.Node.Buckets.ListAsync(context.CancellationToken)).OrThrow();
        return await call.HoldAsync(new V1.ListBucketsResponse { Buckets = { BucketAccess.VisibleOf(call.Http, all).Select(MessageOf) } });
    }

    public override async Task<V1.Bucket> GetBucket(V1.GetBucketRequest request, ServerCallContext context)
    {
        CallState call = CallState.Of(context);
        CallErrors.ThrowIf(BucketAccess.CheckGet(call.Http, request.Bucket));
        return MessageOf((await call.Node.Buckets.GetAsync(request.Bucket, context.CancellationToken)).OrThrow());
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
        return MessageOf((await BucketAccess.ConfigureAsync(call.Http, call.Node, request.Bucket, settings)).OrThrow());
    }

    public override async Task<V1.BucketResponse> EmptyBucket(V1.EmptyBucketRequest request, ServerCallContext context)
    {
        (CallState call, RequestOptions options) = (CallState.Of(context), Requests.OptionsOf(request.Options, context));
        CallErrors.ThrowIf(BucketAccess.CheckEmpty(call.Http, request.Bucket));
        return MessageOf((await BucketAccess.EmptyAsync(call.Http, call.Node, request.Bucket, options)).OrThrow());
    }

    private static V1.BucketResponse MessageOf(BucketReceipt receipt)
    {
        var message = new V1.BucketResponse { Unconfirmed = { receipt.Unconfirmed } };
        if (receipt.DeletedKeys is { } deleted)
            message.DeletedKeys = deleted;
        return message;
    }

    private static V1.Bucket MessageOf(BucketInfo info)
    {
        var message = new V1.Bucket { Name = info.Name, N = info.N, R = info.R, W = info.W, LastWriteWins = info.LastWriteWins };
        if (info is { Keys: { } keys, Bytes: { } bytes })
            (message.Keys, message.Bytes) = (keys, bytes);
        if (info.Settings is not { } settings)
            return message;

        message.Settings = new() { DefaultTtl = settings.DefaultTtl?.ToDuration(), History = settings.History?.ToDuration() };
        if (settings.R is { } r)
            message.Settings.R = r;
        if (settings.W is { } w)
            message.Settings.W = w;
        if (settings.LastWriteWins is { } wins)
            message.Settings.LastWriteWins = wins;
        if (settings.EvictAboveBytes is { } size)
            message.Settings.EvictAboveBytes = size;
        return message;
    }
}
