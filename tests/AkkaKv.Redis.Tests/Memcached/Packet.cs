using System.Buffers.Binary;
using System.Text;

namespace AkkaKv.Redis.Tests.Memcached;

/// <summary>A response of the binary protocol. Strings hold one byte in each character.</summary>
internal sealed record Packet(byte Opcode, int Status, uint Opaque, ulong Cas, byte[] Extras, string Key, string Value)
{
    /// <summary>The bytes of a request.</summary>
    public static string Of(byte opcode, string key = "", string value = "", byte[]? extras = null, ulong cas = 0, uint opaque = 0)
    {
        byte[] header = new byte[24];
        (header[0], header[1], header[4]) = (0x80, opcode, (byte)(extras ??= []).Length);
        BinaryPrimitives.WriteUInt16BigEndian(header.AsSpan(2), (ushort)key.Length);
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(8), extras.Length + key.Length + value.Length);
        BinaryPrimitives.WriteUInt32BigEndian(header.AsSpan(12), opaque);
        BinaryPrimitives.WriteUInt64BigEndian(header.AsSpan(16), cas);
        return Encoding.Latin1.GetString([.. header, .. extras]) + key + value;
    }

    public static Packet[] AllOf(ReadOnlySpan<byte> bytes)
    {
        List<Packet> all = [];
        while (!bytes.IsEmpty)
        {
            bytes[0].ShouldBe((byte)0x81);
            int keyAt = 24 + bytes[4], valueAt = keyAt + BinaryPrimitives.ReadUInt16BigEndian(bytes[2..]);
            int end = 24 + BinaryPrimitives.ReadInt32BigEndian(bytes[8..]);
            all.Add(new(
                bytes[1], BinaryPrimitives.ReadUInt16BigEndian(bytes[6..]), BinaryPrimitives.ReadUInt32BigEndian(bytes[12..]),
                BinaryPrimitives.ReadUInt64BigEndian(bytes[16..]), bytes[24..keyAt].ToArray(),
                Encoding.Latin1.GetString(bytes[keyAt..valueAt]), Encoding.Latin1.GetString(bytes[valueAt..end])));
            bytes = bytes[end..];
        }

        return [.. all];
    }
}
