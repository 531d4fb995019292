using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>A key's value: a string, a counter, a collection, or a structured value that has no type of Redis.</summary>
/// <param name="Bytes">For a <see cref="Collection"/>: its JSON if it was read from that; else empty.</param>
/// <param name="ExpiresAt">Unix milliseconds; null for never.</param>
internal sealed record StoredValue(ReadOnlyMemory<byte> Bytes, string? ContentType = null, long? ExpiresAt = null)
{
    /// <summary>The content types of a collection that <see cref="Collection.IsWhole"/>: a RESP array.</summary>
    public const string Hash = "application/vnd.akkakv.redis-hash.v1";

    /// <inheritdoc cref="Hash"/>
    public const string List = "application/vnd.akkakv.redis-list.v1";

    /// <summary>Only for a structured value.</summary>
    public Collection? Collection { get; private init; }

    /// <summary>Set for a string that is stored as a counter.</summary>
    public Item? Counter { get; private init; }

    /// <summary>Set for a value that was read from the store's entries. A copy needs all that its items leave out.</summary>
    public IStoredEntries? Entries { get; init; }

    /// <summary>Set for a collection of which only this change is known. No command may follow it before its write.</summary>
    public Change? Addition { get; private init; }

    public bool IsString => ContentType is not (Hash or List or ContentTypes.Structured);

    public bool IsStructured => Counter is not null || ContentType == ContentTypes.Structured;

    /// <summary>The stored size of a value that has only <see cref="Entries"/>.</summary>
    public long UnreadBytes { get; init; }

    /// <summary>About its stored size.</summary>
    public long Size => Collection?.Bytes ?? (Bytes.Length + UnreadBytes);

    public string TypeName => (ContentType, Collection?.Type) switch
    {
        (Hash, _) or (_, CollectionType.Hash) => "hash",
        (List, _) or (_, CollectionType.List) => "list",
        (_, CollectionType.Set) => "set",
        (_, CollectionType.SortedSet) => "zset",
        (_, CollectionType.Stream) => "stream",
        (ContentTypes.Structured, _) => "structure",
        _ => "string",
    };

    /// <summary>A value of the store.</summary>
    /// <returns>Null for a collection without items, which Redis does not have.</returns>
    /// <exception cref="RedisException">A structured value is malformed.</exception>
    public static StoredValue? Of(ReadOnlyMemory<byte> bytes, string? contentType, long? expiresAt)
    {
        if (contentType != ContentTypes.Structured)
            return new(bytes, contentType, expiresAt);
        (Item? counter, Collection? collection) =
            CollectionReader.Parse(bytes, static json => (CollectionReader.CounterOf(json), CollectionReader.Read(json)));
        return counter is not null ? Of(counter, expiresAt)
            : collection?.Count == 0 ? null
            : new(bytes, contentType, expiresAt) { Collection = collection };
    }

    /// <summary>The one value that commands see of a key's concurrent ones.</summary>
    public static StoredValue? Of(IReadOnlyList<Sibling> siblings)
    {
        if (ChosenOf(siblings) is not { } chosen)
            return null;
        if (chosen.Entries is { } entries)
            return (StoredValue?)entries.Decode();

        // Concurrent HyperLogLogs have a join.
        ReadOnlyMemory<byte> bytes = chosen.Value;
        if (siblings.Count > 1 && HyperLogLog.Decode(bytes.Span) is { } sketch)
            bytes = siblings.Aggregate(sketch, static (join, one) => join.Join(HyperLogLog.Decode(one.Value.Span) ?? join)).Encode();
        return Of(bytes, chosen.ContentType, chosen.ExpiresAt?.ToUnixTimeMilliseconds());
    }

    /// <summary>Siblings are ordered by their tags, so every node chooses the same one when their times are equal.</summary>
    public static Sibling? ChosenOf(IReadOnlyList<Sibling> siblings) =>
        siblings is [var only] ? only : siblings.MaxBy(static sibling => sibling.WrittenAt);

    public static StoredValue Adding(Change addition) => new(default, ContentTypes.Structured) { Addition = addition };

    public static StoredValue Of(Item counter, long? expiresAt) => new(counter.Value, null, expiresAt) { Counter = counter };

    /// <returns>Null when the collection is empty.</returns>
    public static StoredValue? Of(Collection collection, long? expiresAt, IStoredEntries? entries = null) => collection switch
    {
        { Count: 0 } => null,
        { IsWhole: false } => new(default, ContentTypes.Structured, expiresAt) { Collection = collection, Entries = entries },
        { Type: CollectionType.List } => new(Reply.Bulks(collection.All.Select(static one => one.Item.Value)).Bytes, List, expiresAt),
        _ => new(Reply.Bulks(collection.All.SelectMany(static one => new[] { one.Name, one.Item.Value })).Bytes, Hash, expiresAt),
    };

