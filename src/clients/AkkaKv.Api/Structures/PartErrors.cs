using System.Text;

namespace AkkaKv.Api.Structures;

/// <summary>Errors of reads of a part.</summary>
internal static class PartErrors
{
    // Each level may be a conflict, which takes two more tokens.
    private const int TokensMax = 3 * (Notation.DepthMax + 1);

    /// <summary>The error of a query that fits no value, or null.</summary>
    public static KvError? RefusalOf(PartQuery query) => query switch
    {
        { Limit: < 0 or > PartQuery.LimitMax } =>
            new KvError(KvErrorCode.InvalidCount, $"The limit must be from 0 to {PartQuery.LimitMax}; found {query.Limit}."),
        _ when !AreTexts(query.Path, query.Cursor, query.Member, query.From, query.To, query.Snapshot) =>
            Invalid($"A path, a name or a cursor must be Unicode text of at most {PartQuery.TextCharsMax} characters."),
        _ when !IsPointer(query.Path) =>
            Invalid($"The path must be a JSON Pointer of at most {TokensMax} names, such as \"/a/b\", or \"\" for the whole value."),
        { MinScore: double.NaN } or { MaxScore: double.NaN } => Invalid("A score must be a number; found NaN."),
        { Member: not null } and not { Start: 0, Cursor: null, From: null, To: null, MinScore: null, MaxScore: null } =>
            Invalid("A read of one member must have no start, cursor or range."),
        { BeginsSnapshot: true, Snapshot: not null } => Invalid("A read may begin a snapshot or use one; found both."),
        _ => null,
    };

    /// <summary>The protocols that can stream a value do so after this error.</summary>
    public static KvError TooLarge(long bytes) => new(
        KvErrorCode.CollectionTooLarge,
        $"The structured value has about {bytes} bytes, which is too much for one response. Read a part of it, or stream it.")
    {
        ObjectBytes = bytes,
    };

    public static KvError Cursor() => Invalid("The cursor must be that of the previous page of this collection. Begin without a cursor.");

    /// <summary>The query has a member or bounds that a value of this kind lacks.</summary>
    public static KvError Selection(PartKind found) => new(
        KvErrorCode.UpdateFailed,
        $"The value at the path is a {EnumText.Of(found)}. A range of names needs a map or a set, a range of scores a sorted set, and a "
        + "member one of these.");

    public static KvError SnapshotGone() => new(
        KvErrorCode.PreconditionFailed,
        $"The version that was being read is gone: it was unused for {PartQuery.SnapshotLifetime.TotalSeconds} s, or its node has dropped "
        + "it. Discard what was read, and begin again.");

    public static KvError Unsupported() =>
        new(KvErrorCode.NotReady, "The store has not returned the requested part of the value. Read the whole value.");

    private static KvError Invalid(string text) => new(KvErrorCode.InvalidUpdate, text);

    private static bool IsPointer(string? path) => path is "" or ['/', ..] && path.AsSpan().Count('/') <= TokensMax
        && path.Split('~').Skip(1).All(static rest => rest is ['0' or '1', ..]);

    // Half of a surrogate pair would name another field after its encoding.
    private static bool AreTexts(params string?[] texts) => texts.All(static text =>
        text is null || (text.Length <= PartQuery.TextCharsMax && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text));
}
