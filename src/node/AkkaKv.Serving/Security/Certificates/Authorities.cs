using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Security.Certificates;

/// <summary>Checks certificates against a fixed set of authorities. It uses neither the network nor the system's authorities.</summary>
/// <param name="trusted">The roots. A certificate among them that is not self-signed is only an intermediate.</param>
/// <param name="intermediates">Further intermediates.</param>
internal sealed class Authorities(X509Certificate2Collection trusted, X509Certificate2Collection intermediates)
{
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    public const string ClientUsage = "1.3.6.1.5.5.7.3.2";

    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(trusted);
        policy.ExtraStore.AddRange(intermediates);
        return policy;
    }

    /// <summary>Returns null for a valid certificate, and otherwise the reason as a sentence.</summary>
    /// <param name="certificate">The certificate of a node or a client.</param>
    /// <param name="now">The present time.</param>
    /// <param name="authorityExpiry">The earliest expiry of the authorities above it.</param>
    public string? Check(X509Certificate2 certificate, DateTimeOffset now, out DateTimeOffset authorityExpiry)
    {
        authorityExpiry = default;
        using var chain = new X509Chain { ChainPolicy = Policy() };
        chain.ChainPolicy.VerificationTime = now.UtcDateTime;
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(ClientUsage));
        try
        {
            if (!chain.Build(certificate))
                return ReasonOf(chain, certificate, now);
            if (chain.ChainElements.Count < 2 || certificate.Extensions.Any(MarksAuthority))
                return "The certificate belongs to an authority, not to a node or a client.";
            authorityExpiry = chain.ChainElements.Skip(1).Min(static element => CertificateExpiry.Of(element.Certificate));
            return null;
        }
        catch (CryptographicException)
        {
            return "The certificate is malformed.";
        }
    }

    private static bool MarksAuthority(X509Extension extension) =>
        extension is X509BasicConstraintsExtension { CertificateAuthority: true };

    private static string ReasonOf(X509Chain chain, X509Certificate2 certificate, DateTimeOffset now)
    {
        var faults = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, static (all, each) => all | each.Status);
        return faults switch
        {
            X509ChainStatusFlags.NotTimeValid when now >= CertificateExpiry.Of(certificate) =>
                $"The certificate expired on {CertificateExpiry.Of(certificate):u}.",
            X509ChainStatusFlags.NotTimeValid when now < new DateTimeOffset(certificate.NotBefore) =>
                $"The certificate is not valid before {certificate.NotBefore.ToUniversalTime():u}.",
            X509ChainStatusFlags.NotTimeValid => "The certificate's authority has expired or is not valid yet.",
            X509ChainStatusFlags.NotValidForUsage => "The certificate's key usage does not permit client authentication.",
            _ => $"The certificate is not from an authority in {CertificateDirectory.AuthorityFile}.",
        };
    }
}
