namespace AkkaKv.Commands.Rdb;

/// <summary>The checksum of Redis's files and dumps. It has the polynomial of Jones, which System.IO.Hashing lacks.</summary>
internal static class Crc64
{
    private const ulong ReflectedPolynomial = 0x95AC_9329_AC4B_C9B5;

    private static readonly ulong[] Table = [.. Enumerable.Range(0, 256).Select(static low =>
        Enumerable.Range(0, 8).Aggregate((ulong)low, static (sum, _) => (sum >> 1) ^ ((sum & 1) * ReflectedPolynomial)))];

    /// <param name="sum">That of the bytes before these.</param>
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong sum = 0)
    {
        ulong[] table = Table;
        foreach (byte next in bytes)
            sum = table[(byte)(sum ^ next)] ^ (sum >> 8);
        return sum;
    }
}
