using System.Text;
using System.Text.Json;
using AkkaKv.Api.Structures;

namespace AkkaKv.Api.TypedJson;

/// <summary>Finds the stored element that each element of a new array was.</summary>
/// <remarks>
/// An unchanged element may be anywhere. A changed one must have kept its place, counted from either end, and its first member, which
/// must be unique in both arrays. Without that evidence an edit cannot be told from a replacement.
/// </remarks>
internal sealed class ElementMatch(UnloadedElements before, JsonElement[] after)
{
    private readonly StoredElement[] _stored = before.Elements;
    private readonly StoredElement?[] _origins = new StoredElement?[after.Length];
    private readonly bool[] _isMatched = new bool[before.Elements.Length];

    /// <returns>For each new element the stored one, or null for an added one. Null if unloaded data has no clear place.</returns>
    public StoredElement?[]? Run()
    {
        if (!MatchUnchanged())
            return null;
        MatchChanged();

        // If nothing was added, the other elements were removed.
        bool hasLeftData = _stored.Where((_, at) => !_isMatched[at]).Any(HasData);
        return hasLeftData && Array.Exists(_origins, static origin => origin is null) ? null : _origins;
    }

    private static bool HasData(StoredElement element) => element.Unloaded is { IsData: true };

    // Without the indentation, which depends on the depth.
    private static string TextOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Undefined ? "" : Encoding.UTF8.GetString(Notation.Write(value.WriteTo).Span);

    private bool MatchUnchanged()
    {
        ILookup<string, int> places = Enumerable.Range(0, after.Length).ToLookup(at => TextOf(after[at]), StringComparer.Ordinal);
        foreach (var same in Enumerable.Range(0, _stored.Length).GroupBy(at => TextOf(_stored[at].Loaded), StringComparer.Ordinal))
        {
            (int[] from, int[] to) = ([.. same], [.. places[same.Key]]);

            // Some of several elements that the type cannot tell apart are gone.
            if (to.Length > 0 && to.Length < from.Length && Array.Exists(from, at => HasData(_stored[at]))
                && !Array.TrueForAll(from, at => JsonElement.DeepEquals(_stored[at].Stored, _stored[from[0]].Stored)))
                return false;
            foreach ((int stored, int written) in from.Zip(to))
                Match(stored, written);
        }

        return true;
    }

    private void MatchChanged()
    {
        ILookup<string, int> places = Enumerable.Range(0, after.Length).ToLookup(at => IdOf(after[at]), StringComparer.Ordinal);
        foreach (var same in Enumerable.Range(0, _stored.Length).GroupBy(at => IdOf(_stored[at].Loaded), StringComparer.Ordinal))
        {
            // Inner arrays have no first member, so only one of them may change.
            bool hasId = same.Key is not "";
            if (same.Where(at => hasId || !_isMatched[at]).ToArray() is [var from] && !_isMatched[from]
                && places[same.Key].Where(at => hasId || _origins[at] is null).ToArray() is [var to] && _origins[to] is null
                && (from == to || _stored.Length - from == after.Length - to))
                Match(from, to);
        }
    }

    private string IdOf(JsonElement element)
    {
        JsonProperty[] members = element.ValueKind == JsonValueKind.Object ? [.. element.EnumerateObject().Take(2)] : [];
        return string.Concat(members.Take(members is [var first, _] && first.Name == before.Discriminator ? 2 : 1)
            .Select(static member => $"{member.Name}:{TextOf(member.Value)},"));
    }

    private void Match(int from, int to) => (_origins[to], _isMatched[from]) = (_stored[from], true);
}
