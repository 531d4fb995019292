using System.Numerics;
using System.Runtime.InteropServices;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Strings as bits. Bit 0 is the highest bit of the first byte.</summary>
internal static class BitCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Read("getbit", 3, static (key, request) => BitAt(OffsetOf(request), key.String)),
        KeyCommand.Read("bitcount", -2, CountBits),
        KeyCommand.Read("bitpos", -3, FindBit),
        KeyCommand.Write("setbit", 4, SetBit),
    ];

    private static Reply SetBit(KeyState key, Request request)
    {
        long offset = OffsetOf(request);
        if (request[3] is not [(byte)'0' or (byte)'1'])
            throw new RedisException("ERR bit is not an integer or out of range");
        (int at, int mask) = ((int)(offset / 8), 0x80 >> (int)(offset % 8));
        byte before = EditedString.Read(key.String, at, 1)[0];
        var after = (byte)(request[3][0] == '1' ? before | mask : before & ~mask);
        if (after != before || at >= key.String.Length || !key.IsOrdered)
            key.Overwrite(at, [after]);
        return (before & mask) == 0 ? 0 : 1;
    }

    private static Reply CountBits(KeyState key, Request request)
    {
        if (key.Value is null)
            return 0;
        ReadOnlySpan<byte> bytes = key.String.Span;
        if (request.Count is 3 or > 5)
            throw RedisException.Syntax;
        if (request.Count > 3 && request.Integer(2) < 0 && request.Integer(2) > request.Integer(3))
            return 0;
        (int start, int end) = BitsOf(request, 2, bytes.Length);
        long count = 0;
        for (int at = start / 8; at * 8 < end; at++)
        {
            count += BitOperations.PopCount(bytes[at] & MaskOf(at, start, end));
            ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(WholeBytesAfter(at, bytes, end));
            count += BitCount.Of(words);
            at += words.Length * sizeof(ulong);
        }

        return count;
    }

    private static Reply FindBit(KeyState key, Request request)
    {
        long wanted = request.Integer(2);
        if (wanted is not (0 or 1))
            throw new RedisException("ERR The bit argument must be 1 or 0.");
        if (key.Value is null)
            return -wanted;
        ReadOnlySpan<byte> bytes = key.String.Span;
        (int start, int end) = request.Count <= 6 ? BitsOf(request, 3, bytes.Length) : throw RedisException.Syntax;
        for (int at = start / 8; at * 8 < end; at++)
        {
            if (((wanted == 1 ? bytes[at] : ~(uint)bytes[at]) & MaskOf(at, start, end)) is > 0 and var found)
                return (at * 8) + byte.LeadingZeroCount((byte)found);
            ReadOnlySpan<byte> whole = WholeBytesAfter(at, bytes, end);
            at += whole.IndexOfAnyExcept(wanted == 1 ? byte.MinValue : byte.MaxValue) is >= 0 and var other ? other : whole.Length;
        }

        // Without the end of a range, the string counts as followed by zeros.
        return wanted == 0 && request.Count < 5 && end > start ? end : -1;
    }

    // The optional arguments are the first and the last position, and their unit. The end of the result is excluded.
    private static (int Start, int End) BitsOf(Request request, int index, int bytes)
    {
        long first = request.Count > index ? request.Integer(index) : 0;
        long last = request.Count > index + 1 ? request.Integer(index + 1) : -1;
        int unit = request.Keyword(index + 2) switch
        {
            "bit" => 1,
            var word when word == "byte" || request.Count <= index + 2 => 8,
            _ => throw RedisException.Syntax,
        };
        (int start, int count) = StringCommands.RangeOf(first, last, bytes * 8L / unit);
        return (start * unit, (start + count) * unit);
    }

    // The bytes that need no mask.
    private static ReadOnlySpan<byte> WholeBytesAfter(int at, ReadOnlySpan<byte> bytes, int end) =>
        bytes[(at + 1)..Math.Max(at + 1, end / 8)];

    private static uint MaskOf(int at, int start, int end) =>
        (0xFFu >> Math.Max(0, start - (at * 8))) & (0xFFu << Math.Max(0, (at * 8) + 8 - end));

    private static int BitAt(long offset, ReadOnlyMemory<byte> text) =>
        (EditedString.Read(text, (int)(offset / 8), 1)[0] >> (int)(7 - (offset % 8))) & 1;

    private static long OffsetOf(Request request) => Request.TryParseInteger(request[2], out long at) && at is >= 0 and <= uint.MaxValue
        ? at
        : throw new RedisException("ERR bit offset is not an integer or out of range");
}
