using System.Globalization;
using System.Text;
using System.Text.Unicode;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The id of an entry of a stream is one number: milliseconds in its upper half, and a sequence number in its lower one.</summary>
internal static class StreamId
{
    public const int TextBytesMax = 41;

    public static RedisException Invalid => new("ERR Invalid stream ID specified as stream command argument");

    public static ulong MillisOf(UInt128 id) => (ulong)(id >> 64);

    public static string Format(UInt128 id) => Encoding.ASCII.GetString(Format(id, stackalloc byte[TextBytesMax]));

    public static ReadOnlySpan<byte> Format(UInt128 id, Span<byte> buffer)
    {
        Utf8.TryWrite(buffer, CultureInfo.InvariantCulture, $"{MillisOf(id)}-{(ulong)id}", out int length);
        return buffer[..length];
    }

    /// <param name="sequence">For a text without one.</param>
    public static UInt128? TryParse(ReadOnlySpan<byte> text, ulong sequence = 0)
    {
        int dash = text.IndexOf((byte)'-');
        return TryParseHalf(dash < 0 ? text : text[..dash], out ulong millis)
            && (dash < 0 || TryParseHalf(text[(dash + 1)..], out sequence))
            ? new UInt128(millis, sequence)
            : null;
    }

    /// <exception cref="RedisException">The text is no id.</exception>
    public static UInt128 Parse(ReadOnlySpan<byte> text, ulong sequence = 0) => TryParse(text, sequence) ?? throw Invalid;

    /// <summary>The first id of a range.</summary>
    public static UInt128 ParseStart(byte[] text) => text is not [(byte)'(', _, ..] ? ParseBound(text, 0)
        : Parse(text.AsSpan(1)) is var id && id < UInt128.MaxValue ? id + 1
        : throw new RedisException("ERR invalid start ID for the interval");

    /// <summary>The last id of a range.</summary>
    public static UInt128 ParseEnd(byte[] text) => text is not [(byte)'(', _, ..] ? ParseBound(text, ulong.MaxValue)
        : Parse(text.AsSpan(1), ulong.MaxValue) is var id && id > 0 ? id - 1
        : throw new RedisException("ERR invalid end ID for the interval");

    /// <summary>Also takes "-" and "+" for the lowest and the highest id.</summary>
    public static UInt128 ParseBound(byte[] text, ulong sequence) =>
        text switch { [(byte)'-'] => UInt128.Zero, [(byte)'+'] => UInt128.MaxValue, _ => Parse(text, sequence) };

    private static bool TryParseHalf(ReadOnlySpan<byte> text, out ulong half) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out half) && !text.Contains((byte)0);
}
