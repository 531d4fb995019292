using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Security;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Tests.Support;
using AkkaKv.Security.Certificates;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Node.Tests.Connections;

/// <summary>A temporary directory with an authority.</summary>
internal sealed class TestAuthority : IDisposable
{
    public TestAuthority()
    {
        Files = new CertificateDirectory(Path, TimeProvider.System);
        Files.Init();
    }

    public string Path { get; } = Directory.CreateTempSubdirectory("akkakv-tls-").FullName;

    public CertificateDirectory Files { get; }

    public static X509Certificate2 Load(string path) => X509Certificate2.CreateFromPemFile(path);

    public TestTrust Node(string name)
    {
        if (!File.Exists(Files.NodePath(name)))
            Files.IssueNode(name);
        return new TestTrust(Path, name);
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}

/// <summary>A node's TLS with a stopped clock, and the refusals that it has audited.</summary>
internal sealed class TestTrust
{
    private readonly Signal _refused = new();

    public TestTrust(string directory, string name)
    {
        Certificates = new NodeCertificates(new NodeCertificateOptions(directory, name), Clock) { IsRevoked = IsRevoked };
        Tls = new NodeTls(Certificates, Audit, Clock) { CheckInterval = TimeSpan.FromMilliseconds(10) };
    }

    // Ahead, so that certificates that the test issues later are valid.
    public FakeTimeProvider Clock { get; } = new(DateTimeOffset.UtcNow.AddHours(1));

    public NodeCertificates Certificates { get; }

    public NodeTls Tls { get; }

    public string Serial => Certificates.Certificate.SerialNumber;

    public string? Revoked { get; set; }

    /// <summary>The serial numbers that the node has checked for revocation, in order.</summary>
    public ConcurrentQueue<string> Checked { get; } = new();

    public ConcurrentQueue<AuditEvent> Refusals { get; } = new();

    public async Task<AuditEvent> RefusedAsync(string reason, int count = 1)
    {
        using var deadline = new CancellationTokenSource(Waiting.Max);
        while (true)
        {
            if (Refusals.Where(each => each.IsRefusal && each.Detail.Contains(reason, StringComparison.Ordinal))
                    .ElementAtOrDefault(count - 1) is { } refusal)
                return refusal;
            await _refused.WaitAsync().WaitAsync(deadline.Token);
        }
    }

    private bool IsRevoked(string serial)
    {
        Checked.Enqueue(serial);
        return serial == Revoked;
    }

    private void Audit(AuditEvent entry)
    {
        Refusals.Enqueue(entry);
        _refused.Set();
    }
}
