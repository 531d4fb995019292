using AkkaKv.Api;
using AkkaKv.Api.Strong;

namespace AkkaKv.Backup.Entries;

/// <summary>Recognizes the entries in which the projections of <c>AkkaKv.Persistence</c> store how far they are.</summary>
internal static class Projections
{
    /// <summary>The default of <c>ProjectionOptions.Bucket</c>.</summary>
    public const string Bucket = "strong:projections";

    private const int TokenDigits = 20;

    /// <summary>The offset of a projection of events. It counts each event once, so it must fit what its handler has written.</summary>
    public static bool IsOffset(KeyValues entry) =>
        entry is { Key.Bucket: Bucket, Values: [var only] } && !IsCursor(entry) && HiLoSequences.NumberOf(only.Value) is not null;

    /// <summary>An offset, or the cursor of a projection of a bucket.</summary>
    public static bool IsPosition(KeyValues entry) => entry.Pieces is null && (IsCursor(entry) || IsOffset(entry));

    // In any strong bucket: the leader's fencing token with leading zeros, a space, and the cursor.
    private static bool IsCursor(KeyValues entry) => entry.Values is [var only] && StrongNames.IsStrong(entry.Key.Bucket)
        && only.Value.Span.TrimStart((byte)'"') is { Length: > TokenDigits } text && text[0] == '0' && text[TokenDigits] == ' '
        && !text[..TokenDigits].ContainsAnyExceptInRange((byte)'0', (byte)'9');
}
