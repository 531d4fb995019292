using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Listeners.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace AkkaKv.Listeners.Tls;

/// <summary>A connection after its handshake: the decrypted pipes, and the features that the protocols read.</summary>
internal sealed class TlsSession(SslStream stream) : IDuplexPipe, ITlsConnectionFeature, ITlsApplicationProtocolFeature
{
    // The largest TLS record. Each buffer is encrypted and sent on its own; an idle connection has none.
    private const int BufferBytes = 16 << 10;

    private static readonly StreamPipeReaderOptions Reading = new(bufferSize: BufferBytes, leaveOpen: true, useZeroByteReads: true);
    private static readonly StreamPipeWriterOptions Writing = new(minimumBufferSize: BufferBytes, leaveOpen: true);

    public PipeReader Input { get; } = PipeReader.Create(stream, Reading);

    public PipeWriter Output { get; } = PipeWriter.Create(stream, Writing);

    /// <summary>The client has its key, but it is not validated.</summary>
    public X509Certificate2? ClientCertificate { get; set; } = stream.RemoteCertificate as X509Certificate2;

    public ReadOnlyMemory<byte> ApplicationProtocol { get; } = stream.NegotiatedApplicationProtocol.Protocol;

    public Task<X509Certificate2?> GetClientCertificateAsync(CancellationToken cancellationToken) => Task.FromResult(ClientCertificate);

    /// <summary>Runs the protocol, and then ends TLS.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate serve)
    {
        IDuplexPipe encrypted = connection.Transport;
        connection.Features.Set<ITlsConnectionFeature>(this);
        connection.Features.Set<ITlsApplicationProtocolFeature>(this);
        connection.Transport = this;
        try
        {
            await serve(connection);

            // After an abort a write may still use the buffers, so they are left to the garbage collector.
            if (connection is ClientConnection { IsClosed: false })
                await CloseAsync();
        }
        finally
        {
            connection.Transport = encrypted;
        }
    }

    private async Task CloseAsync()
    {
        try
        {
            await Input.CompleteAsync();
            await Output.CompleteAsync();
            await stream.ShutdownAsync();
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException or CryptographicException)
        {
            // The client has left, or has sent a damaged record.
        }
    }
}
