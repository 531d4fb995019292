namespace AkkaKv.Api;

/// <summary>What an application uses of a cluster, through a network client or through a node in its own process.</summary>
/// <remarks>Share one instance: it is safe for concurrent use.</remarks>
public interface IAkkaKvClient : IKeyValueStore, IStrongStore, IKeyLister, IKeyWatcher
{
    /// <summary>Unique ids.</summary>
    IIdService Ids { get; }

    /// <summary>Reads a key without its values: its context and the number of siblings.</summary>
    async ValueTask<KvResult<EntrySummary>> HeadAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        (await GetAsync(key, (options ?? RequestOptions.Default) with { WithoutValues = true }, cancellationToken).ConfigureAwait(false))
        .TryGetValue(out EntrySnapshot? read, out KvError? error)
            ? new EntrySummary(read.Found, read.Siblings.Count, read.Context, read.Quorum)
            : error;
}
