using System.Diagnostics.CodeAnalysis;
using AkkaKv.Api.Spelling;

namespace AkkaKv.AspNetCore;

/// <summary>The schemes Basic (RFC 7617) and Bearer (RFC 6750).</summary>
internal static class AuthorizationHeader
{
    private const int DecodedBytesMax = 1024;

    /// <param name="header">The header's value.</param>
    /// <param name="user">Null for none.</param>
    /// <param name="secret">A password or a token.</param>
    public static bool TryParse(string header, out string? user, [NotNullWhen(true)] out string? secret)
    {
        (user, secret) = (null, null);
        if (header.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries) is not [var scheme, var value])
            return false;
        Span<byte> bytes = stackalloc byte[DecodedBytesMax];
        if (scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
        {
            secret = value;
        }
        else if (scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase) && Convert.TryFromBase64String(value, bytes, out int count)
            && StrictText.TryDecode(bytes[..count], out string? pair) && pair.Split(':', 2) is [var name, var password])
        {
            (user, secret) = (name.Length == 0 ? null : name, password);
        }

        return secret is not null;
    }
}
