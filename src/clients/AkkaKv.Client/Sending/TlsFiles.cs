using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Spelling;
using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>The contents of a client's PEM files at one moment; null for a file that it does not use.</summary>
internal sealed record TlsFiles(string? Authorities, string? Certificate)
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    /// <exception cref="ArgumentException">A file cannot be read.</exception>
    public static TlsFiles Read(ClientSecurityOptions options) => new(ReadPem(options.AuthorityFile), ReadPem(options.CertificateFile));

    /// <exception cref="ArgumentException">The file cannot be read.</exception>
    public static string? ReadText(string? path) => Read(path, SmallFile.Text);

    /// <exception cref="ArgumentException">The file cannot be read.</exception>
    public static string? ReadPem(string? path) => Read(path, SmallFile.Pem);

    private static string? Read(string? path, Func<FileStream, string> read)
    {
        if (path is null)
            return null;
        try
        {
            return SmallFile.Read(path, file => file.CanSeek ? read(file) : throw new IOException("A pipe cannot be read again."));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            throw new ArgumentException($"{path} must be a regular file that this user can read. {failure.Message}", failure);
        }
    }

    /// <summary>The settings of a handshake. The framework checks the node's chain, dates and host name.</summary>
    /// <exception cref="ArgumentException">A file has other contents.</exception>
    public SslClientAuthenticationOptions Parse(ClientSecurityOptions options) => new()
    {
        CertificateChainPolicy = Parse(Authorities, PolicyOf, $"{options.AuthorityFile} must contain certificates in PEM, as ca.crt does."),
        ClientCertificateContext = Parse(
            Certificate, ContextOf, $"{options.CertificateFile} must contain a certificate and its key in PEM, as client.USER.pem does."),

        // A resumed session would keep the certificates of the earlier one.
        AllowTlsResume = false,
    };

    /// <summary>Hides the key.</summary>
    public override string ToString() => nameof(TlsFiles);

    private static T? Parse<T>(string? pem, Func<string, T> parse, string requirement)
        where T : class
    {
        try
        {
            return pem is null ? null : parse(pem);
        }
        catch (Exception invalid) when (invalid is CryptographicException or ArgumentException)
        {
            throw new ArgumentException($"{requirement} {invalid.Message}", invalid);
        }
    }

    private static X509ChainPolicy PolicyOf(string pem)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            ApplicationPolicy = { new Oid(ServerAuthentication) },
        };
        policy.CustomTrustStore.ImportFromPem(pem);
        return policy.CustomTrustStore.Count > 0 ? policy : throw new CryptographicException("It has none.");
    }

    private static SslStreamCertificateContext ContextOf(string pem)
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(pem);
        var certificate = X509Certificate2.CreateFromPem(pem, pem);

        // Windows cannot use a key that is only in memory for TLS.
        if (OperatingSystem.IsWindows())
            certificate = X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null);
        return SslStreamCertificateContext.Create(certificate, chain, offline: true);
    }
}
