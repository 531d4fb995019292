using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Listeners.Connections;
using AkkaKv.Security.Certificates;
using AkkaKv.Security.Logins;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaKv.Listeners.Tls;

/// <summary>
/// TLS on the client ports. The web server's own would compute handshakes on the event loops, and would not report why one failed.
/// The <see cref="ConnectionTable"/> bounds the number and the time of handshakes.
/// </summary>
internal sealed class ClientTls(NodeCertificates certificates, IAkkaKvNode node, HandshakeLimits limits)
{
    private const byte HandshakeRecord = 0x16;
    private const string HttpHint = "This port requires TLS. Use https://.\n";

    private static readonly string ProblemHeader = "X-AkkaKv-Problem: " + Convert.ToBase64String(
        """{"type":"urn:akkakv:problem:tls-required","detail":"This port requires TLS. Use https://."}"""u8);

    /// <summary>Connection middleware.</summary>
    public ConnectionDelegate Secure(ConnectionDelegate serve) => async connection =>
    {
        OpenConnection place = connection.Features.GetRequiredFeature<OpenConnection>();
        await using var transport = new TransportStream(connection.Transport, limits.Cores) { Abandoned = connection.ConnectionClosed };
        await using var stream = new AbortingSslStream(transport, connection);
        var stopping = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;
        await using (stopping.Register(connection.Abort))
        {
            if (!await BeginsWithTlsAsync(connection.Transport, place) || !await TryHandshakeAsync(stream, transport, place))
                return;
        }

        if (node.Access is not { RequiresLogin: true })
            place.MarkAuthenticated();
        await new TlsSession(stream).ServeAsync(connection, serve);
    };

    // A connection that ends without a byte is a health check, not a refusal.
    private async Task<bool> BeginsWithTlsAsync(IDuplexPipe transport, OpenConnection place)
    {
        try
        {
            ReadResult read = await transport.Input.ReadAsync(CancellationToken.None);
            byte? first = read.Buffer.IsEmpty ? null : read.Buffer.FirstSpan[0];
            transport.Input.AdvanceTo(read.Buffer.Start);
            if (first is not (null or HandshakeRecord))
            {
                Audit(place, "The client sent plain text to a port that requires TLS.");
                await transport.Output.WriteAsync(Encoding.ASCII.GetBytes(HintOf(place.Protocol)), CancellationToken.None);
            }

            return first is HandshakeRecord;
        }
        catch (Exception closed) when (closed is IOException or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<bool> TryHandshakeAsync(SslStream stream, TransportStream transport, OpenConnection place)
    {
        // The first bytes may have arrived on an event loop.
        await Task.Yield();
        int source = AttemptLimiter.BucketOf(place.Source.Address);
        bool isUntrusted = false;
        try
        {
            await stream.AuthenticateAsServerAsync((_, hello, _, _) => new(Answer(hello)), state: null, CancellationToken.None);

            // A foreign chain can cost the node much more than its sender, so it counts like an unfinished handshake.
            if (!isUntrusted)
                limits.Unfinished.Return(source);
            return true;
        }
        catch (Exception failure) when (failure
            is IOException or OperationCanceledException or AuthenticationException or CryptographicException or NotSupportedException)
        {
            // The table audits the connections that it closes.
            if (!place.IsClosed)
                Audit(place, $"The TLS handshake failed: {failure.GetBaseException().Message}");
            return false;
        }
        finally
        {
            transport.EndHandshake();
        }

        SslServerAuthenticationOptions Answer(SslClientHelloInfo hello)
        {
            if (!limits.Unfinished.TryTake(source))
                throw new AuthenticationException("This source has abandoned too many handshakes.");

            // From here on a client may send its last message with a request, and close its half of the connection.
            transport.Abandoned = CancellationToken.None;
            return OptionsOf(hello.ServerName, place.Protocol, () => isUntrusted = true);
        }
    }

    [SuppressMessage("Security", "CA5359", Justification = "The login validates a client's certificate, and can explain a refusal.")]
    [SuppressMessage("Security", "MA0039", Justification = "As above.")]
    [SuppressMessage("Security", "CA5398", Justification = "Some systems still permit older versions by default.")]
    private SslServerAuthenticationOptions OptionsOf(string serverName, string protocol, Action untrusted) => new()
    {
        ServerCertificateContext =
            serverName == NodeCertificates.NodeServerName ? certificates.PeerContext : certificates.ClientPortContext,
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        ApplicationProtocols = protocol == OpenConnection.Http ? [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11] : null,
        ClientCertificateRequired = true,
        RemoteCertificateValidationCallback = (_, _, _, errors) =>
        {
            if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
                untrusted();
            return true;
        },
        CertificateChainPolicy = certificates.ChainPolicy(),
        AllowRenegotiation = false,

        // Each connection proves that the client has its key now, and presents the node's present certificate.
        AllowTlsResume = false,
    };

    private void Audit(OpenConnection place, string reason) =>
        node.Access?.Audit(new AuditEvent(place.Source, User: null, "handshake", reason) { IsRefusal = true });

    private static string HintOf(string protocol) => protocol switch
    {
        OpenConnection.Http =>
            $"HTTP/1.1 400 Bad Request\r\nConnection: close\r\n{ProblemHeader}\r\nContent-Length: {HttpHint.Length}\r\n\r\n{HttpHint}",
        "redis" => "-ERR This port requires TLS. Use rediss:// or redis-cli --tls.\r\n",
        _ => "CLIENT_ERROR This port requires TLS.\r\n",
    };
}
