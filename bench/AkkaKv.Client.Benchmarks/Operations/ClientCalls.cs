using AkkaKv.Api;
using AkkaKv.Api.Buckets;

namespace AkkaKv.Client.Benchmarks.Operations;

/// <summary>The HTTP client, the cluster client, or the client of an embedded node.</summary>
internal sealed class ClientCalls(IAkkaKvClient client) : ICalls
{
    public async Task<bool> GetAsync(EntryKey key, RequestOptions options) =>
        options.WithoutValues ? (await client.HeadAsync(key)).Value.Found : (await client.GetAsync(key, options)).Value.Found;

    public Task PutAsync(EntryKey key, PutRequest put, RequestOptions options) => RequireAsync(client.PutAsync(key, put, options));

    public Task DeleteAsync(EntryKey key) => RequireAsync(client.DeleteAsync(key));

    public async Task<int> ListAsync(string bucket, int limit) =>
        (await client.ListKeysAsync(new KeyQuery(bucket) { Limit = limit })).Value.Keys.Count;

    public Task NextIdsAsync(int count) => RequireAsync(client.Ids.NextAsync(IdScheme.Snowflake, count));

    public async Task WatchAsync(EntryKey key, Func<Task> write)
    {
        await foreach ((int index, KeyEvent change) in client.WatchAsync(WatchQuery.Of(key)).Index())
        {
            if (index == 0)
                await write();
            else if (change.Kind == KeyEventKind.Put)
                return;
        }
    }

    public Task ReplaceAsync(EntryKey key, PutRequest put) => RequireAsync(client.ReplaceAsync(key, put));

    public async Task<bool> GetManyAsync(EntryKey[] keys) => (await client.GetManyAsync(keys)).All(static read => read.Value.Found);

    public Task PutManyAsync(EntryKey[] keys, PutRequest put) =>
        RequireAsync(client.PutManyAsync([.. keys.Select(key => new BatchPut(key, put))]));

    public Task DeleteManyAsync(EntryKey[] keys) =>
        RequireAsync(client.DeleteManyAsync([.. keys.Select(static key => new BatchDelete(key))]));

    public async Task<bool> ExecuteAsync(StrongRequest request) => (await client.ExecuteAsync(request)).Value.Succeeded;

    public Task TransactAsync(string key) => client.TransactAsync(async transaction =>
    {
        IBucket<int> stock = client.Bucket<int>("strong:stock");
        int left = await transaction.GetAsync(stock, key);
        transaction.Put(stock, key, left - 1);
        transaction.Put(client.Bucket<int>("strong:orders"), key, left);
    });

    public async Task<long> CountAsync(string bucket) => (await client.CountKeysAsync(new KeyQuery(bucket))).Value.Counted;

    public Task DecodeIdAsync(long id) => RequireAsync(client.Ids.DecodeAsync(id));

    public Task ListBucketsAsync() => RequireAsync(client.Buckets.ListAsync());

    public Task GetBucketAsync(string bucket) => RequireAsync(client.Buckets.GetAsync(bucket));

    public Task ConfigureBucketAsync(string bucket, TimeSpan defaultTtl) =>
        RequireAsync(client.Buckets.ConfigureAsync(bucket, new BucketSettings { DefaultTtl = defaultTtl }));

    public Task EmptyBucketAsync(string bucket) => RequireAsync(client.Buckets.EmptyAsync(bucket));

    private static async Task RequireAsync<T>(ValueTask<KvResult<T>> call)
        where T : class => _ = (await call).Value;

    private static async Task RequireAsync(ValueTask<IReadOnlyList<KvResult<WriteReceipt>>> writes)
    {
        foreach (KvResult<WriteReceipt> write in await writes)
            _ = write.Value;
    }
}
