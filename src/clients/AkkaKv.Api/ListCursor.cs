using AkkaKv.Api.Spelling;

namespace AkkaKv.Api;

/// <summary>The cursor of a listing as text.</summary>
internal static class ListCursor
{
    /// <summary>The cursor of the page after this one, in either order. A sorted one is 'k' and a key in hexadecimal digits.</summary>
    public static string? Of(KeyList page) =>
        page.NextFrom.IsEmpty ? CursorText.Format(page.NextCursor) : $"k{Convert.ToHexString(page.NextFrom.Span)}";

    /// <summary>A page with this cursor; null when the text is none.</summary>
    public static KeyList? PageOf(IReadOnlyList<EntryKey> keys, string? text) =>
        CursorText.TryParse(text, out ulong cursor) ? new KeyList(keys, cursor)
        : text is ['k', _, _, ..] && text.Length % 2 == 1 && text.Skip(1).All(char.IsAsciiHexDigit)
            ? new KeyList(keys, null) { NextFrom = Convert.FromHexString(text.AsSpan(1)) }
            : null;

    /// <summary>Continues a query at a cursor; null when the text is no cursor of the query's order.</summary>
    public static KeyQuery? Continue(KeyQuery query, string text) =>
        PageOf([], text) is { } page && query.Sorted != page.NextFrom.IsEmpty ? query.After(page) : null;
}