    /// <returns>Null when the value is no collection.</returns>
    public Collection? AsCollection()
    {
        // A client of the HTTP API may have written anything with these content types.
        if (ContentType is not (Hash or List) || RequestParser.ReadAll(Bytes) is not [{ Parts: var parts }])
            return Collection;
        if (ContentType == List)
            return new Collection(CollectionType.List) { IsWhole = true }.Splice(0, 0, parts.Select(static part => new Item(part)));
        var hash = new Collection(CollectionType.Hash) { IsWhole = true };
        return parts.Length % 2 == 0 ? hash.With(parts.Chunk(2).Select(static pair => (pair[0], (Item?)new Item(pair[1])))) : null;
    }

    /// <summary>The bytes and the content type that write all of it.</summary>
    /// <exception cref="RedisException">It is too large for that.</exception>
    public (ReadOnlyMemory<byte> Bytes, string? ContentType) AsWhole() => this switch
    {
        { Counter: { } counter } => (Notation.Write(json => CollectionWriter.WriteItem(json, counter)), ContentTypes.Structured),
        { IsStructured: true, Bytes.IsEmpty: true, Size: > StructureLimits.WalkedBytesMax } =>
            throw RedisException.Of(UpdateErrors.WalksTooMuch(Size)),
        { Entries: { } entries } => (entries.Render(), ContentType),
        { Collection: { } changed, Bytes.IsEmpty: true } => (Notation.Write(json => CollectionWriter.Write(json, changed)), ContentType),
        _ => (Bytes, ContentType),
    };

    /// <summary>The write of all of it.</summary>
    public PutRequest ToPut()
    {
        (ReadOnlyMemory<byte> bytes, string? contentType) = AsWhole();
        return new PutRequest(bytes, contentType, Context: null, ExpiryTime());
    }

    public DateTimeOffset? ExpiryTime() => ExpiresAt is { } end ? DateTimeOffset.FromUnixTimeMilliseconds(end) : null;

    /// <summary>The changes that make this value of the one that was read. Unlike a whole value, they merge with concurrent ones.</summary>
    /// <param name="read">Null when the key was absent.</param>
    /// <param name="hasContext">The key was written before.</param>
    /// <returns>Null for a plain value, after a change of the type, and past the limits of an update in JSON.</returns>
    public IReadOnlyList<Change>? ChangesFrom(StoredValue? read, bool hasContext, int valueBytesMax)
    {
        // An owner of an earlier release runs 16 operations on its largest value. With its metadata, a value may be eight times its size.
        long operationsMax = Size > valueBytesMax
            ? Update.OperationsMax
            : Math.Clamp(2L * valueBytesMax / Math.Max(1, Size), 16, Update.OperationsMax);
        return (read is null || read.Collection?.Type == Collection?.Type) && ChangesFrom(read, hasContext) is { } changes
            && changes.Count <= operationsMax && changes.TrueForAll(UpdateWriter.CanWrite)
                ? changes
                : null;
    }

    /// <summary>The same without limits, for a write at the data. A collection always has changes.</summary>
    public List<Change>? ChangesFrom(StoredValue? read, bool hasContext)
    {
        // The owner's clock may disagree about an expiry. A value that has expired here must go there too. One that has expired there
        // refuses a new expiry, which would otherwise keep only this update's changes.
        bool isNew = read is null || Collection?.Follows(read.Collection) is false;
        List<Change> changes = isNew && hasContext ? [new Change.Removal()] : [];
        if (!isNew && read!.ExpiresAt is { } end && end != ExpiresAt)
            changes.Add(new Change.Expiry(Field: null, ExpiresAt));
        if (Collection is not null && isNew)
            Collection.AddAllTo(changes);
        else if (Collection is not null)
            Collection.AddChangesTo(changes);
        else if (Counter is null)
            return IsStructured && read is not null && this == read with { ExpiresAt = ExpiresAt } ? changes : null;
        else if (isNew && Request.TryParseInteger(Counter.Value, out long start))
            changes.Add(new Change.Increment(Field: null, start));
        else if (!ReferenceEquals(read?.Counter, Counter) && !MemberEdit.TryAddSteps(changes, field: null, read?.Counter, Counter))
            return null;
        return changes;
    }
}
