using Akka.Configuration;
using AkkaKv.Api.Spelling;
using AkkaKv.Client.Options;

namespace AkkaKv.Coordination;

/// <summary>The security settings of a lease. Leases with equal ones share a client.</summary>
internal sealed record LeaseSecurity(ClientSecurityOptions Files, string? User, string? PasswordFile)
{
    // Akka can log its configuration, so the settings name files and contain no secret.
    public static LeaseSecurity Of(Config lease) => new(
        new ClientSecurityOptions
        {
            AuthorityFile = Text(lease, "authority-file"),
            CertificateFile = Text(lease, "certificate-file"),
            TokenFile = Text(lease, "token-file"),
            AllowPlaintextCredentials = lease.GetBoolean("allow-plaintext-credentials", false),
        },
        Text(lease, "user"),
        Text(lease, "password-file"));

    public ClientSecurityOptions Read()
    {
        string password = PasswordFile is null ? "" : SmallFile.Read(PasswordFile, SmallFile.Text).TrimEnd('\r', '\n');
        return (User ?? PasswordFile) is null ? Files : Files with { Credentials = Credentials.FromPassword(User ?? "", password) };
    }

    private static string? Text(Config lease, string name) => lease.GetString(name, "") is { Length: > 0 } text ? text : null;
}
