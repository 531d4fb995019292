using System.Security.Cryptography;
using System.Text;
using AkkaKv.Api;

namespace AkkaKv.Serving.Writes;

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
    public static string Of(IReadOnlyList<string> tags)
    {
        if (tags.Count == 1)
            return Of(tags[0]);
        var text = string.Join('\n', tags.Order(StringComparer.Ordinal));
        return Of("siblings-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..HashChars]);
    }

    public static string Of(IReadOnlyList<Sibling> siblings) => Of([.. siblings.Select(static sibling => sibling.Tag)]);

    /// <summary>The ETag of several values as JSON. Two representations must not share a strong one (RFC 9110, section 8.8.1).</summary>
    public static string OfJson(IReadOnlyList<Sibling> siblings) => Of(siblings)[..^1] + "-json\"";
}
