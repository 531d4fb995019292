using System.Security.Cryptography.X509Certificates;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Fakes;

/// <summary>A temporary certificates directory with one node and the user ann.</summary>
public sealed class TestAuthority : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("akkakv-authority-");

    public TestAuthority(params string[] hosts)
    {
        Files = new CertificateDirectory(_directory.FullName, TimeProvider.System);
        Files.Init();
        Files.IssueClient("ann");
        Node = X509Certificate2.CreateFromPemFile(Files.IssueNode("node-1", hosts));
    }

    public CertificateDirectory Files { get; }

    public X509Certificate2 Node { get; }

    public string ClientPath => Files.ClientPath("ann");

    public string ReadClientSerial()
    {
        using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(ClientPath));
        return certificate.SerialNumber;
    }

    public string Write(string name, string text)
    {
        string path = Path.Combine(_directory.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }

    public void Dispose()
    {
        Node.Dispose();
        _directory.Delete(recursive: true);
    }
}
