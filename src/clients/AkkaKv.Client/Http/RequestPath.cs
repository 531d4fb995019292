using System.Buffers;
using System.Globalization;
using System.Text;
using AkkaKv.Api;

namespace AkkaKv.Client.Http;

/// <summary>
/// Writes paths and queries. A key is one path segment: each byte that is not unreserved (RFC 3986, section 2.3) is
/// percent-encoded.
/// </summary>
internal static class RequestPath
{
    private const string Unreserved = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";

    private static readonly SearchValues<char> UnreservedChars = SearchValues.Create(Unreserved);
    private static readonly SearchValues<byte> UnreservedBytes = SearchValues.Create(Encoding.ASCII.GetBytes(Unreserved));

    /// <summary>
    /// Path and query of an entry: <c>/kv/{bucket}/{key}</c>, or <c>/kv/{bucket}?key={key}</c> for keys that do not work in
    /// a path: the empty one, keys with a zero byte, which the server refuses there, and <c>.</c> and <c>..</c>, which clients
    /// and proxies normalize, encoded or not.
    /// </summary>
    /// <param name="key">The entry.</param>
    /// <param name="suffix">The path after the key, such as <c>/placement</c>.</param>
    /// <param name="options">The quorum, which becomes the query.</param>
    /// <param name="more">Further parts of the query, <c>name=value</c>; null ones are left out.</param>
    public static string Of(EntryKey key, string suffix, RequestOptions options, params ReadOnlySpan<string?> more)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(options);
        ReadOnlySpan<byte> name = key.Name.Span;
        bool inQuery = name.IsEmpty || name.Contains((byte)0) || name.SequenceEqual("."u8) || name.SequenceEqual(".."u8);
        string bucket = key.Bucket.AsSpan().ContainsAnyExcept(UnreservedChars) ? Encode(Encoding.UTF8.GetBytes(key.Bucket)) : key.Bucket;
        string path = inQuery ? $"/kv/{bucket}{(suffix.Length > 0 ? "/" : "")}{suffix}" : $"/kv/{bucket}/{Encode(name)}{suffix}";
        return path + (inQuery ? QueryOf(options, ["key=" + Encode(name), .. more]) : QueryOf(options, more));
    }

    /// <summary>Encodes one path segment or one value of a query.</summary>
    public static string Encode(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.ContainsAnyExcept(UnreservedBytes))
            return Encoding.ASCII.GetString(bytes);
        var text = new StringBuilder(bytes.Length + 16);
        foreach (byte each in bytes)
        {
            if (UnreservedBytes.Contains(each))
                text.Append((char)each);
            else
                text.Append('%').Append(each.ToString("X2", CultureInfo.InvariantCulture));
        }
        return text.ToString();
    }

    /// <summary>The query with the options, including the question mark; empty when all are defaults.</summary>
    public static string QueryOf(RequestOptions options, params ReadOnlySpan<string?> more)
    {
        ArgumentNullException.ThrowIfNull(options);
        string query = "";
        Append(ref query, options.N is { } n ? $"n={n}" : null);
        Append(ref query, options.R is { } r ? $"r={Quorums.TextOf(r)}" : null);
        Append(ref query, options.W is { } w ? $"w={Quorums.TextOf(w)}" : null);
        Append(ref query, options.Mode is { } mode ? $"quorum={EnumText.Of(mode)}" : null);
        Append(ref query, options.Timeout is { } timeout ? $"timeout={Milliseconds(timeout)}" : null);
        foreach (string? each in more)
            Append(ref query, each);
        return query;
    }

    /// <summary>A duration as the server reads it: whole milliseconds, rounded up, <c>500ms</c>.</summary>
    public static string Milliseconds(TimeSpan span) =>
        string.Create(CultureInfo.InvariantCulture, $"{(long)Math.Ceiling(span.TotalMilliseconds)}ms");

    internal static string?[] ParametersOf(PartQuery part, bool withValues) =>
    [
        Parameter("limit", part.Limit), Parameter("path", part.Path), Parameter("start", part.Start == 0 ? null : part.Start),
        Parameter("cursor", part.Cursor), Parameter("member", part.Member), Parameter("from", part.From), Parameter("to", part.To),
        Parameter("min", part.MinScore), Parameter("max", part.MaxScore), part.Reverse ? "reverse=true" : null,
        Parameter("snapshot", part.BeginsSnapshot ? "new" : part.Snapshot), withValues ? "values=true" : null,
    ];

    private static string? Parameter(string name, object? value) =>
        value is null ? null : $"{name}={Uri.EscapeDataString(Convert.ToString(value, CultureInfo.InvariantCulture)!)}";

    private static void Append(ref string query, string? part)
    {
        if (part is not null)
            query = string.Concat(query, query.Length == 0 ? "?" : "&", part);
    }
}
