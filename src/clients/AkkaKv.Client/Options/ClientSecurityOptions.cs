namespace AkkaKv.Client.Options;

/// <summary>How a client logs in, and which nodes it trusts.</summary>
/// <remarks>
/// A client in use reads the files again every second, and at once when a login or a TLS handshake fails. While a file is missing or
/// invalid, it keeps the last valid contents.
/// </remarks>
public sealed record ClientSecurityOptions
{
    /// <summary>A password or a token. <see cref="AkkaKvClient.UseCredentials"/> replaces it.</summary>
    public Credentials? Credentials { get; init; }

    /// <summary>A file that contains a token, instead of <see cref="Credentials"/>.</summary>
    public string? TokenFile { get; init; }

    /// <summary>A PEM file with the client's certificate and its key, such as <c>client.USER.pem</c>.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>A PEM file with the only authorities to trust, such as <c>ca.crt</c>. Default: those of the operating system.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>Sends a password or a token over http to other machines too. Only for a network that is encrypted otherwise.</summary>
    public bool AllowPlaintextCredentials { get; init; }

    /// <summary>The reason why no password or token may go to this URL; null when they may.</summary>
    internal string? PlaintextRefusalOf(Uri url) => url.Scheme is "https" or "rediss" || url.IsLoopback || AllowPlaintextCredentials
        ? null
        : $"{url} does not use TLS, so the credentials were not sent. Use a URL with TLS, or allow plaintext credentials.";
}
