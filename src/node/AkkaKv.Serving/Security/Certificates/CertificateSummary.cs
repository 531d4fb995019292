using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Security.Certificates;

/// <summary>The public facts of a certificate in a file.</summary>
/// <param name="Path">The file.</param>
/// <param name="Identity">The subject.</param>
/// <param name="Serial">The serial number, by which it is revoked.</param>
/// <param name="Expiry">The last valid moment.</param>
/// <param name="Hosts">The names and addresses for which a client accepts it.</param>
public sealed record CertificateSummary(
    string Path, CertificateIdentity Identity, string Serial, DateTimeOffset Expiry, IReadOnlyList<string> Hosts)
{
    /// <summary>The common name of its authority.</summary>
    public required string IssuerName { get; init; }

    /// <summary>The reason why a node would refuse it, apart from a revocation; null for none.</summary>
    public string? Problem { get; init; }

    internal static CertificateSummary Of(string path, X509Certificate2 certificate)
    {
        string[] hosts = [.. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(static names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(static each => $"{each}")))];
        return new(path, CertificateIdentity.Of(certificate), certificate.SerialNumber, CertificateExpiry.Of(certificate), hosts)
        {
            IssuerName = certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: true),
        };
    }
}
