using System.Security.Cryptography;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Security.Users;

/// <summary>PBKDF2 with HMAC-SHA-256 (RFC 8018). Salt and hash are hexadecimal.</summary>
internal sealed record PasswordHash(int Iterations, string Salt, string Hash)
{
    public static PasswordHash Of(string password, int iterations)
    {
        PasswordHash salted = Unmatchable(iterations);
        return salted with { Hash = Convert.ToHexString(salted.Derive(password)) };
    }

    /// <summary>Takes as long to check as a real one, so that a refusal does not reveal which users exist.</summary>
    public static PasswordHash Unmatchable(int iterations) => new(iterations, RandomNumberGenerator.GetHexString(32), Hash: "");

    public bool Matches(string password) => CryptographicOperations.FixedTimeEquals(Derive(password), Convert.FromHexString(Hash));

    private byte[] Derive(string password) => Rfc2898DeriveBytes.Pbkdf2(
        StrictText.Encode(password), Convert.FromHexString(Salt), Iterations, HashAlgorithmName.SHA256, SHA256.HashSizeInBytes);
}
