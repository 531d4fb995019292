using System.Globalization;
using System.Numerics;
using System.Text;

namespace AkkaKv.Commands.Protocol;

/// <summary>The lines, numbers and errors of memcached. Strings hold one byte in each character. Source: its doc/protocol.txt.</summary>
internal static class MemcachedText
{
    public const string BadFormat = "bad command line format";

    private const string ClientErrorKind = "CLIENT_ERROR ";

    public static RedisException UnknownCommand => new("ERROR");

    public static RedisException TooLarge => new("object too large for cache");

    public static string Of(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);

    public static byte[] BytesOf(string text) => Encoding.Latin1.GetBytes(text);

    public static Reply Line(string text) => new(BytesOf($"{text}\r\n"));

    /// <summary>A line and the value that it announces.</summary>
    /// <param name="shares">The reply may refer to the value instead of copying it.</param>
    public static Reply Block(string line, ReadOnlyMemory<byte> value, bool shares) => shares
        ? SharedReply.Around(Line(line).Bytes, value, Reply.LineEnd)
        : new((byte[])[.. Line(line).Bytes.Span, .. value.Span, .. "\r\n"u8]);

    public static RedisException ClientError(string fault) => new(ClientErrorKind + fault);

    /// <summary>Errors travel between nodes as those of Redis. This is the line for the client.</summary>
    public static Reply ErrorOf(Reply error) => error.Text == "ERROR" || error.Text.StartsWith(ClientErrorKind, StringComparison.Ordinal)
        ? new Reply(error.Bytes[1..])
        : new Reply((byte[])[.. "SERVER_ERROR "u8, .. error.Bytes.Span[1..]]);

    /// <exception cref="RedisException">The text is no number of this type.</exception>
    public static T Number<T>(ReadOnlySpan<byte> text, string fault = BadFormat)
        where T : struct, IBinaryInteger<T> =>
        !text.Contains((byte)0) && T.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out T number)
            ? number
            : throw ClientError(fault);
}
