using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Shell;

/// <summary>A cluster and the login for it, as <c>akkakv login</c> stores them. Paths are absolute.</summary>
/// <remarks>Not a record, whose text would show the token.</remarks>
internal sealed class Profile
{
    public required IReadOnlyList<Uri> Endpoints { get; init; }

    public string? AuthorityFile { get; init; }

    public string? CertificateFile { get; init; }

    public string? TokenFile { get; init; }

    public string? Token { get; init; }

    /// <summary>The token's id, if the login created it. Other programs may use a token that the user supplied.</summary>
    public string? OwnTokenId { get; init; }

    /// <summary>The token replaced the one-time token, so it may be the cluster's only login.</summary>
    public bool IsFirstLogin { get; init; }

    public bool AllowPlaintextCredentials { get; init; }

    public AkkaKvClientOptions ToOptions() => new()
    {
        Endpoints = Endpoints,
        Security = new ClientSecurityOptions
        {
            Credentials = Token is null ? null : UsageException.Guard(() => Credentials.FromToken(Token)),
            TokenFile = TokenFile,
            CertificateFile = CertificateFile,
            AuthorityFile = AuthorityFile,
            AllowPlaintextCredentials = AllowPlaintextCredentials,
        },
    };
}
