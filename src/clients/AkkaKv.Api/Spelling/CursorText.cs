using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace AkkaKv.Api.Spelling;

/// <summary>The cursor of a scan as 16 hexadecimal digits. It is text, because JSON numbers lose digits beyond 53 bits.</summary>
internal static class CursorText
{
    /// <summary>The requirement on such text, for error messages.</summary>
    public const string Required = "the nextCursor of the last page";

    [return: NotNullIfNotNull(nameof(cursor))]
    public static string? Format(ulong? cursor) => cursor?.ToString("x16", CultureInfo.InvariantCulture);

    public static bool TryParse(ReadOnlySpan<char> text, out ulong cursor) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out cursor) && text.Length == 16;
}
