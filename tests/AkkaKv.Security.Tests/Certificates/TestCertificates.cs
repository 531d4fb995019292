using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Security.Tests.Certificates;

/// <summary>A temporary certificates directory with the node node-1 and the user alice.</summary>
internal sealed class TestCertificates : IDisposable
{
    private readonly TimeProvider _clock;

    public TestCertificates(TimeProvider? clock = null)
    {
        _clock = clock ?? TimeProvider.System;
        Files = new CertificateDirectory(Folder, _clock);
        Files.Init();
        (NodePath, AlicePath) = (Files.IssueNode("node-1"), Files.IssueClient("alice"));
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("akkakv-certs-").FullName;

    public CertificateDirectory Files { get; }

    public string NodePath { get; }

    public string AlicePath { get; }

    public X509Certificate2 Alice => PemFile.Read(AlicePath).WithKey();

    public List<string> Warnings { get; } = [];

    public NodeCertificates Open(string? publicCertificate = null, string? publicKey = null) =>
        new(new(Folder, "node-1") { Warn = Warnings.Add, PublicCertificate = publicCertificate, PublicKey = publicKey }, _clock);

    /// <summary>A certificate as another tool would make it; self-signed without an issuer.</summary>
    public static X509Certificate2 Foreign(string subject, X509Certificate2? issuer, params X509Extension[] extensions)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        Array.ForEach(extensions, request.CertificateExtensions.Add);
        (DateTimeOffset from, DateTimeOffset to) = (DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90));
        if (issuer is null)
            return request.CreateSelfSigned(from, to);
        var signer = X509SignatureGenerator.CreateForECDsa(issuer.GetECDsaPrivateKey()!);
        return request.Create(issuer.SubjectName, signer, from, to, Guid.NewGuid().ToByteArray()).CopyWithPrivateKey(key);
    }

    public static X509Certificate2 ForeignAuthority(string subject, X509Certificate2? issuer = null) =>
        Foreign(subject, issuer, X509BasicConstraintsExtension.CreateForCertificateAuthority());

    /// <summary>Writes the certificates, and the key of the first one.</summary>
    public string Write(string name, params X509Certificate2[] chain)
    {
        string path = Path.Combine(Folder, name);
        File.WriteAllLines(
            path, [.. chain.Select(static each => each.ExportCertificatePem()), chain[0].GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()]);
        return path;
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
