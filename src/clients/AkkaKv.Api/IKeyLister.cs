namespace AkkaKv.Api;

/// <summary>Lists the keys of a bucket that have a value. <see cref="KeyLists"/> enumerates and counts them.</summary>
public interface IKeyLister
{
    /// <summary>Lists the next keys, in the order of their hashes unless the query is <see cref="KeyQuery.Sorted"/>.</summary>
    /// <remarks>
    /// The pages are not a snapshot. Together they list once every key that a strict read with the bucket's N and R finds from the first
    /// page to the last, and a key that is written or deleted meanwhile at most once.
    /// </remarks>
    /// <returns>A page without gaps. If too few owners respond, the page ends before their keys, or the call fails.</returns>
    ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken = default);

    /// <summary>Counts the keys that one or more pages would list. <see cref="KeyLists.CountKeysAsync"/> continues to the end.</summary>
    /// <remarks>The query's order has no effect.</remarks>
    async ValueTask<KvResult<KeyCount>> CountNextKeysAsync(KeyQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        KvResult<KeyList> page = await ListKeysAsync(query.Unsorted(), cancellationToken).ConfigureAwait(false);
        return page.Error is { } error ? error : KeyCount.Of(page.Value.Keys.Count, query.Cursor, page.Value.NextCursor);
    }
}

/// <summary>The keys to list.</summary>
/// <param name="Bucket">The bucket.</param>
public sealed record KeyQuery(string Bucket)
{
    /// <summary>The largest <see cref="Limit"/>, and its default.</summary>
    public const int LimitMax = 1000;

    /// <summary>The bytes with which the keys begin; empty for all keys.</summary>
    public ReadOnlyMemory<byte> Prefix { get; init; }

    /// <summary>Only this key and those after it, in the order of their bytes; empty for no bound.</summary>
    public ReadOnlyMemory<byte> From { get; init; }

    /// <summary>Only the keys before this one; empty for no bound.</summary>
    public ReadOnlyMemory<byte> Before { get; init; }

    /// <summary>Lists the keys in the order of their bytes. Such pages have no cursor: continue with <see cref="After"/>.</summary>
    public bool Sorted { get => field || Descending; init; }

    /// <summary>Lists the keys <see cref="Sorted"/>, and the last one first.</summary>
    public bool Descending { get; init; }

    /// <summary>The most keys of a page, 1 to <see cref="LimitMax"/>. Only keys with the same 64-bit hash can exceed it.</summary>
    public int Limit { get; init; } = LimitMax;

    /// <summary>0 at first, then <see cref="KeyList.NextCursor"/>. It is valid on every node and does not expire.</summary>
    public ulong Cursor { get; init; }

    /// <summary>Within a node: decides about a key that the indexes leave open, for a protocol with its own rule of existence.</summary>
    internal Func<EntryKey, ValueTask<bool>>? Exists { get; init; }

    /// <summary>The query for the page that follows this query's page, in either order; null after the last one.</summary>
    public KeyQuery? After(KeyList page)
    {
        ArgumentNullException.ThrowIfNull(page);
        return page.NextCursor is { } cursor ? this with { Cursor = cursor }
            : page.NextFrom.IsEmpty ? null
            : Descending ? this with { Before = page.NextFrom } : this with { From = page.NextFrom };
    }

    internal KeyQuery Unsorted() => this with { Sorted = false, Descending = false };

    /// <summary>Whether a key has the prefix and is in the range.</summary>
    public bool Includes(ReadOnlySpan<byte> name) => name.StartsWith(Prefix.Span) && name.SequenceCompareTo(From.Span) >= 0
        && (Before.IsEmpty || name.SequenceCompareTo(Before.Span) < 0);
}

/// <summary>A page of keys that have a value.</summary>
/// <param name="Keys">A page may be short or empty although more follow, because a node limits its time for one page.</param>
/// <param name="NextCursor">The cursor of the next page; null after the last page, and for a sorted query.</param>
public sealed record KeyList(IReadOnlyList<EntryKey> Keys, ulong? NextCursor)
{
    /// <summary>For a sorted query: the <see cref="KeyQuery.From"/> of the next page; empty after the last page.</summary>
    /// <remarks>For a descending one it is the next <see cref="KeyQuery.Before"/>.</remarks>
    public ReadOnlyMemory<byte> NextFrom { get; init; }
}
