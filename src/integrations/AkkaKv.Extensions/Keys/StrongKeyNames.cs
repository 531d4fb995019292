using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Api;

namespace AkkaKv.Extensions.Keys;

/// <summary>Maps any string to its own key in a strong bucket.</summary>
internal static class StrongKeyNames
{
    /// <summary>Begins each name that is not the application's text.</summary>
    public const char Reserved = '#';

    // Fixed, and not the cluster's limit, so that all processes choose the same name.
    private const int PlainBytesMax = 256;

    /// <summary>The text itself if it is a suitable key, and else its hash.</summary>
    /// <remarks>A brace is not suitable, because all keys with one <c>{tag}</c> would share a record and its size limit.</remarks>
    public static string Of(string text) =>
        text is [not Reserved, ..] && !text.Contains('{', StringComparison.Ordinal) && !text.AsSpan().ContainsAnyInRange('\uD800', '\uDFFF')
        && Encoding.UTF8.GetByteCount(text) <= PlainBytesMax
            ? text
            : Reserved + Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(text.AsSpan())));

    public static void CheckBucket(string bucket)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        if (!StrongNames.IsStrong(bucket))
            throw new ArgumentException($"The bucket must begin with '{StrongNames.Prefix}'; found '{bucket}'.", nameof(bucket));
    }
}
