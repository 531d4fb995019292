using System.Runtime.CompilerServices;

namespace AkkaKv.Api;

/// <summary>The number of keys that have a value.</summary>
/// <param name="Counted">The keys that were found.</param>
/// <param name="Estimate">
/// The keys of the whole bucket, extrapolated from the share of the hashes that was examined. Its relative standard error is at most about
/// 1 / √<paramref name="Counted"/>. It equals <paramref name="Counted"/> if all hashes were examined.
/// </param>
/// <param name="NextCursor">Where the count has stopped; null at the end of the bucket.</param>
public sealed record KeyCount(long Counted, long Estimate, ulong? NextCursor)
{
    private const double Hashes = ulong.MaxValue;

    internal static KeyCount Of(long counted, ulong from, ulong? next) =>
        new(counted, (long)Math.Round(counted / (Math.Max(1, (next ?? ulong.MaxValue) - from) / Hashes)), next);
}

/// <summary>Enumerates and counts keys page by page, with the guarantees of <see cref="IKeyLister.ListKeysAsync"/>.</summary>
public static class KeyLists
{
    /// <summary>An estimate counts this many keys, so that its standard error is about 3 %.</summary>
    public const int SampleKeys = 1000;

    /// <summary>All keys from the query's cursor on. Its limit is the size of a page.</summary>
    /// <exception cref="AkkaKvException">A page has failed, so the keys are incomplete.</exception>
    public static async IAsyncEnumerable<EntryKey> AllKeysAsync(
        this IKeyLister lister, KeyQuery query, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        for (KeyQuery? next = query; next is not null;)
        {
            KeyList page = (await lister.ListKeysAsync(next, cancellationToken).ConfigureAwait(false)).Value;
            foreach (EntryKey key in page.Keys)
                yield return key;
            next = next.After(page);
        }
    }

    /// <summary>Counts all keys from the query's cursor on. Owners that agree read no record for that.</summary>
    public static ValueTask<KvResult<KeyCount>> CountKeysAsync(
        this IKeyLister lister, KeyQuery query, CancellationToken cancellationToken = default) =>
        lister.CountUntilAsync(query, static _ => false, cancellationToken);

    /// <summary>Counts at least <see cref="SampleKeys"/> keys and extrapolates. Fewer keys are counted exactly.</summary>
    public static ValueTask<KvResult<KeyCount>> EstimateKeysAsync(
        this IKeyLister lister, KeyQuery query, CancellationToken cancellationToken = default) =>
        lister.CountUntilAsync(query, static count => count.Counted >= SampleKeys, cancellationToken);

    /// <summary>Counts until the end of the bucket, or until <paramref name="isEnough"/> returns true after a page.</summary>
    internal static async ValueTask<KvResult<KeyCount>> CountUntilAsync(
        this IKeyLister lister, KeyQuery query, Func<KeyCount, bool> isEnough, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(query);
        var count = new KeyCount(0, 0, query.Cursor);
        while (count.NextCursor is { } from)
        {
            var counted = await lister.CountNextKeysAsync(query with { Cursor = from }, cancellationToken).ConfigureAwait(false);
            if (!counted.TryGetValue(out KeyCount? part, out KvError? error))
                return error;
            count = KeyCount.Of(count.Counted + part.Counted, query.Cursor, part.NextCursor);
            if (isEnough(count))
                break;
        }

        return count;
    }
}
