using System.Buffers.Binary;
using System.Text.Unicode;
using AkkaKv.Api;
using AkkaKv.AspNetCore;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AkkaKv.Grpc;

/// <summary>
/// Checks a request before it is parsed, because a parsed field can take fifty times its bytes. Unknown fields are refused like unknown
/// parameters in HTTP: the node must not ignore a condition of a newer client.
/// </summary>
internal static class MessageCheck
{
    // A flag for compression, and the length.
    public const int PrefixBytes = 5;
    private const int FieldsMax = 16 * Batch.KeysMax;

    public static ProblemDocument? ProblemOf(byte[] body, MessageDescriptor type)
    {
        if (body is not [0, _, _, _, _, ..] || BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(1)) != body.Length - PrefixBytes)
            return CallErrors.Invalid("The request must be exactly one uncompressed message.");
        try
        {
            int fields = 0;
            return ProblemOf(new ArraySegment<byte>(body)[PrefixBytes..], type, ref fields);
        }
        catch (InvalidProtocolBufferException)
        {
            return Malformed(type);
        }
    }

    // No request type contains itself, so the recursion is as deep as akkakv.proto.
    private static ProblemDocument? ProblemOf(ArraySegment<byte> message, MessageDescriptor type, ref int fields)
    {
        Span<bool> isSet = stackalloc bool[type.Fields.InDeclarationOrder().Count];
        using var input = new CodedInputStream(message.Array, message.Offset, message.Count);
        while (!input.IsAtEnd)
        {
            if (++fields > FieldsMax)
                return Problems.Of(RequestErrors.BatchTooLong(null));
            uint tag = input.ReadTag();
            if (type.FindFieldByNumber(WireFormat.GetTagFieldNumber(tag)) is not { } field)
                return CallErrors.Invalid($"{type.Name} has no field {WireFormat.GetTagFieldNumber(tag)} in the release of this node.");

            // The parser would keep only the last value. The fields of a oneof count as one.
            int slot = (field.ContainingOneof?.Fields[0] ?? field).Index;
            if (isSet[slot] && !field.IsRepeated)
                return CallErrors.Invalid($"{type.Name} must have one {field.RealContainingOneof?.Name ?? field.Name} at most; found two.");
            isSet[slot] = true;
            bool hasLength = field.FieldType is FieldType.Message or FieldType.String or FieldType.Bytes;
            WireFormat.WireType scalar = field.FieldType == FieldType.Double ? WireFormat.WireType.Fixed64 : WireFormat.WireType.Varint;
            if (WireFormat.GetTagWireType(tag) != (hasLength ? WireFormat.WireType.LengthDelimited : scalar))
                return Malformed(type);
            int start = (int)input.Position - message.Offset;
            input.SkipLastField();
            if (!hasLength)
                continue;

            // The content follows the last byte of its length.
            ArraySegment<byte> content = message[start..((int)input.Position - message.Offset)];
            content = content[(content.AsSpan().IndexOfAnyInRange((byte)0, (byte)0x7F) + 1)..];
            if (field.FieldType == FieldType.String && !Utf8.IsValid(content))
                return Malformed(type);
            if (field.FieldType == FieldType.Message && ProblemOf(content, field.MessageType, ref fields) is { } problem)
                return problem;
        }

        return null;
    }

    private static ProblemDocument Malformed(MessageDescriptor type) => CallErrors.Invalid($"The bytes are not a valid {type.Name}.");
}
