using System.Security.Cryptography;

namespace AkkaKv.Storage.Encryption;

/// <summary>How a store encrypts its objects and hints. See <c>docs/operating/encryption.md</c>.</summary>
/// <param name="ReadKeys">
/// Called at the opening, and then between compactions on their thread. May throw <see cref="EncryptionKeyException"/>.
/// </param>
public sealed record EncryptionOptions(Func<KeyRing> ReadKeys)
{
    /// <summary>Draws half of a salt. A repeated salt breaks the encryption, so only a simulation may replace this.</summary>
    public Func<ulong> DrawSalt { get; init; } = static () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    /// <summary>Called on the compaction's thread with the progress of a rotation.</summary>
    public Action<string>? Progressed { get; init; }

    /// <summary>Called on the compaction's thread, once for each reason, when the keys cannot be read or changed.</summary>
    public Action<string>? Failed { get; init; }

    /// <summary>
    /// The bytes after which a new key is derived: fewer than 2³¹ records and 2³³ blocks, below the limit of TLS 1.3 (RFC 8446, 5.5).
    /// </summary>
    internal long BytesPerSalt { get; init; } = 1L << 36;
}
