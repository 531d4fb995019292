using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Shows entries as the value that commands see. <see cref="ChangeWriter"/> writes their changes back.</summary>
/// <remarks>A document or a conflict has no type of Redis, so commands see its JSON.</remarks>
internal sealed class CommandView(DotView root) : IStoredEntries
{
    // Commands can only copy, expire or delete a larger value without a type, so it is not rendered in advance.
    private const int RenderedEntriesMax = 1024;

    // In a register, only a few entries keep a container in existence.
    private const int EmptyEntriesMax = 4;

    /// <returns>Null for a collection without items.</returns>
    /// <exception cref="RedisException">A scalar is malformed.</exception>
    public object? Decode()
    {
        long? expiresAt = Slots.ExpiryOf(root) is not 0 and var end ? end : null;
        (Part type, DotView content) = TypeOf(root);
        if (type == Part.Counter)
            return StoredValue.Of(CounterOf(content), expiresAt);
        RangeSummary summary = root.Summary;
        if (SourceOf(type, content, summary) is { } source)
            return StoredValue.Of(new Collection(source.Type, source), expiresAt, entries: this);
        return summary.Live > RenderedEntriesMax
            ? new StoredValue(default, ContentTypes.Structured, expiresAt) { UnreadBytes = summary.LiveBytes, Entries = this }
            : StoredValue.Of(Render(), ContentTypes.Structured, expiresAt);
    }

    public ReadOnlyMemory<byte> Render() => Render(root);

    /// <summary>True for a collection without items, which is a value, but no key of Redis.</summary>
    public static bool IsEmpty(DotView slot) => slot.Summary.Live <= EmptyEntriesMax && SourceOf(slot) is { Count: 0 };

    /// <returns>Null when the slot has no collection of Redis.</returns>
    public static EntrySource? SourceOf(DotView slot)
    {
        (Part type, DotView content) = TypeOf(slot);
        return SourceOf(type, content, slot.Summary);
    }

    /// <param name="summary">That of the content, or of its slot.</param>
    /// <returns>Null when the content is no collection of Redis.</returns>
    public static EntrySource? SourceOf(Part type, DotView content, in RangeSummary summary)
    {
        EntrySource? source = type switch
        {
            Part.List => new(CollectionType.List, content, summary.LiveBytes),
            Part.Set => new(CollectionType.Set, content, summary.LiveBytes),
            Part.Map => new(CollectionType.Hash, content, summary.LiveBytes),
            _ => null,
        };
        if (source is { Type: CollectionType.Hash, Count: 1 })
        {
            if (MapOf(content[CollectionReader.SortedName]) is { } scores)
                source = new(CollectionType.SortedSet, scores, summary.LiveBytes);
            else if (MapOf(content[CollectionReader.StreamName]) is { } fields && HasStreamHead(fields))
                source = new(CollectionType.Stream, fields, summary.LiveBytes);
        }

        // A name that a command cannot spell could never be removed, so such a value is no collection.
        return source is null || summary.ForeignNameAt == source.Container.Path.Length
            || (source.Type == CollectionType.SortedSet && source.ByScore.Count != source.Count)
                ? null
                : source;
    }

    public static Item ItemOf(DotView slot)
    {
        if (JsonString.TryUnquote(Scalars.OnlyOf(slot).Span, out ReadOnlySpan<byte> text))
            return new Item(BinaryText.Decode(text));
        Item item = TypeOf(slot) is (Part.Counter, var counter)
            ? CounterOf(counter)
            : CollectionReader.Parse(Render(slot), CollectionReader.ItemOf);
        return Slots.ExpiryOf(slot) is not 0 and var end ? item with { ExpiresAt = end } : item;
    }

    /// <returns>The default for a slot with values of several types.</returns>
    private static (Part Type, DotView Content) TypeOf(DotView slot)
    {
        if (slot.OnlyPart() is (not Part.UpdateIds, { Exists: true }) usual)
            return usual;
        ((Part, DotView) only, int count) = (default, 0);
        foreach ((Part part, DotView view) in slot.Parts())
            (only, count) = part != Part.UpdateIds && view.Exists ? ((part, view), count + 1) : (only, count);
        return count == 1 ? only : default;
    }

    private static bool HasStreamHead(DotView fields) => fields[CollectionReader.StreamHeadName] is { Exists: true } head
        && head[Part.Register].Exists && CollectionReader.IsStreamHead(ItemOf(head).Value);

    private static DotView? MapOf(DotView slot) =>
        slot.Count > 0 && Slots.ExpiryOf(slot) == 0 && TypeOf(slot) is (Part.Map, var map) ? map : null;

    private static ReadOnlyMemory<byte> Render(DotView slot) =>
        slot.Summary is { Live: > 1, LiveBytes: > StructureLimits.WalkedBytesMax and var bytes }
            ? throw RedisException.Of(UpdateErrors.WalksTooMuch(bytes))
            : ValueReader.Read(slot);

    private static Item CounterOf(DotView counter) =>
        new(Request.Digits(CounterRuns.ValueOf(counter))) { IsCounter = true };
}
