namespace AkkaKv.Api;

/// <summary>Writes that are sent only if a read finds the expected values.</summary>
/// <remarks>
/// This is compare-and-swap in a strong bucket, and in any other while its writes can be ordered: see <see cref="WriteOrder"/>. Otherwise
/// two writers may both pass their check, and their values are concurrent. Each read and each write has the timeout of the options.
/// </remarks>
public static class ConditionalWrites
{
    /// <summary>Reads the key, and writes if the <see cref="Sibling.Tag"/>s of its values are exactly the expected ones.</summary>
    /// <param name="store">The store.</param>
    /// <param name="key">The key.</param>
    /// <param name="put">The write.</param>
    /// <param name="tags">The expected tags, in any order; none for a key without a value.</param>
    /// <param name="options">The quorums of the read and of the write.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>After a mismatch, <see cref="KvErrorCode.PreconditionFailed"/> with the <see cref="KvError.Tags"/> found.</returns>
    public static async ValueTask<KvResult<WriteReceipt>> PutIfReadMatchesAsync(
        this IKeyValueStore store,
        EntryKey key,
        PutRequest put,
        IReadOnlyCollection<string> tags,
        RequestOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(put);
        return await WriteAsync(store, key, put, tags, options ?? RequestOptions.Default, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Like <see cref="PutIfReadMatchesAsync"/>, for a delete.</summary>
    public static async ValueTask<KvResult<WriteReceipt>> DeleteIfReadMatchesAsync(
        this IKeyValueStore store,
        EntryKey key,
        IReadOnlyCollection<string> tags,
        RequestOptions? options = null,
        CancellationToken cancellationToken = default) =>
        await WriteAsync(store, key, put: null, tags, options ?? RequestOptions.Default, cancellationToken).ConfigureAwait(false);

    private static ValueTask<KvResult<WriteReceipt>> WriteAsync(
        IKeyValueStore store, EntryKey key, PutRequest? put, IReadOnlyCollection<string> tags, RequestOptions options,
        CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(tags);
        var write = new CheckedWrite(key, put?.Context, options)
        {
            Holds = found => found.Select(static sibling => sibling.Tag).ToHashSet(StringComparer.Ordinal).SetEquals(tags),
            NamesValues = true,
        };
        RequestOptions ifUnchanged = options with { Order = WriteOrder.IfUnchanged };
        return write.RunAsync(
            mode => store.GetAsync(key, options with { Mode = mode, WithoutValues = true, WithoutContext = false }, cancellation),
            context => put is null
                ? store.DeleteAsync(key, context, ifUnchanged, cancellation)
                : store.PutAsync(key, put with { Context = context }, ifUnchanged, cancellation));
    }
}
