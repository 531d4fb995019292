using System.Buffers.Binary;

namespace AkkaKv.Ids;

/// <summary>
/// A node's durable record of its ids: no id up to the mark may be made after a restart, and under which layout they were
/// made. The bytes: version (1), bits of time, datacenter, machine and sequence (1 each), epoch and mark (8 each, little-endian).
/// </summary>
/// <param name="MarkUnixMillis">Milliseconds since 1970.</param>
public sealed record SnowflakeMark(SnowflakeLayout Layout, long MarkUnixMillis)
{
    private const byte Version = 1;
    private const int Length = 21;

    public ReadOnlyMemory<byte> Encode()
    {
        var bytes = new byte[Length];
        bytes[0] = Version;
        bytes[1] = (byte)Layout.TimeBits;
        bytes[2] = (byte)Layout.DatacenterBits;
        bytes[3] = (byte)Layout.MachineBits;
        bytes[4] = (byte)Layout.SequenceBits;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(5), Layout.EpochUnixMillis);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(13), MarkUnixMillis);
        return bytes;
    }

    /// <returns>False when these bytes are no mark that this program knows.</returns>
    public static bool TryDecode(ReadOnlyMemory<byte> bytes, out SnowflakeMark? mark)
    {
        mark = null;
        ReadOnlySpan<byte> found = bytes.Span;
        if (found.Length != Length || found[0] != Version)
            return false;
        var layout = new SnowflakeLayout
        {
            TimeBits = found[1],
            DatacenterBits = found[2],
            MachineBits = found[3],
            SequenceBits = found[4],
            EpochUnixMillis = BinaryPrimitives.ReadInt64LittleEndian(found[5..]),
        };
        mark = new SnowflakeMark(layout, BinaryPrimitives.ReadInt64LittleEndian(found[13..]));
        return true;
    }
}
