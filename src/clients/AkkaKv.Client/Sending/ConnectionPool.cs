using System.Net;
using System.Net.Sockets;
using AkkaKv.Api.Sockets;
using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>The connections with one set of certificates. They close when its maker and all its requests have released it.</summary>
internal sealed class ConnectionPool : IDisposable
{
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time;
    private int _users = 1;

    /// <exception cref="ArgumentException">A file is invalid.</exception>
    public ConnectionPool(AkkaKvClientOptions options, TlsFiles files, TimeProvider time)
    {
        (Files, _time) = (files, time);
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            SslOptions = files.Parse(options.Security),
            UseCookies = false,
            UseProxy = false,
            EnableMultipleHttp2Connections = true,

            // A timeout closes an HTTP/1.1 connection, but only a stream of HTTP/2. So pings find a connection that is dead.
            KeepAlivePingDelay = PingInterval,
            KeepAlivePingTimeout = PingInterval,
            PooledConnectionLifetime = options.ConnectionLifetime,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(60),
            ConnectCallback = (context, cancellation) =>
                ConnectAsync(options.Resolve?.Invoke(context.DnsEndPoint) ?? context.DnsEndPoint, options.ConnectTimeout, cancellation),
        };
        Http = new HttpMessageInvoker(new TraceHeaderHandler(handler));
    }

    public TlsFiles Files { get; }

    public HttpMessageInvoker Http { get; }

    public void Retain() => Interlocked.Increment(ref _users);

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
            Dispose();
    }

    public void Dispose() => Http.Dispose();

    private async ValueTask<Stream> ConnectAsync(EndPoint target, TimeSpan limit, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(limit, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timer.Token);
        try
        {
            Socket socket = await new SocketDialler(_time).ConnectAsync(target, linked.Token).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (OperationCanceledException late) when (!cancellation.IsCancellationRequested)
        {
            throw new TimeoutException($"no connection within {limit.TotalSeconds:0.###} s", late);
        }
    }
}
