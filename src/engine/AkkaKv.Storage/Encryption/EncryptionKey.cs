using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;

namespace AkkaKv.Storage.Encryption;

/// <summary>A secret of 256 bits. It encrypts nothing itself: the keys of AES are derived from it (HKDF, RFC 5869).</summary>
public sealed class EncryptionKey
{
    public const int Bytes = 32;

    /// <summary>The id that represents plain values. No key has it.</summary>
    internal const ulong PlainId = 0;

    private readonly byte[] _secret;

    /// <param name="secret">32 random bytes.</param>
    public EncryptionKey(ReadOnlySpan<byte> secret)
    {
        if (secret.Length != Bytes)
            throw new ArgumentException($"A key must have {Bytes} bytes; found {secret.Length}.", nameof(secret));
        _secret = secret.ToArray();
        Span<byte> id = stackalloc byte[sizeof(ulong)];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, id, salt: [], "akkakv key id"u8);
        Id = Math.Max(PlainId + 1, BinaryPrimitives.ReadUInt64LittleEndian(id));
    }

    /// <summary>A public fingerprint. A wrong key has another id, so it is noticed before anything is decrypted.</summary>
    public ulong Id { get; }

    public static EncryptionKey Generate() => new(RandomNumberGenerator.GetBytes(Bytes));

    /// <summary>An id as logs and commands show it.</summary>
    public static string TextOf(ulong id) => id == PlainId ? "plain" : id.ToString("x16", CultureInfo.InvariantCulture);

    public override string ToString() => TextOf(Id);

    internal string ExportSecret() => Convert.ToBase64String(_secret);

    internal AesGcm Derive(ReadOnlySpan<byte> salt, int tagBytes)
    {
        Span<byte> derived = stackalloc byte[Bytes];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, _secret, derived, salt, "akkakv record key"u8);
        var aes = new AesGcm(derived, tagBytes);
        CryptographicOperations.ZeroMemory(derived);
        return aes;
    }
}
