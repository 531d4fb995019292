using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Turns entries into the value that commands see. <see cref="ChangeWriter"/> writes their changes back.</summary>
/// <remarks>A document or a conflict has no type of Redis, so commands see its JSON.</remarks>
internal static class CommandView
{
    /// <returns>Null for a collection without items.</returns>
    /// <exception cref="RedisException">A scalar is malformed.</exception>
    public static StoredValue? Of(DotView root)
    {
        long? expiresAt = Slots.ExpiryOf(root) is not 0 and var end ? end : null;
        (Part type, DotView content) = TypeOf(root);
        if (type == Part.Counter)
            return StoredValue.Of(CounterOf(content), expiresAt);
        if (CollectionOf(type, content) is not { } collection)
            return StoredValue.Of(ValueReader.Read(root), ContentTypes.Structured, expiresAt);
        return StoredValue.Of(collection, expiresAt) is { } value ? value with { Render = () => ValueReader.Read(root) } : null;
    }

    private static Collection? CollectionOf(Part type, DotView content) => type switch
    {
        Part.List => new(CollectionType.List, new ArraySource([.. Lists.ElementsOf(content).Select(one => new Member([], ItemOf(one.Slot)))])),
        Part.Set => MembersOf(CollectionType.Set, content, static _ => new Item([])),
        Part.Map when InnerOf(content, CollectionReader.StreamName) is { } fields => MembersOf(CollectionType.Stream, fields, ItemOf),
        Part.Map when InnerOf(content, CollectionReader.SortedName) is { } scores =>
            MembersOf(CollectionType.SortedSet, scores, ScoredItemOf),
        Part.Map => MembersOf(CollectionType.Hash, content, ItemOf),
        _ => null,
    };

    /// <returns>The default for a slot with values of several types.</returns>
    private static (Part Type, DotView Content) TypeOf(DotView slot) =>
        slot.Parts().Where(static one => one.View.Exists).ToArray() is [var only] ? only : default;

    private static DotView? InnerOf(DotView map, ReadOnlySpan<byte> name) =>
        map[name] is { Exists: true } slot && Slots.ExpiryOf(slot) == 0 && TypeOf(slot) is (Part.Map, var scores)
        && !map.Children().Where(static one => one.View.Exists).Skip(1).Any()
            ? scores
            : null;

    // A name that a command cannot spell could never be removed, so such a value is no collection.
    private static Collection? MembersOf(CollectionType type, DotView container, Func<DotView, Item?> itemOf)
    {
        var members = new List<Member>();
        foreach ((ReadOnlyMemory<byte> stored, DotView slot) in container.Children().Where(static one => one.View.Exists))
        {
            byte[] name = BinaryText.Decode(stored.ToArray());
            if (!stored.Span.SequenceEqual(BinaryText.EncodeToUtf8(name)) || itemOf(slot) is not { } item)
                return null;
            members.Add(new(name, item));
        }

        return new Collection(type, new ArraySource([.. members]));
    }

    private static Item ItemOf(DotView slot)
    {
        if (Scalars.OnlyOf(slot).Span is [(byte)'"', .. var text, (byte)'"'] && !text.Contains((byte)'\\'))
            return new Item(BinaryText.Decode(text.ToArray()));
        Item item = TypeOf(slot) is (Part.Counter, var counter)
            ? CounterOf(counter)
            : CollectionReader.Parse(ValueReader.Read(slot), CollectionReader.ItemOf);
        return Slots.ExpiryOf(slot) is not 0 and var end ? item with { ExpiresAt = end } : item;
    }

    private static Item? ScoredItemOf(DotView slot) =>
        Scalars.OnlyOf(slot) is var only && Scalars.IsNumber(only) && Score.TryParse(only.ToArray(), out double score)
            ? new Item([]) { Score = score }
            : CollectionReader.Parse(ValueReader.ReadWithExpiry(slot), CollectionReader.ScoredItemOf);

    private static Item CounterOf(DotView counter) =>
        new(Encoding.ASCII.GetBytes(Counters.ValueOf(counter).ToString(CultureInfo.InvariantCulture))) { IsCounter = true };
}
