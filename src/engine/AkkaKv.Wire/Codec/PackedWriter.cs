using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Wire.Codec;

/// <summary>Writes the fields of a frequent message one after the other, without tags and without an object for each.</summary>
/// <param name="sender">Its name is left out.</param>
internal ref struct PackedWriter(IBufferWriter<byte> output, NodeId sender)
{
    private const int NumberBytesMax = 10;
    private const int PieceBytes = 256;

    private Span<byte> _span;
    private int _length;

    /// <summary>LEB128.</summary>
    public void Number(ulong value)
    {
        Reserve(NumberBytesMax);
        int at = _length;
        for (; value >= 0x80; value >>= 7)
            _span[at++] = (byte)(value | 0x80);
        _span[at] = (byte)value;
        _length = at + 1;
    }

    public void Count(int value) => Number((ulong)value);

    /// <summary>A time that has run out is 0, and an endless one is very long.</summary>
    public void Duration(TimeSpan time) => Number((ulong)Math.Clamp(time.Ticks, 0, (1L << 60) - 1));

    public void Flag(bool value) => Number(value ? 1u : 0u);

    public void Fixed(ulong value)
    {
        Reserve(sizeof(ulong));
        BinaryPrimitives.WriteUInt64LittleEndian(_span[_length..], value);
        _length += sizeof(ulong);
    }

    public void Block(scoped ReadOnlySpan<byte> bytes)
    {
        Count(bytes.Length);
        Reserve(bytes.Length);
        bytes.CopyTo(_span[_length..]);
        _length += bytes.Length;
    }

    public void Node(NodeId node)
    {
        int bytes = node == sender ? 0 : Encoding.UTF8.GetByteCount(node.Name);
        Count(bytes);
        Reserve(bytes);
        _length += bytes == 0 ? 0 : Encoding.UTF8.GetBytes(node.Name, _span[_length..]);
    }

    public void Address(Address address)
    {
        Node(address.Node);
        Number((ulong)address.Role);
        Number(address.Number);
    }

    public readonly void End() => output.Advance(_length);

    private void Reserve(int bytes)
    {
        if (_span.Length - _length < bytes)
            TakeSpan(bytes);
    }

    private void TakeSpan(int bytes)
    {
        output.Advance(_length);
        _span = output.GetSpan(bytes + PieceBytes);
        _length = 0;
    }
}
