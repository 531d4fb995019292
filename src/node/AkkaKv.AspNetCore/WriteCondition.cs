using AkkaKv.Api;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace AkkaKv.AspNetCore;

/// <summary>The headers <c>If-Match</c> and <c>If-None-Match</c> of a write (RFC 9110, section 13.1). Null for a missing one.</summary>
internal sealed record WriteCondition(IList<EntityTagHeaderValue>? IfMatch, IList<EntityTagHeaderValue>? IfNoneMatch)
{
    /// <summary>Reads the headers; the condition is null if the write has none.</summary>
    public static ProblemDocument? Read(IHeaderDictionary headers, out WriteCondition? condition)
    {
        condition = null;
        if (Parse(HeaderNames.IfMatch, headers.IfMatch, out var match) is { } problem)
            return problem;
        if (Parse(HeaderNames.IfNoneMatch, headers.IfNoneMatch, out var noneMatch) is { } other)
            return other;
        if (match is not null || noneMatch is not null)
            condition = new WriteCondition(match, noneMatch);
        return null;
    }

    /// <summary>Evaluates <c>If-Match</c> for a read that has found these values.</summary>
    public static ProblemDocument? RefusalOfRead(IHeaderDictionary headers, IReadOnlyList<Sibling> siblings) =>
        Parse(HeaderNames.IfMatch, headers.IfMatch, out var match) ?? (match is null || new WriteCondition(match, null).HoldsFor(siblings)
            ? null
            : Problems.Of(new KvError(KvErrorCode.PreconditionFailed, "The key has another ETag than If-Match names. Read it without.")));

    /// <summary>A write to an ordinary bucket under this condition.</summary>
    public CheckedWrite WriteOf(EntryKey key, CausalContext? seen, RequestOptions options) => new(key, seen, options)
    {
        Holds = HoldsFor,
        NamesValues = IfMatch is not null && !IfMatch.Contains(EntityTagHeaderValue.Any),
    };

    /// <summary>Whether a key with these values may be written.</summary>
    public bool HoldsFor(IReadOnlyList<Sibling> siblings)
    {
        if (siblings.Count == 0)
            return IfMatch is null;
        string[] etags = siblings.Count == 1 ? [EntityTags.Of(siblings)] : [EntityTags.Of(siblings), EntityTags.OfJson(siblings)];
        return (IfMatch is null || etags.Any(etag => EntityTags.Contains(IfMatch, etag, isStrong: true)))
            && (IfNoneMatch is null || !etags.Any(etag => EntityTags.Contains(IfNoneMatch, etag, isStrong: false)));
    }

    private static ProblemDocument? Parse(string header, StringValues values, out IList<EntityTagHeaderValue>? tags)
    {
        tags = null;
        return values.Count == 0 || (EntityTagHeaderValue.TryParseStrictList(values, out tags) && tags.Count > 0)
            ? null
            : Problems.InvalidHeader(header, values.ToString(), "* or the ETag of a response, with its quotation marks");
    }
}
