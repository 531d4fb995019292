using System.Security.Cryptography;
using System.Text;
using AkkaKv.Api;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace AkkaKv.AspNetCore;

/// <summary>
/// ETags. For one value it is the value's permanent tag. For several values it is a hash of all their tags, so that it
/// changes exactly when the set of values changes.
/// </summary>
internal static class EntityTags
{
    private const int HashChars = 32;

    /// <summary>The ETag of one value.</summary>
    public static string Of(string tag) => string.Concat("\"", tag, "\"");

    /// <summary>The ETag of concurrent values: the first 128 bits of SHA-256 over the sorted tags, a line each.</summary>
    public static string Of(IReadOnlyList<Sibling> siblings)
    {
        if (siblings.Count == 1)
            return Of(siblings[0].Tag);
        var text = string.Join('\n', siblings.Select(sibling => sibling.Tag).Order(StringComparer.Ordinal));
        return Of("siblings-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..HashChars]);
    }

    /// <summary>The ETag of several values as JSON. Two representations must not share a strong one (RFC 9110, section 8.8.1).</summary>
    public static string OfJson(IReadOnlyList<Sibling> siblings) => Of(siblings)[..^1] + "-json\"";

    /// <summary>Whether an If-None-Match header names this ETag (RFC 9110, section 13.1.2: weak comparison).</summary>
    public static bool Matches(StringValues ifNoneMatch, string etag)
    {
        if (ifNoneMatch.Count == 0)
            return false;
        if (ifNoneMatch.Count == 1 && ifNoneMatch[0] == etag)
            return true;
        return EntityTagHeaderValue.TryParseList(ifNoneMatch, out var wanted) && Contains(wanted, etag, isStrong: false);
    }

    /// <summary>Whether the list of a header has "*" or this ETag. A weak ETag never passes a strong comparison.</summary>
    public static bool Contains(IList<EntityTagHeaderValue> wanted, string etag, bool isStrong)
    {
        var own = new EntityTagHeaderValue(etag);
        return wanted.Any(one => one.Equals(EntityTagHeaderValue.Any) || one.Compare(own, isStrong));
    }
}
