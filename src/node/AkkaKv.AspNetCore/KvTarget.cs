using AkkaKv.Api.Spelling;

namespace AkkaKv.AspNetCore;

/// <summary>The kinds of request targets.</summary>
internal enum KvTargetKind
{
    /// <summary>It is not below <c>/kv/</c>.</summary>
    Elsewhere,

    /// <summary><c>/kv/{bucket}/{key}</c>.</summary>
    Entry,

    /// <summary><c>/kv/{bucket}/{key}/placement</c>.</summary>
    Placement,

    /// <summary><c>/batch/get</c>. Routing finds the batches, because their paths have no keys.</summary>
    BatchGet,

    /// <summary><c>/batch/put</c>.</summary>
    BatchPut,

    /// <summary><c>/batch/delete</c>.</summary>
    BatchDelete,

    /// <summary><c>/strong</c>, whose body is read like that of a batch.</summary>
    Strong,

    /// <summary>Below <c>/kv/</c>, but of no known form.</summary>
    Unknown,

    /// <summary>A "%" without two hexadecimal digits, or a bucket that is not UTF-8.</summary>
    Malformed,
}

/// <summary>
/// The bucket and key of a raw request target. It is read instead of the decoded path, because the server's path decoding
/// does not decode "%2F" and replaces bytes that are not UTF-8, but a key may have any bytes.
/// </summary>
/// <param name="Kind">The shape.</param>
/// <param name="Bucket">The bucket's name, decoded; the node checks its rules.</param>
/// <param name="Key">The key's bytes; empty when the segment is empty or missing.</param>
/// <param name="QueryStart">Where the query's text starts in the raw target (after the "?"), or its length.</param>
internal readonly record struct KvTarget(KvTargetKind Kind, string Bucket, byte[] Key, int QueryStart)
{
    private const string Prefix = "/kv/";
    private const string PlacementSegment = "placement";

    // Clients mostly repeat their bucket.
    [ThreadStatic]
    private static string? lastBucket;

    /// <summary>Reads an origin-form or absolute-form target.</summary>
    public static KvTarget Parse(string rawTarget)
    {
        var path = PathOf(rawTarget, out var queryStart);
        return path.StartsWith(Prefix, StringComparison.Ordinal)
            ? ParseBelow(path[Prefix.Length..], queryStart)
            : new KvTarget(KvTargetKind.Elsewhere, "", [], queryStart);
    }

    /// <summary>Reads a target behind a prefix of routes.</summary>
    /// <param name="rawTarget">Origin form or absolute form.</param>
    /// <param name="pathBase">The part of the path that the program has removed, decoded.</param>
    /// <param name="path">The path that routing has matched, decoded and without dot segments.</param>
    /// <param name="segments">The number of segments of <paramref name="path"/> before <c>/kv/</c>.</param>
    /// <remarks>
    /// If the raw path is not the matched one, the target is unknown. After dot segments, as in <c>/kv/b/..</c>, or a rewrite,
    /// the program's middleware has checked another path than the one that names the key.
    /// </remarks>
    public static KvTarget Parse(string rawTarget, PathString pathBase, PathString path, int segments)
    {
        var raw = PathOf(rawTarget, out var queryStart);
        var matched = path.Value ?? "";
        var prefixEnd = EndOf(matched, segments);
        if (prefixEnd >= 0)
        {
            // A proxy may have set a path base that is not in the target.
            var prefix = matched[..prefixEnd];
            var end = EndOfPrefix(raw, pathBase.Value + prefix);
            if (end < 0 && pathBase.HasValue)
                end = EndOfPrefix(raw, prefix);
            if (end >= 0 && raw[end..].StartsWith(Prefix, StringComparison.Ordinal)
                && DecodesTo(raw[end..], matched.AsSpan(prefixEnd)))
                return ParseBelow(raw[(end + Prefix.Length)..], queryStart);
        }

        return new KvTarget(KvTargetKind.Unknown, "", [], queryStart);
    }

    private static int EndOfPrefix(ReadOnlySpan<char> raw, string expected)
    {
        var end = EndOf(raw, expected.AsSpan().Count('/'));
        return end >= 0 && DecodesTo(raw[..end], expected) ? end : -1;
    }

    private static bool DecodesTo(ReadOnlySpan<char> raw, ReadOnlySpan<char> expected) =>
        raw.SequenceEqual(expected) || (raw.Contains('%') && expected.SequenceEqual(PathString.FromUriComponent(raw.ToString()).Value));

    /// <summary>The end of the first segments, each with the slash before it; -1 when there are fewer.</summary>
    private static int EndOf(ReadOnlySpan<char> path, int segments)
    {
        var end = 0;
        for (var segment = 0; segment < segments; segment++)
        {
            if (end >= path.Length || path[end] != '/')
                return -1;
            var length = path[(end + 1)..].IndexOf('/');
            end = length < 0 ? path.Length : end + 1 + length;
        }

        return end;
    }

    private static KvTarget ParseBelow(ReadOnlySpan<char> rest, int queryStart)
    {
        var slash = rest.IndexOf('/');
        var bucket = slash < 0 ? rest : rest[..slash];
        var key = slash < 0 ? [] : rest[(slash + 1)..];
        var kind = KvTargetKind.Entry;
        var second = key.IndexOf('/');
        if (second >= 0)
        {
            kind = key[(second + 1)..].SequenceEqual(PlacementSegment) ? KvTargetKind.Placement : KvTargetKind.Unknown;
            key = key[..second];
        }

        if (!PercentEncoding.TryDecode(key, out var keyBytes) || !TryDecodeBucket(bucket, out var bucketText))
            return new KvTarget(KvTargetKind.Malformed, "", [], queryStart);
        return new KvTarget(kind, bucketText, keyBytes, queryStart);
    }

    private static bool TryDecodeBucket(ReadOnlySpan<char> text, out string bucket)
    {
        bucket = "";
        if (!text.Contains('%'))
        {
            bucket = lastBucket = lastBucket is { } last && text.SequenceEqual(last) ? last : text.ToString();
            return true;
        }

        if (!PercentEncoding.TryDecode(text, out var bytes) || !StrictText.TryDecode(bytes, out var decoded))
            return false;
        bucket = decoded;
        return true;
    }

    private static ReadOnlySpan<char> PathOf(string rawTarget, out int queryStart)
    {
        var start = PathStart(rawTarget);
        var queryMark = rawTarget.IndexOf('?', start);
        queryStart = queryMark < 0 ? rawTarget.Length : queryMark + 1;
        return rawTarget.AsSpan(start, (queryMark < 0 ? rawTarget.Length : queryMark) - start);
    }

    private static int PathStart(string rawTarget)
    {
        if (rawTarget.StartsWith('/'))
            return 0;
        var authority = rawTarget.IndexOf("://", StringComparison.Ordinal);
        if (authority < 0)
            return rawTarget.Length;
        var path = rawTarget.IndexOf('/', authority + 3);
        return path < 0 ? rawTarget.Length : path;
    }
}
