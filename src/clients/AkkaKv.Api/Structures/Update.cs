using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Structures;

/// <summary>
/// Operations on the structured value of one key. They take effect together or not at all. See docs/concepts/structures.md.
/// </summary>
/// <remarks>
/// A path is a JSON Pointer (RFC 6901): "" for the whole value, "/items/0" for a part. Each method adds an operation and returns this
/// update. Not for several threads.
/// </remarks>
public sealed class Update
{
    /// <summary>The most operations of an update.</summary>
    public const int OperationsMax = 128;

    /// <summary>The longest <see cref="Id"/>.</summary>
    public const int IdCharsMax = 64;

    private readonly JsonArray _operations = [];

    /// <summary>How long a key remembers the <see cref="Id"/> of an update, at least.</summary>
    public static TimeSpan IdLifetime { get; } = TimeSpan.FromMinutes(10);

    /// <summary>Names the update among those of its key, so that it can be repeated after an unknown outcome. Null for none.</summary>
    /// <remarks>One from <see cref="RequestId.New()"/> never counts twice, however late the repetition is.</remarks>
    public string? Id { get; init; }

    /// <summary>
    /// The context of a read or of an earlier update; the update runs after all writes that it covers. With that of a read, it removes and
    /// replaces only what the read has shown. Null runs it against what the owner holds.
    /// </summary>
    public CausalContext? Context { get; init; }

    /// <summary>Replaces a value, and creates the maps that lead to it.</summary>
    public Update Set(string path, JsonNode? value) => With("set", path, ("value", value?.DeepClone()));

    /// <summary>Removes a field or an element, if it exists.</summary>
    public Update Unset(string path) => With("unset", path);

    /// <summary>Replaces a field or an element. The update is refused if it does not exist.</summary>
    public Update Replace(string path, JsonNode? value) => With("replace", path, ("value", value?.DeepClone()));

    /// <summary>Removes a field or an element. The update is refused if it does not exist.</summary>
    public Update Remove(string path) => With("remove", path);

    /// <summary>Applies a JSON Merge Patch (RFC 7396).</summary>
    public Update Merge(string path, JsonNode? patch) => With("merge", path, ("value", patch?.DeepClone()));

    /// <summary>Refuses the update unless the owner holds this value.</summary>
    public Update Test(string path, JsonNode? value) => With("test", path, ("value", value?.DeepClone()));

    /// <summary>Adds to a counter. The result is its new value at the owner.</summary>
    public Update Increment(string path, long by = 1) => With("increment", path, ("by", by));

    /// <summary>Removes the increments that the owner holds.</summary>
    public Update Reset(string path) => With("reset", path);

    /// <summary>Adds members to a set. The result is the number of new ones.</summary>
    public Update Include(string path, params IEnumerable<string> members) => With("include", path, ("values", ArrayOf(members)));

    /// <summary>Removes members from a set; a concurrent addition wins. The result is the number of removed ones.</summary>
    public Update Exclude(string path, params IEnumerable<string> members) => With("exclude", path, ("values", ArrayOf(members)));

    /// <summary>Switches a flag on. That wins against a concurrent <see cref="Disable"/>.</summary>
    public Update Enable(string path) => With("enable", path);

    /// <summary>Switches a flag off.</summary>
    public Update Disable(string path) => With("disable", path);

    /// <summary>Adds an element at an end of a list. The result is the list's new length.</summary>
    public Update Push(string path, JsonNode? value, bool front = false) =>
        With("push", path, ("values", new JsonArray(value?.DeepClone())), ("front", front));

    /// <summary>Removes the element at an end of a list. The result is an array with that element, or an empty one.</summary>
    public Update Pop(string path, bool front = false) => With("pop", path, ("front", front));

    /// <summary>Inserts an element into a list that exists. The path ends with the element's index.</summary>
    public Update Insert(string path, JsonNode? value) => With("add", path, ("value", value?.DeepClone()));

    /// <summary>
    /// Replaces elements of a list from an index on. The index refers to the list that the <see cref="Context"/> has read, which had this
    /// length. The update is refused if one of its elements was removed or moved since.
    /// </summary>
    public Update Splice(string path, int length, int index, int removed, params IEnumerable<JsonNode?> values)
    {
        JsonArray range = [(JsonNode)index, (JsonNode)removed, .. values.Select(static value => value?.DeepClone())];
        return With("splice", path, ("length", length), ("ranges", new JsonArray(range)));
    }

