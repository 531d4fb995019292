using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Security.Certificates;

/// <summary>The content of a PEM file at one moment. Each failure is a <see cref="CertificateException"/> that names the file.</summary>
public sealed class PemFile
{
    private PemFile(string path, string text) => (Path, Text) = (path, text);

    /// <summary>The file's path.</summary>
    public string Path { get; }

    internal string Text { get; }

    /// <summary>Reads the file.</summary>
    public static PemFile Read(string path)
    {
        try
        {
            return new PemFile(path, SmallFile.Read(path, SmallFile.Pem));
        }
        catch (IOException cause) when (cause is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new CertificateException($"{path} does not exist. Copy it there, or create it with `akkakv cert`.", cause);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new CertificateException($"{path} cannot be read: {cause.Message} Check its owner and its mode.", cause);
        }
    }

    /// <summary>All certificates in their order; at least one.</summary>
    public X509Certificate2Collection Certificates()
    {
        var found = new X509Certificate2Collection();
        try
        {
            found.ImportFromPem(Text);
        }
        catch (CryptographicException cause)
        {
            throw new CertificateException($"{Path} contains a malformed certificate. Replace the file.", cause);
        }

        // The import skips a certificate that is only partly written.
        return found.Count > 0 && found.Count == Text.AsSpan().Count("-----BEGIN CERTIFICATE-----")
            ? found
            : throw new CertificateException($"{Path} is incomplete, or has no certificate in PEM format. Replace the file.");
    }

    /// <summary>The first certificate with its private key, usable for TLS.</summary>
    /// <param name="key">The file with the key; null for this one.</param>
    public X509Certificate2 WithKey(PemFile? key = null)
    {
        key ??= this;
        try
        {
            var certificate = X509Certificate2.CreateFromPem(Text, key.Text);
            if (!OperatingSystem.IsWindows())
                return certificate;

            // Windows cannot use a key for TLS that exists only in memory.
            using (certificate)
                return X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);
        }
        catch (Exception cause) when (cause is CryptographicException or ArgumentException)
        {
            throw new CertificateException(
                $"{key.Path} has no unencrypted private key for the first certificate in {Path}. Replace them together.", cause);
        }
    }
}
