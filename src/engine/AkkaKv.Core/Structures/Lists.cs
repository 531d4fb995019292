using System.Text.Json;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The changes of a list. <see cref="NameOrder"/> has its order.</summary>
/// <remarks>
/// A move changes only the position of an element, so a concurrent change inside it is kept, and two moves do not duplicate it. Source:
/// Kleppmann, "Moving Elements in List CRDTs", 2020.
/// </remarks>
internal static class Lists
{
    /// <param name="index">0 to the number of elements.</param>
    /// <param name="depth">The nesting of the list's slot.</param>
    public static void Insert(Draft draft, DotView list, NameOrder? elements, int index, IEnumerable<JsonElement> values, int depth) =>
        Insert(draft, list, elements, index, values, (_, slot, value) => ValueWriter.Write(draft, slot, value, depth + 1));

    /// <param name="elements">Null for a new list.</param>
    /// <param name="write">Writes a value into its new slot.</param>
    public static void Insert<T>(
        Draft draft, DotView list, NameOrder? elements, int index, IEnumerable<T> values, Action<Draft, DotView, T> write)
    {
        if (!values.Any())
            return;
        ReadOnlyMemory<byte> left = elements?[index - 1].Key ?? default, right = elements?[index].Key ?? default;
        DotView empty = list.Slice(0, 0); // A new position has no entries to search for.

        // A leader fills the front from the right, where its positions need no further level.
        bool isBackward = left.IsEmpty && !right.IsEmpty && draft.Dot.Writer == OrderBallot.Writer;
        foreach (T value in isBackward ? values.Reverse() : values)
        {
            ReadOnlyMemory<byte> position = draft.PositionBetween(left, right);
            (left, right) = isBackward ? (left, position) : (position, right);
            write(draft, empty[position.Span], value);
        }
    }

    /// <summary>Removes all entries of adjacent elements.</summary>
    public static void Remove(Draft draft, DotView list, NameOrder elements, int start, int count)
    {
        if (count > Slots.WalkedEntriesMax && Slots.MayDropUnread(draft, Part.List, list)
            && elements.Slices(start, start + count) is { } all)
        {
            foreach (DotView slice in all)
                Slots.DropUnread(draft, slice);
            return;
        }

        foreach (Element element in count == 0 ? [] : elements.From(start).Take(count))
            Slots.Clear(draft, element.Slot, Slots.Everything);
    }

    /// <summary>Of concurrent moves, that with the greatest dot counts.</summary>
    public static ReadOnlySpan<byte> PositionOf(DotView slot) =>
        slot[Part.Position].Own is [.., var moved] ? moved.Content.Payload.Span : EntryPath.EndOf(slot.Path.Span).Name;

    /// <param name="to">The index among the other elements.</param>
    public static void Move(Draft draft, NameOrder elements, int from, int to)
    {
        DotView position = elements[from].Slot[Part.Position];
        draft.Drop(position.All);
        draft.AddBookkeeping(position, draft.PositionBetween(OtherAt(to - 1), OtherAt(to)));

        ReadOnlyMemory<byte> OtherAt(int index) => elements[index < from ? index : index + 1].Key;
    }
}
