using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.Kernel;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>Reads the bytes of a <see cref="PackedWriter"/>. A field out of its bounds is a <see cref="WireFormatException"/>.</summary>
internal ref struct PackedReader(ReadOnlySpan<byte> bytes, NodeId sender)
{
    // Nearly every name is the receiver's own.
    [ThreadStatic]
    private static string? s_lastName;

    // Clients mostly repeat their command.
    [ThreadStatic]
    private static byte[]? s_lastCommand;

    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private int _at;

    public readonly ReadOnlySpan<byte> Rest => _bytes[_at..];

    public readonly NodeId Sender => sender;

    public ulong Number()
    {
        ReadOnlySpan<byte> rest = Rest;
        ulong value = 0;
        for (int at = 0; at < rest.Length && at < 10; at++)
        {
            value |= (ulong)(rest[at] & 0x7F) << (7 * at);
            if (rest[at] >= 0x80)
                continue;
            _at += at + 1;
            return value;
        }

        throw new WireFormatException("A message from a peer is malformed: a number has no end.");
    }

    public uint Number32() => (uint)Within(0, uint.MaxValue, "a term or a kind has 32 bits");

    public int Count(int min, int max, string rule) => (int)Within((ulong)min, (ulong)max, rule);

    /// <summary>The length of a list, each of whose items has at least one byte.</summary>
    public int Length(int min = 0, int max = int.MaxValue) => Count(min, Math.Min(max, Rest.Length), "a length is within its bounds");

    /// <summary>An array with the <see cref="Length"/> of a list.</summary>
    public T[] ArrayOf<T>(int max = int.MaxValue) => Length(max: max) is > 0 and var length ? new T[length] : [];

    public TimeSpan Duration() => Fields.TimeOf((long)Number());

    public bool Flag() => Within(0, 1, "a flag is 0 or 1") == 1;

    public ulong Fixed() => BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong)));

    public ReadOnlySpan<byte> Block() => Take(Length());

    public byte[] Bytes() => Block().ToArray();

    /// <summary>As <see cref="Bytes"/>, but the array may be shared.</summary>
    public byte[] CommandName()
    {
        ReadOnlySpan<byte> name = Block();
        return s_lastCommand is { } last && name.SequenceEqual(last) ? last : RememberCommand(name);
    }

    public StoreKey Key() => Fields.KeyOf(Bytes());

    public long Epoch() => Fields.EpochOf((long)Number());

    public NodeId Node()
    {
        ReadOnlySpan<byte> name = Block();
        if (name.IsEmpty)
            return sender;
        return new(s_lastName is { } last && Ascii.Equals(name, last) ? last : Remember(name));
    }

    public Address Address() => new(Node(), Fields.RoleOf(Number32()), Number());

    /// <summary>A rare part, as Protocol Buffers.</summary>
    public T Proto<T>(MessageParser<T> parser)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(Block());
        }
        catch (InvalidProtocolBufferException cause)
        {
            throw new WireFormatException($"A part of a message from {sender} does not parse.", cause);
        }
    }

    private static byte[] RememberCommand(ReadOnlySpan<byte> name) => s_lastCommand = name.ToArray();

    private static string Remember(ReadOnlySpan<byte> name) => s_lastName = Fields.NodeNameOf(Encoding.UTF8.GetString(name));

    public ulong Within(ulong min, ulong max, string rule)
    {
        ulong value = Number();
        Fields.Require(value >= min && value <= max, rule, value);
        return value;
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        Fields.Require(count <= Rest.Length, "a field ends within its message; bytes", count);
        ReadOnlySpan<byte> taken = Rest[..count];
        _at += count;
        return taken;
    }
}
