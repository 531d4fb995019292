using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Security.Certificates;

/// <summary>Creates keys (ECDSA P-256) and certificates (RFC 5280) as PEM text.</summary>
internal static class Issuer
{
    private const int SerialBytes = 16;
    private const string AuthorityPrefix = "CN=AkkaKv authority ";

    // A new certificate must also be valid on a machine whose clock is behind.
    private static readonly TimeSpan Backdating = TimeSpan.FromHours(1);

    public static (string Certificate, string Key) CreateAuthority(DateTimeOffset now, TimeSpan lifetime)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        // Some clients find an issuer by its name alone, and two authorities are trusted during a rotation.
        var subject = new X500DistinguishedName($"{AuthorityPrefix}{RandomNumberGenerator.GetHexString(8)}");
        CertificateRequest request = RequestOf(subject, key, X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        using X509Certificate2 certificate = request.CreateSelfSigned(now - Backdating, now + lifetime);
        return (certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>Returns a certificate followed by its new key. It expires with its authority at the latest.</summary>
    public static string Issue(
        X509Certificate2 authority, CertificateIdentity identity, IEnumerable<string> hosts, DateTimeOffset now, TimeSpan lifetime)
    {
        DateTimeOffset authorityExpiry = CertificateExpiry.Of(authority);
        if (authorityExpiry <= now)
            throw new CertificateException($"The authority expired on {authorityExpiry:u}. Run `akkakv cert renew --authority`.");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = RequestOf(identity.ToSubject(), key, X509KeyUsageFlags.DigitalSignature);
        OidCollection usages = [new Oid(Authorities.ClientUsage)];
        if (identity.IsNode)
        {
            usages.Add(new Oid(Authorities.ServerUsage));
            request.CertificateExtensions.Add(NamesOf(hosts));
        }

        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        if (authority.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() is { } authorityKey)
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(authorityKey));
        using ECDsa signer = authority.GetECDsaPrivateKey()!;
        DateTimeOffset expiry = now + lifetime < authorityExpiry ? now + lifetime : authorityExpiry;
        using X509Certificate2 certificate =
            request.Create(authority.SubjectName, X509SignatureGenerator.CreateForECDsa(signer), now - Backdating, expiry, NewSerial());
        return $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    /// <summary>When a certificate was issued. For one of another authority that is the start of its validity.</summary>
    public static DateTimeOffset IssueTimeOf(X509Certificate2 certificate) => new DateTimeOffset(certificate.NotBefore)
        + (certificate.Issuer.StartsWith(AuthorityPrefix, StringComparison.Ordinal) ? Backdating : TimeSpan.Zero);

    private static CertificateRequest RequestOf(X500DistinguishedName subject, ECDsa key, X509KeyUsageFlags usage)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private static X509Extension NamesOf(IEnumerable<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in hosts.Union(["localhost", "127.0.0.1", "::1"], StringComparer.OrdinalIgnoreCase))
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        return names.Build();
    }

    // Positive and without a leading zero, so that all tools print the same digits.
    private static byte[] NewSerial()
    {
        byte[] serial = RandomNumberGenerator.GetBytes(SerialBytes);
        serial[0] = (byte)((serial[0] & 0x3F) | 0x40);
        return serial;
    }
}
