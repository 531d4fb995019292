using AkkaKv.Api;

namespace AkkaKv.Commands.Protocol;

/// <summary>The slots into which clients divide the keys. Source: "Key distribution model" in the specification of Redis Cluster.</summary>
internal static class HashSlot
{
    public const int Count = 1 << Bits;

    private const int Bits = 14;

    /// <summary>Of a key such as <c>{user}:cart</c>, only the text in the first braces counts.</summary>
    public static int Of(ReadOnlySpan<byte> key) => Crc16(StrongNames.TagOf(key) is [_, .. var tag, _] ? tag : key) % Count;

    /// <summary>The slot's position on the ring.</summary>
    public static ulong TokenOf(int slot) => (ulong)slot << (64 - Bits);

    // XMODEM: x^16 + x^12 + x^5 + 1, a byte at a time.
    private static int Crc16(ReadOnlySpan<byte> bytes)
    {
        int crc = 0;
        foreach (byte next in bytes)
        {
            int top = (crc >> 8) ^ next;
            top ^= top >> 4;
            crc = ((crc << 8) ^ (top << 12) ^ (top << 5) ^ top) & ushort.MaxValue;
        }

        return crc;
    }
}
