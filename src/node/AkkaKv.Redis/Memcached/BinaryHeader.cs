using System.Buffers.Binary;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Memcached;

/// <summary>The start of a request in memcached's binary protocol. The extras, the key and the value follow, in this order.</summary>
/// <param name="BodyBytes">The bytes of all three.</param>
/// <param name="Opaque">The response repeats it.</param>
/// <param name="Cas">The version that the item must have; 0 for any.</param>
internal readonly record struct BinaryHeader(byte Opcode, ushort KeyBytes, byte ExtrasBytes, uint BodyBytes, uint Opaque, ulong Cas)
{
    public const int Bytes = 24;
    public const byte RequestMagic = 0x80;

    private const byte ResponseMagic = 0x81;

    public long ValueBytes => (long)BodyBytes - ExtrasBytes - KeyBytes;

    public static BinaryHeader Of(ReadOnlySpan<byte> bytes) => new(
        bytes[1],
        BinaryPrimitives.ReadUInt16BigEndian(bytes[2..]),
        bytes[4],
        BinaryPrimitives.ReadUInt32BigEndian(bytes[8..]),
        BinaryPrimitives.ReadUInt32BigEndian(bytes[12..]),
        BinaryPrimitives.ReadUInt64BigEndian(bytes[16..]));

    /// <summary>The whole response to this request.</summary>
    public Reply Response(BinaryStatus status, string text = "", ulong cas = 0, ReadOnlySpan<byte> key = default) =>
        Response(status, MemcachedText.BytesOf(text), cas, key, flags: null);

    /// <inheritdoc cref="Response(BinaryStatus, string, ulong, ReadOnlySpan{byte})"/>
    public Reply Response(BinaryStatus status, ReadOnlyMemory<byte> value, ulong cas, ReadOnlySpan<byte> key, uint? flags)
    {
        int extrasBytes = flags is null ? 0 : sizeof(uint);
        byte[] response = new byte[Bytes + extrasBytes + key.Length];
        (response[0], response[1], response[4]) = (ResponseMagic, Opcode, (byte)extrasBytes);
        BinaryPrimitives.WriteUInt16BigEndian(response.AsSpan(2), (ushort)key.Length);
        BinaryPrimitives.WriteUInt16BigEndian(response.AsSpan(6), (ushort)status);
        BinaryPrimitives.WriteInt32BigEndian(response.AsSpan(8), response.Length - Bytes + value.Length);
        BinaryPrimitives.WriteUInt32BigEndian(response.AsSpan(12), Opaque);
        BinaryPrimitives.WriteUInt64BigEndian(response.AsSpan(16), cas);
        if (flags is { } number)
            BinaryPrimitives.WriteUInt32BigEndian(response.AsSpan(Bytes), number);
        key.CopyTo(response.AsSpan(Bytes + extrasBytes));
        return SharedReply.Around(response, value, end: default);
    }
}

internal enum BinaryStatus
{
    Success = 0,
    NotFound = 1,
    Exists = 2,
    TooLarge = 3,
    InvalidArguments = 4,
    NotStored = 5,
    NotANumber = 6,
    AuthenticationError = 0x20,
    UnknownCommand = 0x81,
    OutOfMemory = 0x82,
    InternalError = 0x84,
    Busy = 0x85,
    TemporaryFailure = 0x86,
}
