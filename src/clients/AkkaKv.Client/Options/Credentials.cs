using System.Text;

namespace AkkaKv.Client.Options;

/// <summary>A user's password, or a token. Immutable; no public member returns the secret.</summary>
public sealed class Credentials
{
    private Credentials(string? user, string secret, string header) => (User, Secret, Header) = (user, secret, header);

    /// <summary>The user of a password; null for a token.</summary>
    public string? User { get; }

    internal string Secret { get; }

    /// <summary>The value of the header <c>Authorization</c>.</summary>
    internal string Header { get; }

    /// <summary>Sent as HTTP Basic (RFC 7617), in UTF-8.</summary>
    /// <exception cref="ArgumentException">A text is empty, or the name has a colon.</exception>
    public static Credentials FromPassword(string user, string password)
    {
        if (string.IsNullOrEmpty(user) || string.IsNullOrEmpty(password) || user.Contains(':', StringComparison.Ordinal))
            throw Invalid("A login needs a user name without a colon, and a password that is not empty.");
        return new Credentials(user, password, "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));
    }

    /// <summary>Sent as HTTP Bearer (RFC 6750). White space around it is ignored.</summary>
    /// <exception cref="ArgumentException">The text cannot be a token.</exception>
    public static Credentials FromToken(string token)
    {
        ArgumentNullException.ThrowIfNull(token);
        string secret = token.Trim();
        if (secret.Length == 0 || secret.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw Invalid("A token must be printable ASCII without spaces, such as akv_ID_SECRET.");
        return new Credentials(null, secret, "Bearer " + secret);
    }

    /// <summary>The kind of the credentials, without the secret.</summary>
    public override string ToString() => User is null ? "a token" : $"the password of {User}";

    private static ArgumentException Invalid(string message) => new(message);
}
