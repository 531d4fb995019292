namespace AkkaKv.Api;

/// <summary>Lists, configures and empties the buckets of a cluster. See docs/using/buckets.md.</summary>
public interface IBucketAdmin
{
    /// <summary>The buckets that have keys or settings, ordered by name.</summary>
    ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Describes any bucket, also one without keys.</summary>
    ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken = default);

    /// <summary>Changes the named settings of a bucket, and keeps its others. Needs a majority of the members.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="settings">A property that is assigned null removes that setting. Null removes all.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    ValueTask<KvResult<BucketReceipt>> ConfigureAsync(
        string bucket, BucketSettings? settings, CancellationToken cancellationToken = default);

    /// <summary>Deletes all keys of a bucket. Its settings and its locks stay.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="options">
    /// The lowest N, R and W that the bucket's clients use. Without a W, the keys are deleted one by one while a member is absent.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. Keys may have been deleted.</param>
    ValueTask<KvResult<BucketReceipt>> EmptyAsync(
        string bucket, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Empties several buckets. A node needs one decision for all.</summary>
    internal async ValueTask<KvError?> EmptyAllAsync(IReadOnlyList<string> buckets, RequestOptions options, CancellationToken cancellation)
    {
        foreach (string bucket in buckets)
        {
            if ((await EmptyAsync(bucket, options, cancellation).ConfigureAwait(false)).Error is { } error)
                return error;
        }

        return null;
    }
}

/// <summary>A bucket, and the settings that apply to its requests on the responding node.</summary>
/// <param name="Name">Its name.</param>
/// <param name="N">The replicas of each key.</param>
/// <param name="R">The replies that a read needs.</param>
/// <param name="W">The acknowledgements that a write needs.</param>
/// <param name="LastWriteWins">See <see cref="BucketSettings.LastWriteWins"/>.</param>
public sealed record BucketInfo(string Name, int N, int R, int W, bool LastWriteWins)
{
    /// <summary>The keys that have a value; null when too few owners have responded.</summary>
    public long? Keys { get; init; }

    /// <summary>The stored size of one replica of these keys; null when <see cref="Keys"/> is.</summary>
    public long? Bytes { get; init; }

    /// <summary>The settings on which the members have agreed; null for none. They name every setting, also the absent ones.</summary>
    public BucketSettings? Settings { get; init => field = value?.AsWhole(); }
}

/// <summary>The result of a change of a bucket.</summary>
/// <param name="Unconfirmed">The members that apply the change when they are back.</param>
public sealed record BucketReceipt(IReadOnlyList<string> Unconfirmed)
{
    /// <summary>The number of keys, if an emptying had to delete them one by one; else null.</summary>
    public long? DeletedKeys { get; init; }
}

/// <summary>The body of <c>GET /buckets</c>.</summary>
internal sealed record BucketList(IReadOnlyList<BucketInfo> Buckets);
