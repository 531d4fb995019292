namespace AkkaKv.Api;

/// <summary>One write of <see cref="IKeyValueStore.PutManyAsync"/>.</summary>
public sealed record BatchPut(EntryKey Key, PutRequest Put);

/// <summary>One delete of <see cref="IKeyValueStore.DeleteManyAsync"/>.</summary>
/// <param name="Key">The key.</param>
/// <param name="Context">Covers the values to delete; null for those on the coordinating replica.</param>
public sealed record BatchDelete(EntryKey Key, CausalContext? Context = null);

/// <summary>The rules of a call for several keys.</summary>
internal static class Batch
{
    /// <summary>The most keys of one call.</summary>
    public const int KeysMax = 128;

    /// <summary>The error of a batch that must not begin, or null.</summary>
    internal static KvError? RefusalOf(IReadOnlyList<EntryKey> keys, bool isWrite)
    {
        ArgumentNullException.ThrowIfNull(keys);
        if (keys.Any(static key => key?.Bucket is null))
            throw new ArgumentException("A batch must not contain null, or a key whose bucket is null.", nameof(keys));
        if (keys.Count > KeysMax)
            return RequestErrors.BatchTooLong(keys.Count);
        if (!isWrite)
            return null;
        var seen = new HashSet<EntryKey>(keys.Count);
        int distinct = keys.TakeWhile(seen.Add).Count();
        return distinct < keys.Count ? RequestErrors.RepeatedKey(distinct) : null;
    }

    internal static KvError? RefusalOf(IReadOnlyList<BatchPut> puts)
    {
        ArgumentNullException.ThrowIfNull(puts);
        return RefusalOf([.. puts.Select(static put => put?.Put is null ? null! : put.Key)], isWrite: true)
            ?? (puts.All(static put => Takes(put.Put)) ? null : RequestErrors.UpdateInBatch());
    }

    /// <summary>False for an update that tests or pops. The elements that it returns could exceed the memory for a batch.</summary>
    internal static bool Takes(PutRequest put) => put.ContentType != ContentTypes.Update || !UpdateText.TestsOrPops(put.Value.Span);

    internal static KvError? RefusalOf(IReadOnlyList<BatchDelete> deletes)
    {
        ArgumentNullException.ThrowIfNull(deletes);
        return RefusalOf([.. deletes.Select(static delete => delete?.Key!)], isWrite: true);
    }

    /// <summary>The same error for each key.</summary>
    internal static KvResult<T>[] Refused<T>(int keys, KvError error)
        where T : class => [.. Enumerable.Repeat(KvResult<T>.Failure(error), keys)];

    /// <summary>Begins all calls before it waits for one, so that they share a coordinator and a frame to each owner.</summary>
    internal static async ValueTask<IReadOnlyList<KvResult<T>>> RunAsync<TItem, T>(
        IReadOnlyList<TItem> items, KvError? refusal, Func<TItem, ValueTask<KvResult<T>>> call)
        where T : class
    {
        if (refusal is not null)
            return Refused<T>(items.Count, refusal);
        ValueTask<KvResult<T>>[] calls = [.. items.Select(call)];
        var results = new KvResult<T>[calls.Length];
        for (int at = 0; at < calls.Length; at++)
            results[at] = await calls[at].ConfigureAwait(false);
        return results;
    }
}
