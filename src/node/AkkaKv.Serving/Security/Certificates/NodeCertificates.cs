using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Security.Certificates;

/// <summary>A node's certificates and the authorities that it trusts. Thread-safe. Read the properties again for each handshake.</summary>
/// <remarks>Replaced certificates are left to the garbage collector, because handshakes may still use them.</remarks>
public sealed class NodeCertificates
{
    /// <summary>A node requests this server name (SNI) on a client port to get the node certificate instead of the public one.</summary>
    public const string NodeServerName = "akkakv-node.invalid";

    private static readonly TimeSpan WarningInterval = TimeSpan.FromDays(1);

    private readonly Lock turn = new();
    private readonly NodeCertificateOptions options;
    private readonly TimeProvider clock;
    private readonly ReloadedFiles<ClusterFiles> cluster;
    private readonly ReloadedFiles<PublicFiles>? publicFiles;
    private DateTimeOffset nextWarning;
    private int generation;

    /// <summary>Reads and checks the files.</summary>
    /// <exception cref="CertificateException">A file is missing or unusable.</exception>
    public NodeCertificates(NodeCertificateOptions options, TimeProvider clock)
    {
        (this.options, this.clock) = (options, clock);
        var directory = new CertificateDirectory(options.Directory, clock);
        cluster = new([directory.AuthorityPath, directory.NodePath(options.NodeName)], files => LoadCluster(files[0], files[1]));
        if (options.PublicCertificate is { } path)
            publicFiles = new([path, options.PublicKey ?? path], static files => LoadPublic(files[0], files[1]));
        Inform();
        WarnOfExpiry();
    }

    /// <summary>The node's certificate with its key.</summary>
    public X509Certificate2 Certificate => PeerContext.TargetCertificate;

    /// <summary>The node's certificate with its chain, for both ends of a connection between nodes.</summary>
    public SslStreamCertificateContext PeerContext => cluster.Value.Context;

    /// <summary>The public certificate, or without one the node's.</summary>
    public SslStreamCertificateContext ClientPortContext => publicFiles?.Value.Context ?? PeerContext;

    /// <summary>The expiry of the node's certificate, of its authority, and of the public certificate.</summary>
    public IReadOnlyList<CertificateExpiry> Expiries =>
        publicFiles is null ? cluster.Value.Expiries : [.. cluster.Value.Expiries, publicFiles.Value.Expiry];

    /// <summary>Grows after changed files have taken effect. Read it before a validation whose result is kept.</summary>
    public int Generation => Volatile.Read(ref generation);

    /// <summary>Tells whether a serial number, in upper-case hexadecimal, is revoked.</summary>
    public Func<string, bool> IsRevoked { get; set; } = static _ => false;

    /// <summary>
    /// The <c>CertificateChainPolicy</c> for each <see cref="SslStream"/>. The default one would download from URLs in the other end's
    /// certificate. It does not replace <see cref="Validate"/>.
    /// </summary>
    public X509ChainPolicy ChainPolicy() => cluster.Value.Authorities.Policy();

    /// <summary>Checks the chain to a present authority, the dates and the revocation. It verifies signatures.</summary>
    /// <returns>Null for a valid certificate, and otherwise the reason as a sentence.</returns>
    public string? Validate(X509Certificate2 certificate) =>
        cluster.Value.Authorities.Check(certificate, clock.GetUtcNow(), out _)
        ?? (IsRevoked(certificate.SerialNumber) ? $"The certificate {certificate.SerialNumber} is revoked." : null);

    /// <summary>Reads the files, and warns of a near expiry. Unusable files are reported and change nothing.</summary>
    public void Reload()
    {
        lock (turn)
        {
            bool isPublicChanged = publicFiles?.Reload(options.Warn) ?? false;
            if (cluster.Reload(options.Warn) || isPublicChanged)
            {
                Interlocked.Increment(ref generation);
                Inform();
            }

            WarnOfExpiry();
        }
    }

    private void Inform() => options.Inform($"TLS uses the node certificate {Certificate.SerialNumber}. The certificates expire: "
        + $"{string.Join(", ", Expiries.Select(static expiry => $"{expiry.Kind} on {expiry.At:yyyy-MM-dd}"))}.");

    private void WarnOfExpiry()
    {
        DateTimeOffset now = clock.GetUtcNow();
        if (now < nextWarning)
            return;
        foreach (CertificateExpiry expiry in Expiries.Where(expiry => expiry.At - now <= CertificateExpiry.WarningTime))
        {
            nextWarning = now + WarningInterval;
            options.Warn(expiry.Warning(now));
        }
    }

    private ClusterFiles LoadCluster(PemFile authorityFile, PemFile nodeFile)
    {
        X509Certificate2Collection trusted = authorityFile.Certificates();
        X509Certificate2Collection intermediates = [.. nodeFile.Certificates().Skip(1)];
        X509Certificate2 own = nodeFile.WithKey();
        if (CertificateIdentity.Of(own) != new CertificateIdentity(options.NodeName, IsNode: true))
        {
            throw new CertificateException($"The subject in {nodeFile.Path} must have CN={options.NodeName} and "
                + $"OU={CertificateIdentity.NodeUnit}; found {own.Subject}. Create the file with `akkakv cert issue`.");
        }

        var authorities = new Authorities(trusted, intermediates);
        if (authorities.Check(own, clock.GetUtcNow(), out DateTimeOffset authorityExpiry) is { } reason)
            throw new CertificateException($"{nodeFile.Path} cannot be used. {reason} Renew it, or update {authorityFile.Path}.");
        return new ClusterFiles(
            authorities,
            SslStreamCertificateContext.Create(own, [.. intermediates, .. trusted.Where(MayBeInChain)], offline: true),
            [new("node", nodeFile.Path, CertificateExpiry.Of(own)), new("authority", authorityFile.Path, authorityExpiry)]);
    }

    // On Windows, .NET copies the chain into the system's store and leaves it there. A root is never sent, so it can stay out.
    private static bool MayBeInChain(X509Certificate2 authority) => !OperatingSystem.IsWindows() || authority.Subject != authority.Issuer;

    private static PublicFiles LoadPublic(PemFile chain, PemFile key)
    {
        X509Certificate2Collection intermediates = [.. chain.Certificates().Skip(1)];
        X509Certificate2 own = chain.WithKey(key);
        return new PublicFiles(
            SslStreamCertificateContext.Create(own, intermediates, offline: true), new("public", chain.Path, CertificateExpiry.Of(own)));
    }

    private sealed record ClusterFiles(Authorities Authorities, SslStreamCertificateContext Context, CertificateExpiry[] Expiries);

    private sealed record PublicFiles(SslStreamCertificateContext Context, CertificateExpiry Expiry);
}
