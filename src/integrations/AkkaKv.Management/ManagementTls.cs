using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Security;
using AkkaKv.Node.Connections;
using AkkaKv.Security.Logins;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace AkkaKv.Management;

/// <summary>Both sides of TLS on the management port. It is mutual between programs; a health probe needs no certificate.</summary>
[SuppressMessage("Security", "CA5359", Justification = "The route that needs a client's certificate validates it.")]
[SuppressMessage("Security", "MA0039", Justification = "A node's certificate names the node, not the address that discovery reports.")]
internal sealed class ManagementTls(NodeTls tls)
{
    // A stranger can complete a handshake here, so each one counts. Programs and probes need about one a second.
    private readonly AttemptLimiter _handshakes = new(NodeTls.AttemptsMax, TimeSpan.FromMilliseconds(50), tls.Clock);

    public void Secure(ListenOptions listen)
    {
        listen.Use(next => connection => LimitAsync(connection, next));
        listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => new(ServerOptions()) });
        listen.Use(next => connection => AfterHandshakeAsync(connection, next));
    }

    /// <returns>Null for a request with a valid node certificate. A refusal is audited.</returns>
    public string? RefusalOf(HttpContext request) => RefusalOf(request.Connection.ClientCertificate, request.Connection.RemoteIpAddress);

    /// <summary>For one probe, because the certificates can change.</summary>
    public SslClientAuthenticationOptions ClientOptions(IPAddress? server)
    {
        SslClientAuthenticationOptions options = tls.ClientOptions(protocols: null, tls.Certificates.PeerContext);
        options.RemoteCertificateValidationCallback = (_, certificate, _, _) => RefusalOf(certificate as X509Certificate2, server) is null;
        return options;
    }

    private SslServerAuthenticationOptions ServerOptions()
    {
        SslServerAuthenticationOptions options = tls.ServerOptions(protocols: null, tls.Certificates.PeerContext);
        options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        return options;
    }

    private async Task LimitAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        IPAddress? address = (connection.RemoteEndPoint as IPEndPoint)?.Address;
        if (!_handshakes.TryTake(AttemptLimiter.BucketOf(address)))
        {
            Audit(address, "This address opens too many connections. It may retry in a moment.");
            return;
        }

        await next(connection);
        if (!connection.Items.ContainsKey(this))
            Audit(address, "The TLS handshake failed. The port needs https, and other programs need certificates of the same authority.");
    }

    private Task AfterHandshakeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        connection.Items[this] = null;
        return next(connection);
    }

    private string? RefusalOf(X509Certificate2? certificate, IPAddress? address)
    {
        string? reason = tls.RefusalOf(certificate, node: null);
        if (reason is not null)
            Audit(address, reason);
        return reason;
    }

    private void Audit(IPAddress? address, string reason) => tls.Refuse(new RequestSource("management", address), node: null, reason);
}
