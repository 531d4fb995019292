using System.Runtime.Serialization;
using System.Text;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>
/// The facts about a message that are needed before it is parsed. The version decides whether it may be parsed at all, and the
/// number of fields bounds what parsing allocates: two bytes of an empty sibling become an object of a hundred.
/// </summary>
internal static class EnvelopeScan
{
    private const int VarintType = 0;
    private const int EightBytesType = 1;
    private const int LengthType = 2;
    private const int FourBytesType = 5;
    private const int VarintBytesMax = 10;

    /// <summary>The version that the message requires; 1 or more.</summary>
    /// <exception cref="SerializationException">The bytes are no protobuf message, or state no version.</exception>
    public static int VersionOf(ReadOnlySpan<byte> bytes)
    {
        ulong version = 0;
        while (bytes.Length > 0)
        {
            Field field = Next(ref bytes);
            if (field is { Number: V1.Envelope.VersionFieldNumber, Type: VarintType })
                version = field.Varint;
        }

        return version is > 0 and <= int.MaxValue
            ? (int)version
            : throw new SerializationException($"A message to AkkaKv's gateway must state its version, 1 or more; found {version}.");
    }

    /// <summary>The number of fields in the body; a repeated field counts each time.</summary>
    /// <param name="bytes">The message.</param>
    /// <param name="body">The field that holds the body.</param>
    /// <exception cref="SerializationException">The bytes are no protobuf message.</exception>
    public static int BodyFieldsOf(ReadOnlySpan<byte> bytes, int body)
    {
        int fields = 0;
        while (bytes.Length > 0)
        {
            Field field = Next(ref bytes);
            if (field.Number != (ulong)body)
                continue;
            for (ReadOnlySpan<byte> content = field.Content; content.Length > 0; fields++)
                Next(ref content);
        }

        return fields;
    }

    /// <summary>Reads a frame whose parts refer to its bytes. The generated parser would copy each piece of a large value.</summary>
    /// <exception cref="SerializationException">The bytes are no protobuf message, or have no frame.</exception>
    public static KvFrame FrameOf(ReadOnlyMemory<byte> envelope)
    {
        (List<FramePart>? parts, int frameBytesMax) = (null, 0);
        for (ReadOnlySpan<byte> rest = envelope.Span; rest.Length > 0;)
        {
            if (Next(ref rest) is not { Number: V1.Envelope.FrameFieldNumber, Type: LengthType, Content: var frame })
                continue;
            for (parts ??= []; frame.Length > 0;)
            {
                Field field = Next(ref frame);
                if (field is { Number: V1.Frame.PartsFieldNumber, Type: LengthType })
                    parts.Add(PartOf(envelope, field.Content));
                else if (field is { Number: V1.Frame.FrameBytesMaxFieldNumber, Type: VarintType })
                    frameBytesMax = (int)field.Varint;
            }
        }

        return new KvFrame(parts ?? throw new SerializationException("A message frame1 must contain Frame; found none."), frameBytesMax);
    }

    private static FramePart PartOf(ReadOnlyMemory<byte> envelope, ReadOnlySpan<byte> part)
    {
        (long call, string manifest, int length, int offset, ReadOnlyMemory<byte> bytes) = (0, "", 0, 0, default);
        while (part.Length > 0)
        {
            Field field = Next(ref part);
            switch (field.Number, field.Type)
            {
                case (V1.FramePart.CallFieldNumber, VarintType): call = (long)field.Varint; break;
                case (V1.FramePart.ManifestFieldNumber, LengthType): manifest = Encoding.UTF8.GetString(field.Content); break;
                case (V1.FramePart.LengthFieldNumber, VarintType): length = (int)field.Varint; break;
                case (V1.FramePart.OffsetFieldNumber, VarintType): offset = (int)field.Varint; break;
                case (V1.FramePart.BytesFieldNumber, LengthType):
                    bytes = envelope.Span.Overlaps(field.Content, out int start) ? envelope.Slice(start, field.Content.Length) : default;
                    break;
                default: break; // A field of a newer release.
            }
        }

        return new FramePart(call, manifest, length, offset, bytes);
    }

    private static Field Next(ref ReadOnlySpan<byte> bytes)
    {
        ulong tag = Varint(ref bytes);
        int type = (int)(tag & 7);
        ulong value = type is VarintType or LengthType ? Varint(ref bytes) : 0;
        ulong length = type switch
        {
            VarintType => 0,
            EightBytesType => sizeof(ulong),
            LengthType => value,
            FourBytesType => sizeof(uint),
            _ => throw new SerializationException($"A field of a message must have the type 0, 1, 2 or 5; found {type}."),
        };
        if (length > (ulong)bytes.Length)
            throw new SerializationException($"A field of {length} bytes must lie within its message; {bytes.Length} bytes are left.");
        ReadOnlySpan<byte> content = bytes[..(int)length];
        bytes = bytes[(int)length..];
        return new Field(tag >> 3, type, value, content);
    }

    private static ulong Varint(ref ReadOnlySpan<byte> bytes)
    {
        ulong value = 0;
        for (int i = 0; i < Math.Min(bytes.Length, VarintBytesMax); i++)
        {
            value |= (ulong)(bytes[i] & 0x7F) << (7 * i);
            if (bytes[i] < 0x80)
            {
                bytes = bytes[(i + 1)..];
                return value;
            }
        }

        throw new SerializationException($"A number must have at most {VarintBytesMax} bytes and end within its message.");
    }

    private readonly ref struct Field(ulong number, int type, ulong varint, ReadOnlySpan<byte> content)
    {
        public ulong Number { get; } = number;

        public int Type { get; } = type;

        public ulong Varint { get; } = varint;

        public ReadOnlySpan<byte> Content { get; } = content;
    }
}
