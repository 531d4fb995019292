using System.Globalization;
using System.Text;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The slot that a JSON Pointer (RFC 6901) names.</summary>
/// <param name="Slot">Empty for an index just past the end of a list.</param>
/// <param name="Container">The map or the list that holds it; null for the root.</param>
/// <param name="Elements">Those of the container, if it is a list.</param>
internal sealed record Location(DotView Slot, DotView? Container, NameOrder? Elements, int Index, int Depth)
{
    /// <summary>The maps on the way that do not exist.</summary>
    public IReadOnlyList<DotView> MissingMaps { get; init; } = [];

    public bool IsPastEnd => Index == Elements?.Count;

    /// <summary>A token names an element where the slot has a list, and otherwise a field.</summary>
    /// <returns>Null when a list has no such index.</returns>
    public static Location? Find(DotView root, string[] tokens)
    {
        var found = new Location(root, null, null, 0, 0);
        foreach (string token in tokens)
        {
            if (found.IsPastEnd)
                return null;
            (DotView list, DotView map) = (found.Slot[Part.List], found.Slot[Part.Map]);
            NameOrder? elements = list.Exists ? new NameOrder(list) : null;
            if (elements is not null && IndexOf(token, elements.Count) is { } index)
            {
                DotView slot = index < elements.Count ? elements[index].Slot : list[[]];
                found = found with { Slot = slot, Container = list, Elements = elements, Index = index, Depth = found.Depth + 1 };
            }
            else if (elements is not null && !map.Exists)
            {
                return null;
            }
            else
            {
                found = new Location(FieldOf(map, token), map, null, 0, found.Depth + 1)
                {
                    MissingMaps = map.Exists ? found.MissingMaps : [.. found.MissingMaps, map],
                };
            }
        }

        return found;
    }

    /// <summary>Without a field of its own name, a token may name one as a read shows it: <c>$$set</c>.</summary>
    public static DotView FieldOf(DotView map, string token) =>
        map[Encoding.UTF8.GetBytes(token)] is var field && token is ['$', '$', ..] && !field.Exists
        && map[Encoding.UTF8.GetBytes(Notation.Unescape(token))] is { Exists: true } shown
            ? shown
            : field;

    /// <returns>Null when the text is no pointer.</returns>
    public static string[]? TokensOf(string pointer)
    {
        bool hasBadEscape = pointer.Split('~').Skip(1).Any(static rest => rest is not ['0' or '1', ..]);
        return pointer is not ("" or ['/', ..]) || hasBadEscape
            ? null
            : [.. pointer.Split('/').Skip(1).Select(static token => token.Replace("~1", "/").Replace("~0", "~"))];
    }

    /// <returns>0 to the length; null for other tokens.</returns>
    public static int? IndexOf(string token, int length)
    {
        if (token == "-")
            return length;
        bool isNumber = int.TryParse(token, NumberStyles.None, CultureInfo.InvariantCulture, out int index);
        return isNumber && index <= length && token == index.ToString(CultureInfo.InvariantCulture) ? index : null;
    }
}
