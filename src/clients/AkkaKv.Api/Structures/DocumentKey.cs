using System.Text.Json;
using System.Text.Json.Nodes;

namespace AkkaKv.Api.Structures;

/// <summary>A key with any structured value.</summary>
public sealed class DocumentKey
{
    private readonly IKeyValueStore _store;
    private readonly EntryKey _key;
    private readonly RequestOptions? _options;

    internal DocumentKey(IKeyValueStore store, EntryKey key, RequestOptions? options) => (_store, _key, _options) = (store, key, options);

    /// <summary>Reads the value; null when there is none. A plain value beside it is <see cref="KvErrorCode.UpdateFailed"/>.</summary>
    public ValueTask<KvResult<Observed<JsonNode?>>> GetAsync(CancellationToken cancellationToken = default) =>
        ReadAsync("structured value", static _ => true, NodeOf, null, cancellationToken);

    /// <summary>Reads only the value at a JSON Pointer; null when there is none.</summary>
    public async ValueTask<KvResult<Observed<JsonNode?>>> GetAtAsync(string path, CancellationToken cancellationToken = default)
    {
        KvResult<EntrySnapshot> read =
            await PartReads.AssembleAsync(_store, _key, path, _options, Array.MaxLength, cancellationToken).ConfigureAwait(false);
        if (!read.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return error;
        if (HasPlainValue(entry))
            return UpdateErrors.OtherType(_key, "structured value");
        using JsonDocument? value = entry.Siblings is [{ Value.IsEmpty: false } only] ? Notation.Parse(only.Value) : null;
        return new Observed<JsonNode?>(value is null ? null : NodeOf(value.RootElement), entry.Context);
    }

    /// <summary>Runs an update. The result has one value for each operation.</summary>
    public ValueTask<KvResult<Observed<JsonArray>>> UpdateAsync(Update update, CancellationToken cancellationToken = default) =>
        RunAsync(update, static results => NodeOf(results)!.AsArray(), cancellationToken);

    internal static JsonNode? NodeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => JsonObject.Create(value.Clone()),
        JsonValueKind.Array => JsonArray.Create(value.Clone()),
        _ => JsonValue.Create(value.Clone()),
    };

    /// <summary>Reads a value that is an object with one reserved name.</summary>
    internal ValueTask<KvResult<Observed<T>>> ReadAsync<T>(
        string name, Func<JsonElement, T> read, T absent, CancellationToken cancellation) =>
        ReadAsync(
            name[1..],
            value => value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out _),
            value => read(value.GetProperty(name)),
            absent,
            cancellation);

    internal async ValueTask<KvResult<Observed<T>>> ReadAsync<T>(
        string type, Func<JsonElement, bool> fits, Func<JsonElement, T> read, T absent, CancellationToken cancellation)
    {
        KvResult<EntrySnapshot> result = await _store.GetAsync(_key, _options, cancellation).ConfigureAwait(false);
        if (!result.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return error;
        if (!entry.Found)
            return new Observed<T>(absent, entry.Context);
        using JsonDocument? value = entry.Siblings is [{ ContentType: ContentTypes.Structured } only] ? Notation.Parse(only.Value) : null;
        return value is not null && fits(value.RootElement)
            ? new Observed<T>(read(value.RootElement), entry.Context)
            : UpdateErrors.OtherType(_key, type);
    }

    /// <summary>Reads a page of a collection of this kind.</summary>
    internal async ValueTask<KvResult<Observed<T>>> ReadAsync<T>(
        PartKind kind, PartQuery query, Func<ValuePart, T> read, CancellationToken cancellation)
    {
        KvResult<EntrySnapshot> result = await PartReads.ReadAsync(_store, _key, query, _options, cancellation).ConfigureAwait(false);
        if (!result.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            return error;
        return entry.Found && (entry.Part!.Kind != kind || HasPlainValue(entry))
            ? UpdateErrors.OtherType(_key, EnumText.Of(kind))
            : new Observed<T>(read(entry.Part!), entry.Context);
    }

    internal ValueTask<KvResult<Observed<long>>> CountAsync(PartKind kind, CancellationToken cancellation) =>
        ReadAsync(kind, new PartQuery { Limit = 0 }, static part => part.Count, cancellation);

    /// <summary>Runs an update, and reads its array of results.</summary>
    internal async ValueTask<KvResult<Observed<T>>> RunAsync<T>(Update update, Func<JsonElement, T> read, CancellationToken cancellation)
    {
        KvResult<WriteReceipt> result = await _store.UpdateAsync(_key, update, _options, cancellation).ConfigureAwait(false);
        if (!result.TryGetValue(out WriteReceipt? receipt, out KvError? error))
            return error;
        using JsonDocument results = Notation.Parse(receipt.Results);
        return new Observed<T>(read(results.RootElement), receipt.Context);
    }

    private static bool HasPlainValue(EntrySnapshot entry) => entry.Siblings.Any(static one => one.ContentType != ContentTypes.Structured);
}
