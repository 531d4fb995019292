using System.Text.Json;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>An element of a list.</summary>
internal readonly record struct Element(ReadOnlyMemory<byte> Position, DotView Slot);

/// <summary>The order of a list's elements, and its changes.</summary>
/// <remarks>
/// A move changes only the position of an element, so a concurrent change inside it is kept, and two moves do not duplicate it. Source:
/// Kleppmann, "Moving Elements in List CRDTs", 2020.
/// </remarks>
internal static class Lists
{
    private static readonly Comparer<ReadOnlyMemory<byte>> ByBytes =
        Comparer<ReadOnlyMemory<byte>>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    /// <summary>The elements in their order. Of concurrent moves, that with the greatest dot counts.</summary>
    public static List<Element> ElementsOf(DotView list)
    {
        var elements = new List<Element>();
        foreach ((ReadOnlyMemory<byte> name, DotView slot) in list.Children())
        {
            if (slot.Exists)
                elements.Add(new(slot.HasBookkeeping && slot[Part.Position].Own is [.., var moved] ? moved.Content.Payload : name, slot));
        }

        return [.. elements.OrderBy(static element => element.Position, ByBytes)];
    }

    /// <param name="index">0 to the number of elements.</param>
    /// <param name="depth">The nesting of the list's slot.</param>
    public static void Insert(Draft draft, DotView list, List<Element> elements, int index, IEnumerable<JsonElement> values, int depth) =>
        Insert(draft, list, elements, index, values, (slot, value) => ValueWriter.Write(draft, slot, value, depth + 1));

    /// <param name="write">Writes a value into its new slot.</param>
    public static void Insert<T>(
        Draft draft, DotView list, List<Element> elements, int index, IEnumerable<T> values, Action<DotView, T> write)
    {
        ReadOnlyMemory<byte> left = PositionAt(elements, index - 1);
        foreach (T value in values)
        {
            left = draft.PositionBetween(left, PositionAt(elements, index));
            write(list[left.Span], value);
        }
    }

    /// <param name="others">The elements without the moved one.</param>
    /// <param name="index">0 to their number.</param>
    public static void Move(Draft draft, DotView slot, List<Element> others, int index)
    {
        draft.Drop(slot[Part.Position].All);
        draft.AddBookkeeping(slot[Part.Position], draft.PositionBetween(PositionAt(others, index - 1), PositionAt(others, index)));
    }

    private static ReadOnlyMemory<byte> PositionAt(List<Element> elements, int index) =>
        index >= 0 && index < elements.Count ? elements[index].Position : default;
}
