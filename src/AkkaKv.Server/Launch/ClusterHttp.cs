using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Sockets;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Server.Launch;

/// <summary>HTTP between the nodes of a cluster and its launcher.</summary>
internal static class ClusterHttp
{
    /// <summary>
    /// Makes a client that connects directly. A proxy in the environment (<c>http_proxy</c>) is for connections out of the
    /// network and often cannot reach the nodes.
    /// </summary>
    /// <param name="timeout">The time for each request.</param>
    /// <param name="certificates">With them, each connection uses TLS, and both ends present a node certificate.</param>
    public static HttpClient NewClient(TimeSpan timeout, NodeCertificates? certificates = null)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectTimeout = timeout,
            ConnectCallback = (context, cancellation) => ConnectAsync(context.DnsEndPoint, certificates, cancellation),
        };
        return new HttpClient(handler) { Timeout = timeout };
    }

    // The handler's own handshake would name the URL's host, for which a node may present its public certificate.
    private static async ValueTask<Stream> ConnectAsync(DnsEndPoint node, NodeCertificates? certificates, CancellationToken cancellation)
    {
        Socket socket = await new SocketDialler(TimeProvider.System).ConnectAsync(node, cancellation);
        if (certificates is null)
            return new NetworkStream(socket, ownsSocket: true);
        SslStream? stream = null;
        string? refusal = null;
        try
        {
            stream = new SslStream(
                new NetworkStream(socket, ownsSocket: true),
                leaveInnerStreamOpen: false,
                (_, presented, _, _) => (refusal = RefusalOf(presented, certificates)) is null);
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = NodeCertificates.NodeServerName,
                ClientCertificateContext = certificates.PeerContext,
                CertificateChainPolicy = certificates.ChainPolicy(),
                AllowTlsResume = false,
            };
            await stream.AuthenticateAsClientAsync(options, cancellation);
            return stream;
        }
        catch (Exception failure)
        {
            await (stream?.DisposeAsync() ?? default);
            socket.Dispose();
            if (refusal is not null)
                throw new AuthenticationException(refusal, failure);
            throw;
        }
    }

    private static string? RefusalOf(X509Certificate? presented, NodeCertificates certificates) =>
        presented is X509Certificate2 certificate && CertificateIdentity.Of(certificate).IsNode
            ? certificates.Validate(certificate)
            : "The server has no node certificate. Use the URL of a node, not of a proxy.";
}
