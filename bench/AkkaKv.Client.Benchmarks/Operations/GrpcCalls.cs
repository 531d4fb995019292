using AkkaKv.Api;
using AkkaKv.Grpc.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Grpc.Net.Client;
using BucketsClient = AkkaKv.Grpc.V1.Buckets.BucketsClient;
using KeyValueClient = AkkaKv.Grpc.V1.KeyValue.KeyValueClient;
using PutMessage = AkkaKv.Grpc.V1.PutRequest;
using PutRequest = AkkaKv.Api.PutRequest;

namespace AkkaKv.Client.Benchmarks.Operations;

/// <summary>The client that Grpc.Tools generates, with one connection to each node. The calls go to the nodes in turn.</summary>
internal sealed class GrpcCalls(GrpcChannel[] channels) : ICalls
{
    private readonly KeyValueClient[] _nodes = [.. channels.Select(static channel => new KeyValueClient(channel))];
    private readonly BucketsClient _buckets = new(channels[0]);
    private uint _turn;

    private KeyValueClient Node => _nodes[Interlocked.Increment(ref _turn) % _nodes.Length];

    public async Task<bool> GetAsync(EntryKey key, RequestOptions options) =>
        (await Node.GetAsync(new() { Key = KeyOf(key), WithoutValues = options.WithoutValues })).Siblings.Count > 0;

    public Task PutAsync(EntryKey key, PutRequest put, RequestOptions options)
    {
        PutMessage request = MessageOf(key, put);
        request.Options = options.Order == WriteOrder.Replace ? new() { Order = Order.Replace } : null;
        return Node.PutAsync(request).ResponseAsync;
    }

    public Task DeleteAsync(EntryKey key) => Node.DeleteAsync(new() { Key = KeyOf(key) }).ResponseAsync;

    public async Task<int> ListAsync(string bucket, int limit) =>
        (await Node.ScanAsync(new() { Bucket = bucket, Limit = limit })).Keys.Count;

    public Task NextIdsAsync(int count) => Node.NextIdsAsync(new() { Count = count }).ResponseAsync;

    public async Task WatchAsync(EntryKey key, Func<Task> write)
    {
        using AsyncServerStreamingCall<WatchResponse> watch = Node.Watch(new() { Bucket = key.Bucket, Name = KeyOf(key).Name });
        await foreach ((int index, WatchResponse change) in watch.ResponseStream.ReadAllAsync().Index())
        {
            if (index == 0)
                await write();
            else if (change.Kind == WatchResponse.Types.Kind.Put)
                return;
        }
    }

    public async Task<bool> GetManyAsync(EntryKey[] keys) =>
        (await Node.BatchGetAsync(new() { Keys = { keys.Select(KeyOf) } })).Results.All(static read => read.Response?.Siblings.Count > 0);

    public async Task PutManyAsync(EntryKey[] keys, PutRequest put) =>
        Require(await Node.BatchPutAsync(new() { Puts = { keys.Select(key => MessageOf(key, put)) } }));

    public async Task DeleteManyAsync(EntryKey[] keys) =>
        Require(await Node.BatchDeleteAsync(new() { Deletes = { keys.Select(static key => new DeleteRequest { Key = KeyOf(key) }) } }));

    public async Task<long> CountAsync(string bucket) => (await Node.CountAsync(new() { Bucket = bucket })).Keys;

    public Task ListBucketsAsync() => _buckets.ListBucketsAsync(new()).ResponseAsync;

    public Task GetBucketAsync(string bucket) => _buckets.GetBucketAsync(new() { Bucket = bucket }).ResponseAsync;

    public Task ConfigureBucketAsync(string bucket, TimeSpan defaultTtl) =>
        _buckets.ConfigureBucketAsync(new() { Bucket = bucket, Settings = new() { DefaultTtl = defaultTtl.ToDuration() } }).ResponseAsync;

    public Task EmptyBucketAsync(string bucket) => _buckets.EmptyBucketAsync(new() { Bucket = bucket }).ResponseAsync;

    private static Key KeyOf(EntryKey key) => new() { Bucket = key.Bucket, Name = UnsafeByteOperations.UnsafeWrap(key.Name) };

    private static PutMessage MessageOf(EntryKey key, PutRequest put)
    {
        var message = new PutMessage
        {
            Key = KeyOf(key), Value = UnsafeByteOperations.UnsafeWrap(put.Value), ContentType = put.ContentType,
        };
        if (put.LastWriteWins is { } wins)
            message.LastWriteWins = wins;
        return message;
    }

    private static void Require(BatchWriteResponse response)
    {
        if (response.Results.FirstOrDefault(static write => write.Error is not null) is { } failed)
            throw new IOException(failed.Error.Detail);
    }
}
