using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>Copies objects and hints so that they have the current key.</summary>
internal sealed class Reencryption(RecordDecryptor decryptor, RecordEncryptor encryptor)
{
    public void Copy(RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, CompactedFile target)
    {
        Memory<byte> content = value.ToArray();
        // An altered record stays as it is: a read reports it, and the other owners replace it.
        if (RecordTypes.IsEncrypted(type) && !decryptor.TryDecrypt(type, key, ref content))
        {
            target.Append(type, key, value);
            return;
        }

        RecordType encrypted = RecordTypes.EncryptedOf(type);
        target.Append(encrypted, key, encryptor.Encrypt(encrypted, key, content.Span));
    }
}

/// <summary>The encryption of a new compacted file. The default copies records as they are, and promises nothing.</summary>
/// <param name="KeyId">See <see cref="SegmentHeader.KeyId"/>.</param>
/// <param name="Reencryption">Null copies the records as they are.</param>
internal readonly record struct RunEncryption(ulong KeyId, Reencryption? Reencryption);
