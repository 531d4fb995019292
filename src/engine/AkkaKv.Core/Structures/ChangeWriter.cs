using System.Text.Json;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Applies the changes of commands to the entries from which their value was read.</summary>
/// <remarks>Invariant: the entries are those that the same changes make as an update, so both merge alike.</remarks>
internal sealed class ChangeWriter(Draft draft)
{
    public void Apply(IReadOnlyList<Change> changes)
    {
        for (int index = 0; index < changes.Count; index++)
        {
            switch (changes[index])
            {
                case Change.Removal when draft.Root.Exists: Clear(draft.Root); break;
                case Change.Expiry(var field, var at): Expire(SlotOf(field), at); break;
                case Change.Increment increment: Increment(increment, index); break;
                case Change.Members members: WriteMembers(members); break;
                case Change.Fields fields: WriteFields(fields); break;
                case Change.Trim trim: Trim(trim); break;
                case Change.Push or Change.Splice: Splice(changes[index]); break;
                default: break; // There is nothing to remove.
            }

            draft.Commit();
        }
    }

    private DotView SlotOf(byte[]? field) => field is null ? draft.Root : draft.Root[Part.Map][BinaryText.EncodeToUtf8(field)];

    private void Clear(DotView slot) => Slots.Clear(draft, slot, Slots.Everything);

    private void Expire(DotView slot, long? atMillis) =>
        Slots.Expire(draft, slot, atMillis is { } end ? Math.Max(end, draft.TrustedNowMillis) : 0);

    private void Increment(Change.Increment increment, int index)
    {
        DotView counter = SlotOf(increment.Field)[Part.Counter];
        draft.Create(counter);
        if (!Counters.TryAdd(draft, counter, increment.By))
            throw new RefusedException(UpdateErrors.Overflow(index, UpdateWriter.PathOf(increment.Field)));
    }

    private void WriteMembers(Change.Members members)
    {
        DotView set = draft.Root[Part.Set];
        draft.Create(set);
        foreach (byte[] name in members.Names)
        {
            DotView member = set[BinaryText.EncodeToUtf8(name)];
            draft.Drop(member.All);
            if (members.Adds)
                draft.Add(member);
        }
    }

    private void WriteFields(Change.Fields fields)
    {
        bool isSorted = fields.Type == CollectionType.SortedSet;
        DotView map = MapOf(draft.Root);
        if (fields.Type != CollectionType.Hash)
            map = MapOf(map[isSorted ? CollectionReader.SortedName : CollectionReader.StreamName]);
        foreach ((byte[] name, Item? item) in fields.Items)
        {
            DotView slot = map[BinaryText.EncodeToUtf8(name)];
            Clear(slot);
            if (item is not null && isSorted && double.IsFinite(item.Score))
                draft.Add(slot[Part.Register], Request.Digits(item.Score));
            else if (item is not null && isSorted)
                draft.Add(slot[Part.Register], JsonOf(item.Score));
            else if (item is not null)
                Write(draft, slot, item);
        }
    }

    private void Trim(Change.Trim trim)
    {
        DotView rows = draft.Root[Part.Map][CollectionReader.StreamName][Part.Map];
        foreach (DotView run in new NameOrder(rows).Slices(trim.Start, trim.Start + trim.Count)!)
            Slots.DropUnread(draft, run);
    }

    private DotView MapOf(DotView slot)
    {
        DotView map = slot[Part.Map];
        if (!map.Exists)
            Clear(slot);
        draft.Create(map);
        return map;
    }

    private void Splice(Change change)
    {
        DotView list = draft.Root[Part.List];
        var elements = new NameOrder(list);
        draft.Create(list);
        List<ListRange> ranges =
            change is Change.Push push ? [new(push.IsAtFront ? 0 : elements.Count, 0, push.Added)] : ((Change.Splice)change).Ranges;
        foreach ((int at, int removed, List<Item> added) in ranges)
        {
            Lists.Remove(draft, list, elements, at, removed);
            Lists.Insert(draft, list, elements, at + removed, added, Write);
        }
    }

    private static void Write(Draft draft, DotView slot, Item item)
    {
        if (item is { IsCounter: false, Json: null, ExpiresAt: null })
        {
            byte[] text = BinaryText.IsPrintable(item.Value) ? item.Value : BinaryText.EncodeToUtf8(item.Value);
            draft.Add(slot[Part.Register], JsonString.TryQuote(text) ?? JsonOf(item));
        }
        else if (item is { IsCounter: true, ExpiresAt: null } && Request.TryParseInteger(item.Value, out long start))
        {
            draft.Add(slot[Part.Counter]);
            Counters.Begin(draft, slot[Part.Counter], start);
        }
        else
        {
            // A copied item may be any document.
            using JsonDocument value = Notation.Parse(JsonOf(item));
            ValueWriter.Write(draft, slot, value.RootElement, depth: 1);
        }
    }

    // The stored form of a register is a JSON scalar.
    private static byte[] JsonOf(Item item) => Notation.Write(json => CollectionWriter.WriteItem(json, item)).ToArray();

    private static byte[] JsonOf(double score) => Notation.Write(json => CollectionWriter.WriteScore(json, score)).ToArray();
}
