using System.Buffers;

namespace AkkaKv.Api.Structures;

/// <summary>Reads of a structured value that cost what they return, whatever the value's size.</summary>
public static class PartReads
{
    /// <summary>Reads the kind and the size of the value at a path, and one page of its items.</summary>
    /// <returns><see cref="ValuePart.Absent"/> for a missing key or path, and for a key with only plain values.</returns>
    public static async ValueTask<KvResult<ValuePart>> GetPartAsync(
        this IKeyValueStore store,
        EntryKey key,
        PartQuery query,
        RequestOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        options = (options ?? RequestOptions.Default) with { WithoutValues = true, WithoutContext = true };
        KvResult<EntrySnapshot> read = await ReadAsync(store, key, query, options, cancellationToken).ConfigureAwait(false);
        return read.TryGetValue(out EntrySnapshot? entry, out KvError? error) ? entry.Part! : error;
    }

    /// <summary>Opens the value at a path for streaming. Later writes do not change what it yields.</summary>
    public static async ValueTask<KvResult<ValueSnapshot>> OpenAsync(
        this IKeyValueStore store,
        EntryKey key,
        string path = "",
        RequestOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        return await OpenWithAsync((asked, stop) => store.GetAsync(key, asked, stop), path, options, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>The same with the caller's way to read its key.</summary>
    internal static async ValueTask<KvResult<ValueSnapshot>> OpenWithAsync(
        Func<RequestOptions, CancellationToken, ValueTask<KvResult<EntrySnapshot>>> get,
        string path,
        RequestOptions? options,
        CancellationToken cancellation)
    {
        options = (options ?? RequestOptions.Default) with { Part = new(path) { Limit = PartQuery.LimitMax, BeginsSnapshot = true } };
        if (!(await get(options, cancellation).ConfigureAwait(false)).TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return error;
        if (entry.Part is null or { IsComplete: false, Snapshot: null })
            return PartErrors.Unsupported();
        return new ValueSnapshot(entry, path, async (query, stop) =>
        {
            var next = options with { Part = query with { Snapshot = entry.Part.Snapshot }, WithoutValues = true, WithoutContext = true };

            // A node responds on its event loop, where the work on a page would delay other requests.
            KvResult<EntrySnapshot> page = await get(next, stop).ConfigureAwait(false);
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            return page.Value.Part ?? throw AkkaKvException.From(PartErrors.Unsupported());
        });
    }

    /// <summary>Gives a caller in the node's process the whole of a large value, unless it has set a limit.</summary>
    internal static ValueTask<KvResult<EntrySnapshot>> CompleteAsync(
        KvResult<EntrySnapshot> read, IKeyValueStore node, EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        read.Error is { Code: KvErrorCode.CollectionTooLarge } && options is { ObjectBytesMax: 0, Part: null, ForCommands: false }
            ? AssembleAsync(node, key, "", options, Array.MaxLength, cancellation)
            : new(read);

    /// <summary>The result of an ordinary read, made from pages. Its structured sibling has the JSON at the path.</summary>
    internal static async ValueTask<KvResult<EntrySnapshot>> AssembleAsync(
        IKeyValueStore store, EntryKey key, string path, RequestOptions? options, long bytesMax, CancellationToken cancellation)
    {
        if (!(await store.OpenAsync(key, path, options, cancellation).ConfigureAwait(false)).TryGetValue(out var value, out KvError? error))
            return error;
        var json = new ArrayBufferWriter<byte>();
        try
        {
            await foreach (ReadOnlyMemory<byte> piece in value.ReadJsonAsync(cancellation).ConfigureAwait(false))
            {
                long bytes = (long)json.WrittenCount + piece.Length;
                if (bytes > Math.Min(bytesMax, Array.MaxLength))
                    return PartErrors.TooLarge(Math.Max(bytes, value.Sibling!.ValueBytes));
                json.Write(piece.Span);
            }
        }
        catch (AkkaKvException failure)
        {
            return failure.Error with { Retryable = failure.Error is { Retryable: true } or { Code: KvErrorCode.PreconditionFailed } };
        }

        return value.EntryWith(json.WrittenMemory);
    }

    // A program's own implementation of the store may ignore the query.
    internal static async ValueTask<KvResult<EntrySnapshot>> ReadAsync(
        IKeyValueStore store, EntryKey key, PartQuery query, RequestOptions? options, CancellationToken cancellation)
    {
        KvResult<EntrySnapshot> read =
            await store.GetAsync(key, (options ?? RequestOptions.Default) with { Part = query }, cancellation).ConfigureAwait(false);
        return read.ValueOrDefault is { Part: null } ? PartErrors.Unsupported() : read;
    }
}
