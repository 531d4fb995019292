using System.Buffers.Binary;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Encryption;

/// <summary>The object of an encrypted record: 8 bytes key id, 16 salt, 4 counter, 16 tag, and the ciphertext of AES-256-GCM.</summary>
/// <remarks>The key of AES is derived from the named key and the salt. The nonce is the second half of the salt and the counter.</remarks>
internal static class EnvelopeFormat
{
    public const int HeaderBytes = 44;
    public const int TagBytes = 16;

    private const int IdentityFixedBytes = sizeof(ulong) + 1;

    public static Range Salt => 8..24;

    public static Range Counter => 24..28;

    public static Range Nonce => 16..28;

    public static Range Tag => 28..HeaderBytes;

    /// <summary>The associated data: store id, type and key. The position is left out, so that a compaction can copy a record.</summary>
    /// <param name="buffer">Holds the result, and grows where needed.</param>
    public static ReadOnlySpan<byte> IdentityOf(ulong storeId, RecordType type, ReadOnlySpan<byte> key, ref byte[] buffer)
    {
        int length = IdentityFixedBytes + key.Length;
        if (buffer.Length < length)
            buffer = new byte[2 * length];
        BinaryPrimitives.WriteUInt64LittleEndian(buffer, storeId);
        buffer[sizeof(ulong)] = (byte)type;
        key.CopyTo(buffer.AsSpan(IdentityFixedBytes));
        return buffer.AsSpan(0, length);
    }
}