    /// <summary>Moves a value. Within one list, it keeps concurrent changes of the element.</summary>
    public Update Move(string from, string path) => With("move", path, ("from", from));

    /// <summary>Lets a value expire after this time. With the path "", this works on a plain value too.</summary>
    /// <remarks>Null and <see cref="TimeSpan.MaxValue"/> remove its expiry.</remarks>
    public Update Expire(string path, TimeSpan? timeToLive) =>
        With("expire", path, ("ttl", timeToLive is { } life && life != TimeSpan.MaxValue ? DurationText.Format(life) : null));

    /// <summary>The update as a write, for the cluster client.</summary>
    public PutRequest ToPut() => new(Notation.Write(WriteTo), ContentTypes.Update, Context);

    /// <summary>True when a write that runs twice has no hidden effect: it has a plain value, or is an update with an id.</summary>
    internal static bool MayRepeat(PutRequest put) =>
        put.ContentType == ContentTypes.Update ? IdOf(put.Value) is not null : put.ContentType != ContentTypes.Structured;

    /// <summary>True when an update changes nothing but the expiry of its key.</summary>
    internal static bool IsOnlyExpiry(PutRequest put) => BodyHolds(put, static body =>
        (body.ValueKind == JsonValueKind.Object ? body.GetProperty("operations") : body).EnumerateArray()
        .All(static one => one.GetProperty("op").ValueEquals("expire") && one.GetProperty("path").ValueEquals("")));

    /// <summary>The id in the body of an update; null for none.</summary>
    internal static string? IdOf(ReadOnlyMemory<byte> update)
    {
        string? id = null;
        return BodyHolds(new PutRequest(update), body =>
            body.ValueKind == JsonValueKind.Object && body.TryGetProperty("id", out JsonElement text)
            && (id = text.GetString()) is not null)
            ? id
            : null;
    }

    /// <summary>Gives a write the id that its request has beside the body.</summary>
    /// <returns>The write of a strong key stays as it is, because its request takes the id.</returns>
    internal static KvResult<PutRequest> AddId(PutRequest put, EntryKey key, string? id)
    {
        if (id is null)
            return put;
        bool isUpdate = put.ContentType == ContentTypes.Update;
        if (isUpdate && IdOf(put.Value) is { } own)
            return own == id ? put : UpdateErrors.TwoIds();
        return StrongNames.IsStrong(key.Bucket) ? put : isUpdate ? put with { Value = WithId(put.Value, id) } : RequestId.NotKept;
    }

    // A malformed body stays malformed, for its owner to refuse.
    private static ReadOnlyMemory<byte> WithId(ReadOnlyMemory<byte> update, string id)
    {
        byte[] member = [.. "{\"id\":\""u8, .. JsonEncodedText.Encode(id).EncodedUtf8Bytes, .. "\","u8];
        return update.Span.TrimStart(" \t\r\n"u8) switch
        {
            [(byte)'{', .. var members] => (byte[])[.. member, .. members],
            _ when BodyHolds(new PutRequest(update), static body => body.ValueKind == JsonValueKind.Array) =>
                (byte[])[.. member, .. "\"operations\":"u8, .. update.Span, (byte)'}'],
            _ => update,
        };
    }

    private static bool BodyHolds(PutRequest put, Func<JsonElement, bool> holds)
    {
        try
        {
            using JsonDocument body = Notation.Parse(put.Value);
            return holds(body.RootElement);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            return false;
        }
    }

    private static JsonArray ArrayOf(IEnumerable<string> members) => [.. members.Select(static member => (JsonNode)member)];

    private void WriteTo(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        if (Id is not null)
            json.WriteString("id", Id);
        json.WritePropertyName("operations");
        _operations.WriteTo(json);
        json.WriteEndObject();
    }

    private Update With(string name, string path, params ReadOnlySpan<(string Name, JsonNode? Value)> members)
    {
        ArgumentNullException.ThrowIfNull(path);
        var operation = new JsonObject { ["op"] = name, ["path"] = path };
        foreach ((string member, JsonNode? value) in members)
            operation[member] = value;
        _operations.Add((JsonNode)operation);
        return this;
    }
}
