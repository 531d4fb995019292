using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Security;
using AkkaKv.Security.Certificates;
using AkkaKv.Security.Logins;

namespace AkkaKv.Node.Connections;

/// <summary>The rules and limits that all TLS connections of a node to other nodes share.</summary>
/// <param name="audit">Counts every refusal, and limits the lines in the log.</param>
internal sealed class NodeTls(NodeCertificates certificates, Action<AuditEvent> audit, TimeProvider clock)
{
    /// <summary>Unfinished and failed handshakes of one address at once: enough for 64 nodes behind it.</summary>
    public const int AttemptsMax = 256;

    // Akka's own transport, and macOS as a server, may have only TLS 1.2.
    // The system's default may allow older versions.
    private const SslProtocols Versions = SslProtocols.Tls12 | SslProtocols.Tls13;

    public NodeCertificates Certificates => certificates;

    public TimeProvider Clock => clock;

    /// <summary>The time between two checks of an open connection's certificates.</summary>
    public TimeSpan CheckInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>After its burst, an address may fail 20 times a second. That takes a few percent of a core.</summary>
    public AttemptLimiter Attempts { get; } = new(AttemptsMax, TimeSpan.FromMilliseconds(50), clock);

    /// <summary>Accepted handshakes use a quarter of the cores, and at least one.</summary>
    public SemaphoreSlim Slots { get; } = new(Math.Max(1, Environment.ProcessorCount / 4));

    public static string WrongNode(string found, string expected) =>
        $"The certificate belongs to node {found}, not to {expected}. Correct the address or the certificate of {expected}.";

    public TlsConnection Over(SocketConnection socket, TlsOptions options) => new(socket, this, options);

    /// <summary>Audits a refusal.</summary>
    /// <param name="node">The node that has authenticated; null for none.</param>
    public void Refuse(RequestSource source, string? node, string reason) =>
        audit(new AuditEvent(source, node, "connection", reason) { IsRefusal = true });

    /// <param name="node">The required name; null accepts any node.</param>
    /// <returns>Null for a valid certificate of that node.</returns>
    public string? RefusalOf(X509Certificate2? certificate, string? node)
    {
        if (certificate is null)
            return "The other side has no certificate. Give it a node certificate (akkakv cert issue).";
        if (certificates.Validate(certificate) is { } reason)
            return reason;
        var identity = CertificateIdentity.Of(certificate);
        if (!identity.IsNode)
            return $"The certificate belongs to {identity}, and this port is only for nodes. Use a client port.";
        return node is null || identity.Name == node ? null : WrongNode(identity.Name, node);
    }

    /// <summary>Runs a full handshake, in which both sides prove that they have their keys.</summary>
    public Task AuthenticateAsync(SslStream stream, TlsOptions options, SslStreamCertificateContext own, CancellationToken cancellation)
    {
        List<SslApplicationProtocol> protocols = [new($"akkakv-{options.Protocol}")];
        return options.IsDialled
            ? stream.AuthenticateAsClientAsync(ClientOptions(protocols, own), cancellation)
            : stream.AuthenticateAsServerAsync(ServerOptions(protocols, own), cancellation);
    }

    /// <summary>The client's side of a handshake. The caller's callback decides about the other certificate.</summary>
    public SslClientAuthenticationOptions ClientOptions(List<SslApplicationProtocol>? protocols, SslStreamCertificateContext own) => new()
    {
        TargetHost = NodeCertificates.NodeServerName,
        ClientCertificateContext = own,
        CertificateChainPolicy = certificates.ChainPolicy(),
        ApplicationProtocols = protocols,
        EnabledSslProtocols = Versions,
        AllowRenegotiation = false,
        AllowTlsResume = false,
    };

    /// <summary>The server's side, likewise.</summary>
    public SslServerAuthenticationOptions ServerOptions(List<SslApplicationProtocol>? protocols, SslStreamCertificateContext own) => new()
    {
        ClientCertificateRequired = true,
        ServerCertificateContext = own,
        CertificateChainPolicy = certificates.ChainPolicy(),
        ApplicationProtocols = protocols,
        EnabledSslProtocols = Versions,
        AllowRenegotiation = false,
        AllowTlsResume = false,
    };
}
