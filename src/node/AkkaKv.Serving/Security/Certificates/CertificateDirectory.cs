using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Security.Certificates;

/// <summary>
/// A directory with a cluster's authority and the certificates that it has issued. See docs/operating/security.md.
/// A refused operation throws <see cref="CertificateException"/>.
/// </summary>
public sealed class CertificateDirectory(string directory, TimeProvider clock)
{
    /// <summary>The file with the trusted authorities.</summary>
    public const string AuthorityFile = "ca.crt";

    /// <summary>The default lifetime of a node's or a client's certificate.</summary>
    public const int LifetimeDays = 365;

    private const int AuthorityLifetimeDays = 3650;
    private const int NameLengthMax = 64;
    private const UnixFileMode PublicMode = PrivateFile.Mode | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>The path of <c>ca.crt</c>.</summary>
    public string AuthorityPath => Path.Combine(directory, AuthorityFile);

    /// <summary>The path of <c>ca.key</c>, the key of the authority that issues.</summary>
    public string AuthorityKeyPath => Path.Combine(directory, "ca.key");

    /// <summary>The path of a node's certificate and key.</summary>
    public string NodePath(string name) => Path.Combine(directory, $"node.{Checked(name)}.pem");

    /// <summary>The path of a user's certificate and key.</summary>
    public string ClientPath(string user) => Path.Combine(directory, $"client.{Checked(user)}.pem");

    /// <summary>Creates the directory and its first authority.</summary>
    public void Init(TimeSpan? lifetime = null)
    {
        if (File.Exists(AuthorityKeyPath))
            throw new CertificateException($"{directory} already has an authority. Use `akkakv cert issue`, or another directory.");
        if (File.Exists(AuthorityPath))
            throw new CertificateException($"{AuthorityPath} exists, but its key is not in that directory. Use an empty directory.");
        WriteAuthority(previous: null, lifetime);
    }

    /// <summary>Creates a node's file and returns its path. The certificate is valid for the hosts and for loopback.</summary>
    public string IssueNode(string name, IEnumerable<string>? hosts = null, TimeSpan? lifetime = null) =>
        Issue(NodePath(name), new(name, IsNode: true), hosts ?? [], lifetime, overwrite: false);

    /// <summary>Creates a user's file and returns its path.</summary>
    public string IssueClient(string user, TimeSpan? lifetime = null) =>
        Issue(ClientPath(user), new(user, IsNode: false), [], lifetime, overwrite: false);

    /// <summary>Replaces a file by a new key and certificate from the newest authority. Null hosts keeps the hosts.</summary>
    public void Renew(string path, IEnumerable<string>? hosts = null, TimeSpan? lifetime = null)
    {
        var old = CertificateSummary.Of(path, PemFile.Read(path).Certificates()[0]);
        Issue(path, old.Identity, hosts ?? old.Hosts, lifetime, overwrite: true);
    }

    /// <summary>Step 1 of a rotation: adds an authority that issues from now on. The old ones stay trusted.</summary>
    public void AddAuthority(TimeSpan? lifetime = null) =>
        WriteAuthority(PemFile.Read(AuthorityPath).Certificates().ExportCertificatePems() + "\n", lifetime);

    /// <summary>Step 2 of a rotation: renews all nodes' and clients' files.</summary>
    public void RenewAll(TimeSpan? lifetime = null)
    {
        foreach (string path in IssuedPaths())
            Renew(path, hosts: null, lifetime);
    }

    /// <summary>Step 3 of a rotation: keeps only the newest authority. Refused while a file here needs an old one.</summary>
    public void RetireOldAuthorities()
    {
        using X509Certificate2 newest = Signer();
        string[] dependent = [.. Issued([newest]).Where(static each => each.Problem is not null).Select(static each => each.Path)];
        if (dependent.Length > 0)
        {
            throw new CertificateException("These certificates are not valid with the newest authority alone: "
                + $"{string.Join(", ", dependent)}. Renew and distribute them first, or delete them.");
        }

        PrivateFile.Write(AuthorityPath, newest.ExportCertificatePem() + "\n", overwrite: true, PublicMode);
    }

    /// <summary>The authorities, then the nodes' and the clients' certificates.</summary>
    public IReadOnlyList<CertificateSummary> List()
    {
        X509Certificate2Collection trusted = PemFile.Read(AuthorityPath).Certificates();
        return [.. trusted.Select(authority => CertificateSummary.Of(AuthorityPath, authority)), .. Issued(trusted)];
    }

    /// <summary>Tells whether a text is an IP address or a DNS name, which may begin with <c>*.</c>.</summary>
    public static bool IsHost(string text) =>
        Uri.CheckHostName(text.StartsWith("*.", StringComparison.Ordinal) ? text[2..] : text) != UriHostNameType.Unknown;

    private static string Checked(string name) =>
        name.Length is > 0 and <= NameLengthMax && name.All(static each => char.IsAsciiLetterOrDigit(each) || ".-_@".Contains(each))
            ? name
            : throw new CertificateException($"A name must be 1 to {NameLengthMax} of a-z A-Z 0-9 . _ - @; found \"{name}\".");

    private string[] IssuedPaths() =>
    [
        .. Directory.GetFiles(directory, "node.*.pem").Order(StringComparer.Ordinal),
        .. Directory.GetFiles(directory, "client.*.pem").Order(StringComparer.Ordinal),
    ];

    private IEnumerable<CertificateSummary> Issued(X509Certificate2Collection trusted) => IssuedPaths().Select(path =>
    {
        X509Certificate2Collection chain = PemFile.Read(path).Certificates();
        string? problem = new Authorities(trusted, [.. chain.Skip(1)]).Check(chain[0], clock.GetUtcNow(), out _);
        return CertificateSummary.Of(path, chain[0]) with { Problem = problem };
    });

    // The certificate comes first: after a crash between the two files, the old key still has its certificate.
    private void WriteAuthority(string? previous, TimeSpan? lifetime)
    {
        var (certificate, key) = Issuer.CreateAuthority(clock.GetUtcNow(), lifetime ?? TimeSpan.FromDays(AuthorityLifetimeDays));
        PrivateFile.Write(AuthorityPath, previous + certificate, overwrite: previous is not null, PublicMode);
        PrivateFile.Write(AuthorityKeyPath, key, overwrite: previous is not null);
    }

    private string Issue(string path, CertificateIdentity identity, IEnumerable<string> hosts, TimeSpan? lifetime, bool overwrite)
    {
        if (!overwrite && File.Exists(path))
            throw new CertificateException($"{path} already exists. Replace it with `akkakv cert renew`.");
        using X509Certificate2 authority = Signer();
        string text = Issuer.Issue(authority, identity, hosts, clock.GetUtcNow(), lifetime ?? TimeSpan.FromDays(LifetimeDays));
        PrivateFile.Write(path, text, overwrite);
        return path;
    }

    private X509Certificate2 Signer()
    {
        using var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(PemFile.Read(AuthorityKeyPath).Text);
        }
        catch (Exception cause) when (cause is CryptographicException or ArgumentException)
        {
            throw new CertificateException($"{AuthorityKeyPath} is not an unencrypted ECDSA key. Restore it from a backup.", cause);
        }

        byte[] publicKey = key.ExportSubjectPublicKeyInfo();
        return PemFile.Read(AuthorityPath).Certificates()
            .LastOrDefault(each => each.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(publicKey))?.CopyWithPrivateKey(key)
            ?? throw new CertificateException($"{AuthorityKeyPath} belongs to no authority in {AuthorityPath}. Restore them together.");
    }
}
