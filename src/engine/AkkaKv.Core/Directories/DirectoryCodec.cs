using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Directories;

/// <summary>The bytes of a <see cref="DirectoryRecord"/> on the disk, and of a <see cref="DirectoryTable"/> between nodes.</summary>
/// <remarks>
/// Both begin with the version (1 byte), and continue with their members in the order of declaration. Ids of directories and processes
/// have 8 bytes, other numbers are varints, and a list begins with its length.
/// </remarks>
public static class DirectoryCodec
{
    private const byte Version = 1;

    public static ReadOnlyMemory<byte> Encode(DirectoryRecord record)
    {
        var writer = new ByteWriter(512);
        writer.Byte(Version);
        writer.Byte((byte)record.Stage);
        Write(ref writer, record.Own);
        writer.VarInt((ulong)record.IdFloorMillis);
        writer.Bytes(Encode(record.Table).Span);
        return writer.Written;
    }

    public static ReadOnlyMemory<byte> Encode(DirectoryTable table)
    {
        var writer = new ByteWriter(512);
        writer.Byte(Version);
        writer.VarInt((ulong)table.Marks.Count);
        foreach (DirectoryMark mark in table.Marks)
            Write(ref writer, mark);
        writer.VarInt((ulong)table.Claims.Count);
        foreach (CounterClaim claim in table.Claims)
            Write(ref writer, claim);
        Write(ref writer, (long)table.Loss.Round, table.Loss.Millis, table.Loss.Partitions.Count);
        foreach (int partition in table.Loss.Partitions)
            writer.VarInt((ulong)partition);
        return writer.Written;
    }

    /// <returns>Null for no bytes, and for those of another format.</returns>
    public static DirectoryRecord? DecodeRecord(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        if (reader.Byte() != Version)
            return null;
        var stage = (DirectoryStage)reader.Count((int)DirectoryStage.ToKeep);
        (DirectoryMark own, long idFloor) = (ReadMark(ref reader), ReadNumber(ref reader));
        return DecodeTable(reader.Take(reader.Left)) is { } table ? new(stage, own, idFloor, table) : null;
    }

    /// <inheritdoc cref="DecodeRecord"/>
    public static DirectoryTable? DecodeTable(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        if (reader.Byte() != Version)
            return null;
        var table = new DirectoryTable(
            reader.List(reader.Left, ReadMark),
            reader.List(reader.Left, ReadClaim),
            new CopyLoss(reader.VarInt(), ReadNumber(ref reader), reader.List(Token.PartitionsMax, ReadPartition)));
        return reader.IsComplete && table.Loss.Floors.IsValid ? table : null;
    }

    private static void Write(ref ByteWriter writer, DirectoryMark mark)
    {
        writer.Text(mark.Node.Name);
        writer.UInt64(mark.Directory);
        Write(ref writer, mark.Epoch, mark.Start, mark.Openings.Count);
        foreach (DirectoryOpening opening in mark.Openings)
        {
            writer.UInt64(opening.Process);
            writer.VarInt((ulong)opening.Position);
        }

        writer.VarInt((ulong)mark.IdMillis);
    }

    private static void Write(ref ByteWriter writer, CounterClaim claim)
    {
        writer.Text(claim.Node.Name);
        writer.Byte((byte)claim.Kind);
        writer.UInt64(claim.Directory);
        Write(ref writer, claim.Step, claim.Index, claim.Ceiling, claim.Inherited, claim.Retired);
    }

    private static void Write(ref ByteWriter writer, params ReadOnlySpan<long> numbers)
    {
        foreach (long number in numbers)
            writer.VarInt((ulong)number);
    }

    private static DirectoryMark ReadMark(ref ByteReader reader) => new(
        ReadNode(ref reader),
        reader.UInt64(),
        ReadNumber(ref reader),
        ReadNumber(ref reader),
        reader.List(DirectoryMark.OpeningsMax, ReadOpening))
    {
        IdMillis = ReadNumber(ref reader),
    };

    private static CounterClaim ReadClaim(ref ByteReader reader) => new(
        ReadNode(ref reader),
        (CounterKind)reader.Count((int)CounterKind.Increment),
        reader.UInt64(),
        ReadNumber(ref reader),
        ReadNumber(ref reader),
        ReadNumber(ref reader))
    {
        Inherited = ReadNumber(ref reader),
        Retired = ReadNumber(ref reader),
    };

    private static DirectoryOpening ReadOpening(ref ByteReader reader) => new(reader.UInt64(), ReadNumber(ref reader));

    private static int ReadPartition(ref ByteReader reader) => reader.Count(Token.PartitionsMax - 1);

    private static NodeId ReadNode(ref ByteReader reader) => new(reader.Text(ConfigurationCodec.TextBytesMax));

    private static long ReadNumber(ref ByteReader reader) => (long)Math.Min(reader.VarInt(), long.MaxValue);
}
