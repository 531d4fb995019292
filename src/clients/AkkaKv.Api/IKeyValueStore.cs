namespace AkkaKv.Api;

/// <summary>Keys and values of a cluster: read, write, delete.</summary>
/// <remarks>
/// Every call ends within its timeout. A cancelled call stops waiting; a write that was cancelled may still take effect.
/// For missing options the bucket's defaults apply, then the cluster's.
/// </remarks>
public interface IKeyValueStore
{
    /// <summary>The limits on keys, values and siblings.</summary>
    KvLimits Limits { get; }

    /// <summary>The clock by which to compute <see cref="PutRequest.ExpiresAt"/>: that of the system, except in tests.</summary>
    TimeProvider Clock => TimeProvider.System;

    /// <summary>Reads a key: merges the replies of R replicas.</summary>
    /// <returns>The values of the key. A key that was never written, or was deleted, is a success without siblings.</returns>
    ValueTask<KvResult<EntrySnapshot>> GetAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Writes a value that replaces the values that <see cref="PutRequest.Context"/> covers.</summary>
    ValueTask<KvResult<WriteReceipt>> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes a tombstone that replaces the values that <paramref name="context"/> covers. Without a context it replaces
    /// the values on the coordinating replica.
    /// </summary>
    ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        EntryKey key, CausalContext? context = null, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads up to 128 keys at once. The reads are independent, and are not a snapshot.</summary>
    /// <returns>A result for each key, in the same order. If there are too many keys, each result is that error.</returns>
    ValueTask<IReadOnlyList<KvResult<EntrySnapshot>>> GetManyAsync(
        IReadOnlyList<EntryKey> keys, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        Batch.RunAsync(keys, Batch.RefusalOf(keys, isWrite: false), key => GetAsync(key, options, cancellationToken));

    /// <summary>Writes up to 128 different keys at once. Each write succeeds or fails by itself.</summary>
    /// <returns>
    /// A result for each key, in the same order. If there are too many keys or one is repeated, each result is that error.
    /// </returns>
    ValueTask<IReadOnlyList<KvResult<WriteReceipt>>> PutManyAsync(
        IReadOnlyList<BatchPut> puts, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        Batch.RunAsync(puts, Batch.RefusalOf(puts), put => PutAsync(put.Key, put.Put, options, cancellationToken));

    /// <summary>Like <see cref="PutManyAsync"/>, for deletes.</summary>
    ValueTask<IReadOnlyList<KvResult<WriteReceipt>>> DeleteManyAsync(
        IReadOnlyList<BatchDelete> deletes, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        Batch.RunAsync(deletes, Batch.RefusalOf(deletes), delete => DeleteAsync(delete.Key, delete.Context, options, cancellationToken));
}

/// <summary>The value and the metadata of a write.</summary>
/// <param name="Value">The bytes, at most <see cref="KvLimits.ValueBytesMax"/>; may be empty.</param>
/// <param name="ContentType">The type of the bytes, at most 255 visible ASCII characters; null names none.</param>
/// <param name="Context">The context of the writer's last read. Null makes the value concurrent with all others.</param>
/// <param name="ExpiresAt">
/// When the value stops being visible. Null takes the bucket's default lifetime, if any; <see cref="DateTimeOffset.MaxValue"/> is never.
/// </param>
/// <param name="LastWriteWins">
/// True replaces all values that the coordinating replica holds, and counts the discarded ones. Null takes the bucket's setting.
/// </param>
public sealed record PutRequest(
    ReadOnlyMemory<byte> Value,
    string? ContentType = null,
    CausalContext? Context = null,
    DateTimeOffset? ExpiresAt = null,
    bool? LastWriteWins = null)
{
    /// <summary>The largest number of characters of a content type.</summary>
    public const int ContentTypeCharsMax = 255;

    /// <summary>The expiry was read from the cluster, so a client must not convert it to a duration by its own clock.</summary>
    internal bool HasStoredExpiry { get; init; }

    /// <summary>When a copied value was first written; null for now. A later time counts as now.</summary>
    internal DateTimeOffset? WrittenAt { get; init; }
}

/// <summary>The limits of a cluster on keys, values and siblings, and of a node on concurrent requests.</summary>
/// <param name="KeyBytesMax">The largest key.</param>
/// <param name="ValueBytesMax">The largest value.</param>
/// <param name="SiblingsMax">Writes of a key with more concurrent values are refused.</param>
public sealed record KvLimits(int KeyBytesMax = 16 << 10, int ValueBytesMax = 1 << 20, int SiblingsMax = 100)
{
    /// <summary>Requests for keys that a node handles at the same time; further ones are refused as busy.</summary>
    public int RequestsInFlightMax { get; init; } = 1024;

    /// <summary>Bytes of request bodies that a node holds at the same time; further ones are refused as busy.</summary>
    public long RequestBytesInFlightMax { get; init; } = 64L << 20;

    /// <summary>Bytes of responses that a node holds at the same time; further reads are refused as busy.</summary>
    public long ResponseBytesInFlightMax { get; init; } = 256L << 20;

    /// <summary>The timeout of a request without its own.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Bounds the pieces in which large values are read or split. It does not rise with the node's memory.</summary>
    internal int PageBytesMax { get => field == 0 ? ValueBytesMax : field; init; }

    /// <summary>The largest string that commands of Redis build, such as a bitmap. Its edits cost only what they touch.</summary>
    /// <remarks>A lower limit of values shows a small node or a wish of its operator, so it holds for such strings too.</remarks>
    internal static int StringBytesMaxOf(int valueBytesMax) => valueBytesMax < 16 << 20 ? valueBytesMax : Math.Max(valueBytesMax, 64 << 20);
}
