using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace AkkaKv.Api.Structures;

/// <summary>One version of a structured value, which is read page by page. See <see cref="PartReads.OpenAsync"/>.</summary>
/// <remarks>
/// A read throws an <see cref="AkkaKvException"/> if a page fails, as after a pause of <see cref="PartQuery.SnapshotLifetime"/>. It never
/// ends early, and never mixes two versions.
/// </remarks>
public sealed class ValueSnapshot
{
    private readonly ValuePart _first;
    private readonly string _path;
    private readonly Func<PartQuery, CancellationToken, ValueTask<ValuePart>> _read;

    internal ValueSnapshot(EntrySnapshot entry, string path, Func<PartQuery, CancellationToken, ValueTask<ValuePart>> read) =>
        (Entry, _first, _path, _read) = (entry, entry.Part!, path, read);

    /// <summary>The key's siblings and the context of this version. The structured sibling has no bytes.</summary>
    public EntrySnapshot Entry { get; }

    /// <summary>The type of the value at the path.</summary>
    public PartKind Kind => _first.Kind;

    /// <summary>Its items.</summary>
    public long Count => _first.Count;

    internal Sibling? Sibling => Entry.Siblings.FirstOrDefault(static one => one.ContentType == ContentTypes.Structured);

    /// <summary>All items of the collection, in order.</summary>
    public async IAsyncEnumerable<PartItem> ReadItemsAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (IReadOnlyList<PartItem> page in PagesAsync(cancellationToken).ConfigureAwait(false))
        {
            foreach (PartItem item in page)
                yield return item;
        }
    }

    /// <summary>Opens an item of this collection that <see cref="PartItem.IsOmitted"/>, in the same version.</summary>
    public async ValueTask<ValueSnapshot> OpenAsync(PartItem item, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(item);
        if (!item.IsOmitted)
            throw new ArgumentException("The item is not omitted, so it has its value already.", nameof(item));
        string path = _path + StepTo(item);
        ValuePart part = await _read(new PartQuery(path) { Limit = PartQuery.LimitMax }, cancellationToken).ConfigureAwait(false);
        return part.Kind == PartKind.Absent ? throw Torn() : new ValueSnapshot(Entry with { Part = part }, path, _read);
    }

    /// <summary>Writes the JSON of the value; nothing if it is absent.</summary>
    public async Task CopyToAsync(Stream destination, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        await foreach (ReadOnlyMemory<byte> piece in ReadJsonAsync(cancellationToken).ConfigureAwait(false))
            await destination.WriteAsync(piece, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>A value that never changes, such as one in a backup.</summary>
    internal static ValueSnapshot Of(Func<PartQuery, KvResult<ValuePart>> read) => new(
        new EntrySnapshot([], null, null) { Part = read(new PartQuery()).Value }, path: "", (query, _) => new(read(query).Value));

    /// <summary>The JSON in pieces of a page. Each is valid until the next one is requested.</summary>
    internal async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadJsonAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using Utf8JsonWriter json = Notation.WriterOf(buffer);
        await foreach (bool _ in WriteAsync(json, cancellation).ConfigureAwait(false))
        {
            await json.FlushAsync(cancellation).ConfigureAwait(false);
            if (buffer.WrittenCount > 0)
                yield return buffer.WrittenMemory;
            buffer.ResetWrittenCount();
        }
    }

    /// <summary>The entry as an ordinary read returns it, with this JSON as its structured value.</summary>
    internal EntrySnapshot EntryWith(ReadOnlyMemory<byte> json) => Entry with
    {
        Siblings = [.. Entry.Siblings.Select(one => one == Sibling ? one with { Value = json, OmittedBytes = 0 } : one)],
        Part = null,
    };

    internal async IAsyncEnumerable<IReadOnlyList<PartItem>> PagesAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        long items = 0;
        for (ValuePart page = _first; ;)
        {
            items += page.Items.Count;
            if (page.Kind != Kind || page.Count != Count || items > Count || (page.NextCursor is null && items < Count))
                throw Torn();
            yield return page.Items;
            if (page.NextCursor is not { } cursor)
                yield break;
            page = await _read(new PartQuery(_path) { Limit = PartQuery.LimitMax, Cursor = cursor }, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>A page of at least one item, after so many in the direction of reading.</summary>
    internal async ValueTask<IReadOnlyList<PartItem>> ItemsAtAsync(int skipped, int limit, bool reverse)
    {
        // A value of one page has no snapshot.
        if (_first.NextCursor is null)
            return [.. (reverse ? _first.Items.Reverse() : _first.Items).Skip(skipped).Take(limit)];
        var query = new PartQuery(_path) { Start = skipped, Limit = Math.Min(limit, PartQuery.LimitMax), Reverse = reverse };
        ValuePart page = await _read(query, CancellationToken.None).ConfigureAwait(false);
        return page.Count == Count && page.Items.Count > 0 ? page.Items : throw Torn();
    }

    /// <summary>The path from this collection to one of its items.</summary>
    internal string StepTo(PartItem item) => Kind switch
    {
        PartKind.List => $"/{item.Rank}",
        PartKind.Conflict => $"/{Notation.Conflict}/{item.Rank}",
        _ => (Kind == PartKind.SortedSet ? $"/{Notation.Sorted}/" : "/") + item.Name!.Replace("~", "~0").Replace("/", "~1"),
    };

    private static AkkaKvException Torn() => AkkaKvException.From(PartErrors.SnapshotGone());

    // Yields whenever the writer should be emptied.
    private async IAsyncEnumerable<bool> WriteAsync(Utf8JsonWriter json, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (!_first.Value.IsEmpty)
            json.WriteRawValue(_first.Value.Span, skipInputValidation: true);
        CollectionJson.Begin(json, Kind);
        await foreach (IReadOnlyList<PartItem> page in PagesAsync(cancellation).ConfigureAwait(false))
        {
            foreach (PartItem item in page)
            {
                CollectionJson.BeginItem(json, Kind, item);
                if (item.IsOmitted)
                {
                    ValueSnapshot inner = await OpenAsync(item, cancellation).ConfigureAwait(false);
                    await foreach (bool full in inner.WriteAsync(json, cancellation).ConfigureAwait(false))
                        yield return full;
                }

                CollectionJson.EndItem(json, item);
            }

            yield return true;
        }

        CollectionJson.End(json, Kind);
        yield return true;
    }
}
