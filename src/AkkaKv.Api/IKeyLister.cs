namespace AkkaKv.Api;

/// <summary>Lists the keys of a bucket that have a value. <see cref="KeyLists"/> enumerates and counts them.</summary>
public interface IKeyLister
{
    /// <summary>Lists the next keys, in the order of their hashes.</summary>
    /// <remarks>
    /// The pages are not a snapshot. Together they list once every key that a strict read with the bucket's N and R finds from the first
    /// page to the last, and a key that is written or deleted meanwhile at most once.
    /// </remarks>
    /// <returns>A page without gaps. If too few owners respond, the page ends before their keys, or the call fails.</returns>
    ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken = default);
}

/// <summary>The keys to list.</summary>
/// <param name="Bucket">The bucket.</param>
public sealed record KeyQuery(string Bucket)
{
    /// <summary>The largest <see cref="Limit"/>, and its default.</summary>
    public const int LimitMax = 1000;

    /// <summary>The bytes with which the keys begin; empty for all keys. The owners go through all keys, whatever the prefix is.</summary>
    public ReadOnlyMemory<byte> Prefix { get; init; }

    /// <summary>The most keys of a page, 1 to <see cref="LimitMax"/>. Only keys with the same 64-bit hash can exceed it.</summary>
    public int Limit { get; init; } = LimitMax;

    /// <summary>0 at first, then <see cref="KeyList.NextCursor"/>. It is valid on every node and does not expire.</summary>
    public ulong Cursor { get; init; }
}

/// <summary>A page of keys that have a value.</summary>
/// <param name="Keys">A page may be short or empty although more follow, because a node limits its time for one page.</param>
/// <param name="NextCursor">The cursor of the next page; null after the last page.</param>
public sealed record KeyList(IReadOnlyList<EntryKey> Keys, ulong? NextCursor);
