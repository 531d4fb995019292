using System.Buffers.Binary;
using System.Security.Cryptography;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Encryption;

/// <summary>Decrypts objects on one thread.</summary>
internal sealed class RecordDecryptor(ulong storeId, Func<ulong, EncryptionKey?> findKey) : IDisposable
{
    // Each start of the node adds a salt or two. Deriving a key again takes a few microseconds.
    private const int DerivedKeysMax = 1024;

    private readonly Dictionary<(ulong KeyId, UInt128 Salt), AesGcm> _derived = [];
    private byte[] _identity = [];

    /// <summary>Takes the object from the bytes of a plain or an encrypted record.</summary>
    /// <param name="decryptor">Null for a store without encryption.</param>
    public static bool TryTakeObject(RecordDecryptor? decryptor, in RecordView record, byte[] bytes, out Memory<byte> content)
    {
        content = bytes.AsMemory(RecordFormat.HeaderBytes + record.Key.Length, record.Object.Length);
        return !RecordTypes.IsEncrypted(record.Type)
            || (decryptor is not null && decryptor.TryDecrypt(record.Type, record.Key, ref content));
    }

    /// <summary>Decrypts an envelope in place, and narrows it to the object.</summary>
    /// <returns>False when it was altered or belongs to another record. Its bytes are undefined then.</returns>
    public bool TryDecrypt(RecordType type, ReadOnlySpan<byte> key, ref Memory<byte> content)
    {
        Span<byte> envelope = content.Span;
        if (envelope.Length < EnvelopeFormat.HeaderBytes || AesOf(envelope) is not { } aes)
            return false;
        content = content[EnvelopeFormat.HeaderBytes..];
        ReadOnlySpan<byte> identity = EnvelopeFormat.IdentityOf(storeId, type, key, ref _identity);
        try
        {
            aes.Decrypt(envelope[EnvelopeFormat.Nonce], content.Span, envelope[EnvelopeFormat.Tag], content.Span, identity);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    public void Dispose() => Clear();

    private AesGcm? AesOf(ReadOnlySpan<byte> envelope)
    {
        ulong keyId = BinaryPrimitives.ReadUInt64LittleEndian(envelope);
        UInt128 salt = BinaryPrimitives.ReadUInt128LittleEndian(envelope[EnvelopeFormat.Salt]);
        if (_derived.TryGetValue((keyId, salt), out AesGcm? known))
            return known;
        if (findKey(keyId) is not { } key)
            return null;
        if (_derived.Count == DerivedKeysMax)
            Clear();
        return _derived[(keyId, salt)] = key.Derive(envelope[EnvelopeFormat.Salt], EnvelopeFormat.TagBytes);
    }

    private void Clear()
    {
        foreach (AesGcm aes in _derived.Values)
            aes.Dispose();
        _derived.Clear();
    }
}
