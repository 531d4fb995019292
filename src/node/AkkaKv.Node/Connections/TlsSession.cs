using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Security;
using AkkaKv.Security.Certificates;
using AkkaKv.Security.Logins;

namespace AkkaKv.Node.Connections;

/// <summary>The current TLS session of a connection: its keys, and the certificates of both sides.</summary>
internal sealed class TlsSession(RecordStream records, IPAddress? address, NodeTls tls, TlsOptions options) : IDisposable
{
    // A full check verifies signatures. Only the expiry of an authority needs one without another cause.
    private static readonly TimeSpan FullCheckInterval = TimeSpan.FromMinutes(1);

    // SslStream must not be disposed of during a write, and its certificate not during a check.
    private readonly Lock _gate = new();
    private SslStream? _stream;
    private X509Certificate2? _other;
    private volatile string? _renewableThumbprint;
    private string? _refusal;
    private (int Generation, DateTimeOffset Until) _checked;

    /// <summary>The node in the other side's certificate. All sessions of a connection have the same.</summary>
    public string? Node { get; private set; }

    public bool IsDialled => options.IsDialled;

    public TimeSpan CheckInterval => tls.CheckInterval;

    /// <summary>For the reader, which is also the caller of <see cref="OpenAsync"/>.</summary>
    public Stream Plaintext => _stream!;

    /// <summary>This node has a newer certificate, and the other side can start a new session.</summary>
    public bool IsOutdated => _renewableThumbprint is { } used && used != tls.Certificates.Certificate.Thumbprint;

    /// <summary>Runs a handshake. The previous session stays under <see cref="Recheck"/> until it has succeeded.</summary>
    public async Task OpenAsync(CancellationToken cancellation)
    {
        bool isStranger = !IsDialled && Node is null;
        int source = AttemptLimiter.BucketOf(address);
        if (isStranger && !tls.Attempts.TryTake(source))
            throw Refuse("Too many TLS handshakes from this address have failed. It may retry in a moment.");
        var slot = new HandshakeSlot(isStranger ? tls.Slots : null);
        records.Handshake = slot;
        try
        {
            await slot.EnterAsync(cancellation);
            await AuthenticateAsync(cancellation);
        }
        catch (Exception cause)
        {
            // The parsers of TLS and X.509 throw many types, and none may end the node. A timeout of a dialled or known node is no refusal.
            if (!isStranger)
                cancellation.ThrowIfCancellationRequested();
            throw Refuse(_refusal ?? TextOf(cause));
        }
        finally
        {
            slot.Leave();
            records.Handshake = null;
        }

        if (isStranger)
            tls.Attempts.Return(source);
    }

    /// <summary>Adds records to the unsent ones.</summary>
    public void Encrypt(ReadOnlySpan<byte> plaintext)
    {
        lock (_gate)
            _stream!.Write(plaintext);
    }

    /// <summary>Checks the other side's certificate again, and audits a refusal.</summary>
    /// <returns>False when the connection must be closed.</returns>
    public bool Recheck()
    {
        (int generation, DateTimeOffset now) = (tls.Certificates.Generation, tls.Clock.GetUtcNow());
        string? refusal;
        lock (_gate)
        {
            if (_other is null)
                return false;
            bool isUnchanged = generation == _checked.Generation && now < _checked.Until && now < new DateTimeOffset(_other.NotAfter);
            if (isUnchanged && !tls.Certificates.IsRevoked(_other.SerialNumber))
                return true;
            _checked = (generation, now + FullCheckInterval);
            refusal = tls.RefusalOf(_other, Node);
        }

        if (refusal is not null)
            _ = Refuse($"Closed an open connection. {refusal}");
        return refusal is null;
    }

    public TlsRefusedException Refuse(string reason)
    {
        tls.Refuse(new RequestSource(options.Protocol, address), Node, reason);
        return new TlsRefusedException(reason);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _stream?.Dispose();
            _other?.Dispose();
            _other = null;
        }
    }

    private async Task AuthenticateAsync(CancellationToken cancellation)
    {
        // The other side may have read the files of a new authority a moment earlier than this node.
        if (Node is not null)
            tls.Certificates.Reload();
        SslStreamCertificateContext own = tls.Certificates.PeerContext;
        lock (_gate)
        {
            _stream?.Dispose();
            _stream = new SslStream(records, leaveInnerStreamOpen: true, (_, certificate, _, _) => Accepts(certificate));
        }

        await tls.AuthenticateAsync(_stream, options, own, cancellation);
        lock (_gate)
        {
            _other?.Dispose();
            _other = (X509Certificate2)_stream.RemoteCertificate!;
            _checked = default;
            Node = CertificateIdentity.Of(_other).Name;
        }

        // Akka's own transport negotiates no protocol, and does not know the marks of a renewal.
        _renewableThumbprint = _stream.NegotiatedApplicationProtocol.Protocol.IsEmpty ? null : own.TargetCertificate.Thumbprint;
    }

    private bool Accepts(X509Certificate? certificate) =>
        (_refusal = tls.RefusalOf(certificate as X509Certificate2, Node ?? options.Node)) is null;

    private string TextOf(Exception cause)
    {
        const string Advice = "If the other side is a node, check that it has Security:Certificates.";
        return records.HasEnded || cause is OperationCanceledException
            ? $"The TLS handshake was not completed. {Advice}"
            : $"The TLS handshake failed: {cause.GetBaseException().Message.TrimEnd('.')}. {Advice}";
    }
}
