using System.Buffers.Binary;
using System.Security.Cryptography;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Encryption;

/// <summary>Encrypts objects on one thread.</summary>
/// <remarks>
/// Invariant: a derived key is used by one encryptor, which counts its records. The salt is random and never read back from the disk, so a
/// crash, a copied directory or another node with the same key file cannot repeat a nonce.
/// </remarks>
internal sealed class RecordEncryptor(ulong storeId, Func<EncryptionKey> currentKey, EncryptionOptions options) : IDisposable
{
    private const int KeptBytesMax = 4 << 20;

    private readonly byte[] _header = new byte[EnvelopeFormat.HeaderBytes];
    private byte[] _identity = [];
    private byte[] _buffer = [];
    private AesGcm? _aes;
    private ulong _keyId;
    private uint _counter;
    private long _bytes;

    /// <param name="type">The type of the encrypted record.</param>
    /// <returns>The envelope, which is valid until the next call.</returns>
    public ReadOnlySpan<byte> Encrypt(RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        EncryptionKey current = currentKey();
        if (current.Id != _keyId || _bytes >= options.BytesPerSalt)
            Renew(current);
        Span<byte> envelope = BufferOf(EnvelopeFormat.HeaderBytes + value.Length);
        _bytes += envelope.Length;
        _header.CopyTo(envelope);
        BinaryPrimitives.WriteUInt32LittleEndian(envelope[EnvelopeFormat.Counter], checked(_counter++));
        ReadOnlySpan<byte> identity = EnvelopeFormat.IdentityOf(storeId, type, key, ref _identity);
        Span<byte> ciphertext = envelope[EnvelopeFormat.HeaderBytes..];
        _aes!.Encrypt(envelope[EnvelopeFormat.Nonce], value, ciphertext, envelope[EnvelopeFormat.Tag], identity);
        return envelope;
    }

    public void Dispose() => _aes?.Dispose();

    private void Renew(EncryptionKey key)
    {
        Span<byte> salt = _header.AsSpan(EnvelopeFormat.Salt);
        BinaryPrimitives.WriteUInt64LittleEndian(_header, key.Id);
        BinaryPrimitives.WriteUInt128LittleEndian(salt, new UInt128(options.DrawSalt(), options.DrawSalt()));
        _aes?.Dispose();
        _aes = key.Derive(salt, EnvelopeFormat.TagBytes);
        (_keyId, _counter, _bytes) = (key.Id, 0, 0);
    }

    private Span<byte> BufferOf(int bytes)
    {
        if (bytes > KeptBytesMax)
            return GC.AllocateUninitializedArray<byte>(bytes);
        if (_buffer.Length < bytes)
            _buffer = new byte[Math.Min(KeptBytesMax, 2 * bytes)];
        return _buffer.AsSpan(0, bytes);
    }
}
