using System.Security.Cryptography;

namespace AkkaKv.Api;

/// <summary>The facts that must be the same on every member; a node that wants to join is compared with them.</summary>
/// <param name="Name">The cluster's name.</param>
/// <param name="SecretFingerprint">The fingerprint of the secret that seals the context tokens: see <see cref="FingerprintOf"/>.</param>
/// <param name="ProtocolMin">The oldest version of the peer protocol that this node speaks.</param>
/// <param name="ProtocolMax">The newest version of the peer protocol that this node speaks.</param>
public sealed record ClusterFacts(string Name, string SecretFingerprint, int ProtocolMin, int ProtocolMax)
{
    /// <summary>A text that differs for different secrets and reveals nothing of them: 16 hexadecimal digits.</summary>
    public static string FingerprintOf(ReadOnlySpan<byte> secret)
    {
        Span<byte> digest = stackalloc byte[HMACSHA256.HashSizeInBytes];
        HMACSHA256.HashData("akkakv context secret"u8, SHA256.HashData(secret), digest);
        return Convert.ToHexString(digest[..8]).ToLowerInvariant();
    }
}
