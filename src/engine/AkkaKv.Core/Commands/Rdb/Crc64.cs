using System.Buffers.Binary;

namespace AkkaKv.Commands.Rdb;

/// <summary>The checksum of Redis's files and dumps. It has the polynomial of Jones, which System.IO.Hashing lacks.</summary>
internal static class Crc64
{
    private const ulong ReflectedPolynomial = 0x95AC_9329_AC4B_C9B5;

    // Slicing by eight: entry 256 × n + b is the checksum of the byte b and n zeros.
    private static readonly ulong[] Table = [.. Enumerable.Range(0, 8 * 256).Select(static at => Enumerable.Range(0, 8 * (1 + (at / 256)))
        .Aggregate((ulong)(at % 256), static (sum, _) => (sum >> 1) ^ ((sum & 1) * ReflectedPolynomial)))];

    /// <param name="sum">That of the bytes before these.</param>
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong sum = 0)
    {
        ulong[] table = Table;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            ulong word = sum ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes);
            sum = 0;
            for (int zeros = 7; zeros >= 0; zeros--, word >>= 8)
                sum ^= table[(256 * zeros) + (byte)word];
        }

        foreach (byte next in bytes)
            sum = table[(byte)(sum ^ next)] ^ (sum >> 8);
        return sum;
    }
}
