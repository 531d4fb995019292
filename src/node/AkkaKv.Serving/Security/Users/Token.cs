using System.Security.Cryptography;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Security.Users;

/// <summary>The origin of a token. The numbers are stored.</summary>
internal enum TokenKind
{
    Api = 0,

    /// <summary>Exchanged for a password or for the one-time token. It ends when its user's password is replaced.</summary>
    Login = 1,

    /// <summary>Logged by a node. It can only be exchanged for another token, once.</summary>
    Setup = 2,
}

/// <summary>A stored token. Its text has 256 random bits, so one round of SHA-256 protects it.</summary>
internal sealed record Token(string Id, string User, TokenKind Kind, string Hash, DateTimeOffset ExpiresAt)
{
    public const string Prefix = "akv_";

    public static (Token Token, string Text) Create(string user, TokenKind kind, DateTimeOffset expiresAt)
    {
        string id = (kind == TokenKind.Setup ? "setup-" : "") + RandomNumberGenerator.GetHexString(16, lowercase: true);
        string text = $"{Prefix}{id}_{RandomNumberGenerator.GetHexString(64, lowercase: true)}";
        return (new Token(id, user, kind, HashOf(text), expiresAt), text);
    }

    public static bool IsToken(string secret) => secret.StartsWith(Prefix, StringComparison.Ordinal);

    public static string HashOf(string text) => Convert.ToHexString(SHA256.HashData(StrictText.Encode(text)));
}
