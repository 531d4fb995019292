using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>A place in <see cref="VersionedValue.Order"/>. The default precedes all values.</summary>
internal readonly struct EntryName(ReadOnlyMemory<byte> path, Dot dot)
{
    public ReadOnlyMemory<byte> Path => path;

    public Dot Dot => dot;

    public static EntryName Of(VersionedValue value) => new(value.Path, value.Dot);

    public static EntryName Read(ref ByteReader input)
    {
        var dot = new Dot(input.UInt64(), input.VarInt());
        return new EntryName(input.Block(int.MaxValue), dot);
    }

    public void Write(ref ByteWriter output)
    {
        output.UInt64(dot.Writer);
        output.VarInt(dot.Counter);
        output.Block(path.Span);
    }

    public int Compare(EntryName other) =>
        path.Span.SequenceCompareTo(other.Path.Span) is not 0 and var order ? order : dot.CompareTo(other.Dot);

    public int Compare(VersionedValue value) => Compare(Of(value));
}
