namespace AkkaKv.Api;

/// <summary>What an application uses of a cluster, through a network client or through a node in its own process.</summary>
/// <remarks>Share one instance: it is safe for concurrent use.</remarks>
public interface IAkkaKvClient : IKeyValueStore, IStrongStore, IKeyLister, IKeyWatcher
{
    /// <summary>Unique ids.</summary>
    IIdService Ids { get; }

    /// <summary>Lists, configures and empties buckets.</summary>
    IBucketAdmin Buckets { get; }

    /// <summary>Reads a key without its values: its context and the number of siblings.</summary>
    async ValueTask<KvResult<EntrySummary>> HeadAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        (await GetAsync(key, (options ?? RequestOptions.Default) with { WithoutValues = true }, cancellationToken).ConfigureAwait(false))
        .TryGetValue(out EntrySnapshot? read, out KvError? error)
            ? new EntrySummary(read.Found, read.Siblings.Count, read.Context, read.Quorum)
            : error;

    /// <summary>Writes with <see cref="WriteOrder.Replace"/>, and with the context of a read in case the write cannot be ordered.</summary>
    async ValueTask<KvResult<WriteReceipt>> ReplaceAsync(
        EntryKey key, PutRequest put, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key?.Bucket, nameof(key));
        ArgumentNullException.ThrowIfNull(put);
        KvResult<EntrySummary> head =
            StrongNames.IsStrong(key.Bucket) ? default : await HeadAsync(key, options, cancellationToken).ConfigureAwait(false);
        if (head.Error is { } error)
            return error;
        options = (options ?? RequestOptions.Default) with { Order = WriteOrder.Replace };
        return await PutAsync(key, put with { Context = head.ValueOrDefault?.Context }, options, cancellationToken).ConfigureAwait(false);
    }
}
