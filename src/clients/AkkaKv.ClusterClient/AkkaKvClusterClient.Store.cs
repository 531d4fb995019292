using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Sending;

namespace AkkaKv.ClusterClient;

// The calls of IAkkaKvClient. Get, put and delete are explicit, because the methods with their names return the gateway's messages.
public sealed partial class AkkaKvClusterClient
{
    // A poll at a contact that has died is noticed only when its wait is over.
    private static readonly TimeSpan PollWaitMax = TimeSpan.FromSeconds(5);

    private static readonly CallShape Query = CallShape.Repeatable(null) with { Queues = true };

    // A page may wait for a scan and then for reads.
    private static readonly CallShape Listing = Query with { Timeout = 2 * new KvLimits().RequestTimeout };

    /// <inheritdoc/>
    public IIdService Ids => this;

    /// <inheritdoc/>
    public IBucketAdmin Buckets { get; }

    async ValueTask<KvResult<EntrySnapshot>> IKeyValueStore.GetAsync(
        EntryKey key, RequestOptions? options, CancellationToken cancellationToken)
    {
        var get = new KvGet(key) { Options = options ?? RequestOptions.Default };
        KvGetResponse read = await ReadAsync(get, queues: true, cancellationToken);
        return read.Error is { } error ? error : new EntrySnapshot(read.Siblings, read.Context, read.Quorum) { Part = read.Part };
    }

    ValueTask<KvResult<WriteReceipt>> IKeyValueStore.PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(put);
        return ReceiptOfAsync(new KvPut(key, put) { Options = options ?? RequestOptions.Default }, cancellationToken);
    }

    ValueTask<KvResult<WriteReceipt>> IKeyValueStore.DeleteAsync(
        EntryKey key, CausalContext? context, RequestOptions? options, CancellationToken cancellationToken) =>
        ReceiptOfAsync(new KvDelete(key, context) { Options = options ?? RequestOptions.Default }, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>The client itself repeats a request with an id, and one that only concerns locks, after an unknown outcome.</remarks>
    public async ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request?.Bucket, nameof(request));
        if (RequestCheck.Of(request, Limits) is { } refusal)
            return refusal;
        bool mayRepeat = request.IsRead || request.Id is not null || request.IsOfLocks;
        TimeSpan wait = request.Steps is [{ WaitTime.Ticks: > 0 }] ? StrongStep.WaiterLeaseMax : TimeSpan.Zero;
        var shape = new CallShape(mayRepeat, request.Timeout) { IsRead = request.IsRead, Queues = true, Wait = wait };
        var response = await _exchange.SendAsync<KvExecuteResponse>(
            new KvExecute(request), shape, static one => one.Error, static error => new(null, error), cancellationToken);
        return ResultOf(response.Result, response.Error);
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query?.Bucket, nameof(query));
        if (RequestCheck.Of(new EntryKey(query.Bucket, query.Prefix), null, Limits) is { } refusal)
            return refusal;
        var response = await _exchange.SendAsync<KvKeysResponse>(
            new KvListKeys(query), Listing, static one => one.Error, static error => new(null, error), cancellationToken);
        return ResultOf(response.Page, response.Error);
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<KeyCount>> CountNextKeysAsync(KeyQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query?.Bucket, nameof(query));
        if (RequestCheck.Of(new EntryKey(query.Bucket, query.Prefix), null, Limits) is { } refusal)
            return refusal;
        var response = await _exchange.SendAsync<KvCountResponse>(
            new KvCountKeys(query), Listing, static one => one.Error, static error => new(null, error), cancellationToken);
        return ResultOf(response.Count, response.Error);
    }

    /// <inheritdoc/>
    /// <remarks>A page without events is returned after at most 5 s.</remarks>
    public async ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (RequestCheck.Of(new EntryKey(query.Bucket ?? "", query.Prefix), null, Limits) is { } refusal)
            return refusal;

        // An invalid wait is sent as it is, for the node's error.
        if (query.Wait > PollWaitMax && query.Wait <= WatchQuery.WaitMax)
            query = query with { Wait = PollWaitMax };
        var poll = new KvPollEvents(query);
        var response = await _exchange.SendAsync<KvEventsResponse>(
            poll, Query with { Wait = PollWaitMax }, static one => one.Error, static error => new(null, error), cancellationToken);
        return ResultOf(response.Page, response.Error);
    }

    async ValueTask<KvResult<IdBatch>> IIdService.NextAsync(IdScheme scheme, int count, CancellationToken cancellationToken)
    {
        var request = new KvNextIds(scheme, count);
        KvIdsResponse made = await _exchange.SendAsync(request, Query, static one => one.Error, KvIdsResponse.Failed, cancellationToken);
        return ResultOf(new IdBatch(made.Ids, made.Warning), made.Error);
    }

    async ValueTask<KvResult<SnowflakeInfo>> IIdService.DecodeAsync(long id, CancellationToken cancellationToken)
    {
        var response = await _exchange.SendAsync<KvDecodeResponse>(
            new KvDecodeId(id), Query, static one => one.Error, static error => new(null, error), cancellationToken);
        return ResultOf(response.Parts, response.Error);
    }

    private static KvResult<T> ResultOf<T>(T? value, KvError? error)
        where T : class => error is null ? KvResult<T>.Success(value!) : KvResult<T>.Failure(error);

    private async ValueTask<KvResult<WriteReceipt>> ReceiptOfAsync(IKvWriteRequest write, CancellationToken cancellationToken)
    {
        KvWriteResponse done = await WriteAsync(write, queues: true, cancellationToken);
        return ResultOf(new WriteReceipt(done.Tag, done.Context, done.Siblings, done.Quorum) { Results = done.Results }, done.Error);
    }
}
