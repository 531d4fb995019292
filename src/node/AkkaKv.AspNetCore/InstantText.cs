using System.Globalization;

namespace AkkaKv.AspNetCore;

/// <summary>Points in time in headers.</summary>
internal static class InstantText
{
    private static readonly string[] IsoFormats =
    [
        "yyyy-MM-dd'T'HH:mm:ssK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK",
    ];

    /// <summary>ISO 8601 in UTC with milliseconds: <c>2026-11-22T15:52:17.000Z</c>.</summary>
    public static string Format(DateTimeOffset instant)
    {
        // The runtime writes the round-trip format several times faster than a custom one.
        Span<char> text = stackalloc char["2026-11-22T15:52:17.0000000Z".Length];
        _ = instant.UtcDateTime.TryFormat(text, out _, "O", CultureInfo.InvariantCulture);
        return string.Concat(text[..^"0000Z".Length], "Z");
    }

    /// <summary>
    /// Reads RFC 1123 (<c>Sun, 22 Nov 2026 15:52:17 GMT</c>) or ISO 8601 with an offset or Z; a time without either is refused.
    /// </summary>
    public static bool TryParse(string text, out DateTimeOffset instant)
    {
        if (DateTimeOffset.TryParseExact(text, "r", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out instant))
            return true;
        var zoned = text.EndsWith('Z') || text.LastIndexOfAny(['+', '-']) > text.IndexOf('T', StringComparison.Ordinal);
        return zoned && DateTimeOffset.TryParseExact(text, IsoFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out instant);
    }
}
