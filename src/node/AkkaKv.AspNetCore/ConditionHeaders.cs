using AkkaKv.Api;
using AkkaKv.Serving.Writes;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace AkkaKv.AspNetCore;

/// <summary>Reads the headers <c>If-Match</c> and <c>If-None-Match</c> (RFC 9110, section 13.1).</summary>
internal static class ConditionHeaders
{
    /// <summary>Reads the headers of a write; the condition is null if it has none.</summary>
    public static ProblemDocument? Read(IHeaderDictionary headers, out WriteCondition? condition)
    {
        condition = null;
        if (Parse(HeaderNames.IfMatch, headers.IfMatch, out var match) is { } problem)
            return problem;
        if (Parse(HeaderNames.IfNoneMatch, headers.IfNoneMatch, out var noneMatch) is { } other)
            return other;
        if (match is not null || noneMatch is not null)
            condition = ConditionOf(match, noneMatch);
        return null;
    }

    /// <summary>Applies <c>If-Match</c> to a read that has found these values.</summary>
    public static ProblemDocument? RefusalOfRead(IHeaderDictionary headers, IReadOnlyList<Sibling> siblings) =>
        Parse(HeaderNames.IfMatch, headers.IfMatch, out var match) ?? (match is null || ConditionOf(match, null).HoldsFor(siblings)
            ? null
            : Problems.Of(new KvError(KvErrorCode.PreconditionFailed, "The key has another ETag than If-Match names. Read it without.")));

    /// <summary>Whether the <c>If-None-Match</c> of a read names the ETag of its response, so that the client has the body.</summary>
    public static bool IsCached(StringValues ifNoneMatch, string etag) => ifNoneMatch.Count > 0 && (ifNoneMatch == etag
        || (EntityTagHeaderValue.TryParseList(ifNoneMatch, out var tags) && tags.Any(one => one.Tag == etag || one.Tag == "*")));

    // If-Match compares strongly: a weak ETag keeps its "W/", and so equals none of ours.
    private static WriteCondition ConditionOf(IList<EntityTagHeaderValue>? match, IList<EntityTagHeaderValue>? noneMatch) =>
        new(match?.Select(static one => one.ToString()).ToArray(), noneMatch?.Select(static one => one.Tag.ToString()).ToArray());

    private static ProblemDocument? Parse(string header, StringValues values, out IList<EntityTagHeaderValue>? tags)
    {
        tags = null;
        return values.Count == 0 || (EntityTagHeaderValue.TryParseStrictList(values, out tags) && tags.Count > 0)
            ? null
            : Problems.InvalidHeader(header, values.ToString(), "* or the ETag of a response, with its quotation marks");
    }
}
