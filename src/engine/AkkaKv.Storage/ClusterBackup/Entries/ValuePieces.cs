using System.Runtime.CompilerServices;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Structures;

namespace AkkaKv.Backup.Entries;

/// <summary>Copies a structured value of any size: its outline is written as a value, and updates of one page each then fill it.</summary>
internal static class ValuePieces
{
    /// <summary>What a piece gains on its way: the header of an upload.</summary>
    public const int AddedBytesMax = 128;

    /// <summary>A piece that times out may make the whole value start again.</summary>
    public static RequestOptions Patient(RequestOptions quorum) => quorum with { Timeout = TimeSpan.FromSeconds(8) };

    /// <summary>True when its metadata could take one write past the limit.</summary>
    public static bool IsLarge(Sibling value) => value is { ContentType: ContentTypes.Structured, ValueBytes: > 256 << 10 };

    /// <summary>The JSON of the value without the items of its large collections.</summary>
    public static async ValueTask<ReadOnlyMemory<byte>> OutlineAsync(ValueSnapshot value, CancellationToken cancellation)
    {
        if (value.Kind < PartKind.Map)
            return value.Entry.Part!.Value;

        // No operation adds a value to a conflict.
        List<PartItem> items = value.Kind == PartKind.Conflict
            ? await OutlinesAsync(value, await value.ReadItemsAsync(cancellation).ToListAsync(cancellation), cancellation)
            : [];
        return Notation.Write(json => CollectionJson.Write(json, value.Kind, items));
    }

    /// <summary>The updates that turn the outline into the value, in their order.</summary>
    public static IAsyncEnumerable<ReadOnlyMemory<byte>> UpdatesAsync(ValueSnapshot value, CancellationToken cancellation) =>
        UpdatesAsync(value, "", value.Entry.Part!.ExpiresAt, isInConflict: false, cancellation);

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> UpdatesAsync(
        ValueSnapshot value, string path, DateTimeOffset? expiry, bool isInConflict, [EnumeratorCancellation] CancellationToken stop)
    {
        bool isConflict = value.Kind == PartKind.Conflict;
        await foreach (IReadOnlyList<PartItem> page in value.PagesAsync(stop))
        {
            List<PartItem> outlines = await OutlinesAsync(value, page, stop);
            if (!isConflict && page.Count > 0)
                yield return AdditionOf(value.Kind, path, outlines);
            foreach ((PartItem item, PartItem outline) in page.Zip(outlines).Where(static one => one.First.IsOmitted))
            {
                // The path names another item if earlier elements have expired since, or if a list conflicts with this map.
                string inner = isConflict ? path : path + value.StepTo(item);
                if (value.Kind == PartKind.List || isInConflict)
                    yield return UpdateOf("test", inner, "value", json => json.WriteRawValue(outline.Value.Span, true));
                await foreach (var update in UpdatesAsync(await value.OpenAsync(item, stop), inner, item.ExpiresAt, isConflict, stop))
                    yield return update;
            }
        }

        // It is last, because an expiry that passes during the copy would not remove the later pieces.
        if (expiry is { } time)
            yield return ExpiryOf(path, time);
    }

    private static ReadOnlyMemory<byte> ExpiryOf(string path, DateTimeOffset time) =>
        UpdateOf("expire", path, "at", json => json.WriteStringValue(Notation.TimeOf(time.ToUnixTimeMilliseconds())));

    private static async Task<List<PartItem>> OutlinesAsync(ValueSnapshot value, IEnumerable<PartItem> items, CancellationToken stop)
    {
        var outlines = new List<PartItem>();
        foreach (PartItem item in items)
            outlines.Add(item.IsOmitted ? new(item.Rank, item.Name, await OutlineAsync(await value.OpenAsync(item, stop), stop)) : item);
        return outlines;
    }

    private static ReadOnlyMemory<byte> AdditionOf(PartKind kind, string path, List<PartItem> items) => kind switch
    {
        PartKind.SortedSet => AdditionOf(PartKind.Map, $"{path}/{Notation.Sorted}", items),
        PartKind.Map => UpdateOf("assign", path, "value", json => CollectionJson.Write(json, kind, items)),
        _ => UpdateOf(kind == PartKind.Set ? "include" : "push", path, "values", json => CollectionJson.Write(json, PartKind.List, items)),
    };

    private static ReadOnlyMemory<byte> UpdateOf(string name, string path, string member, Action<Utf8JsonWriter> write) =>
        Notation.Write(json =>
        {
            json.WriteStartArray();
            json.WriteStartObject();
            json.WriteString("op", name);
            json.WriteString("path", path);
            json.WritePropertyName(member);
            write(json);
            json.WriteEndObject();
            json.WriteEndArray();
        });
}
