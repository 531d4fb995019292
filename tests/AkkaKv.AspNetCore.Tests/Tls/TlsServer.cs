using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Security.Certificates;
using AkkaKv.Security.Logins;
using AkkaKv.Security.Tests.Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.AspNetCore.Tests.Tls;

/// <summary>The facade with TLS and logins, and its clients. A warning of the web server fails the test.</summary>
internal sealed class TlsServer : IAsyncDisposable
{
    private readonly ConcurrentBag<IDisposable> _clients = [];
    private readonly ConcurrentQueue<string> _warnings = new();

    private TlsServer()
    {
        Certificates = Certs.Open();
        Access = new OneUser(Certificates);
    }

    /// <summary>A loopback address that counts as another source than 127.0.0.1.</summary>
    public static IPAddress Attacker { get; } = Enumerable.Range(2, 9).Select(static last => IPAddress.Parse($"127.0.0.{last}"))
        .First(static address => AttemptLimiter.BucketOf(address) != AttemptLimiter.BucketOf(IPAddress.Loopback));

    public TestCertificates Certs { get; } = new();

    public FakeTimeProvider Clock { get; } = new();

    public NodeCertificates Certificates { get; }

    public OneUser Access { get; }

    public TestServer Plain { get; private set; } = null!;

    public static async Task<TlsServer> StartAsync(int connectionsMax = 1024)
    {
        var server = new TlsServer();
        server.Plain = await TestServer.StartAsync(
            options => options with
            {
                Certificates = server.Certificates,
                ConnectionsMax = connectionsMax,
                HeadersTimeout = Wait.Long,
                Log = log => log.AddProvider(new WarningLog(server._warnings)),
            },
            new FakeAkkaKv { Access = server.Access, Limits = new(KeyBytesMax: 64, ValueBytesMax: 1 << 20) },
            server.Clock);
        return server;
    }

    /// <summary>A client with a single connection: its requests fail once the server has closed that.</summary>
    public HttpClient Client(X509Certificate2? certificate, string version = "1.1", Socket? connected = null)
    {
        int connections = 0;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = OptionsOf(certificate),
            ConnectCallback = async (_, _) => ++connections == 1
                ? new NetworkStream(connected ?? await ConnectAsync(), ownsSocket: true)
                : throw new IOException("The first connection has ended."),
        };
        return Owned(new HttpClient(handler)
        {
            BaseAddress = new Uri($"https://127.0.0.1:{Plain.Url.Port}"),
            DefaultRequestVersion = Version.Parse(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        });
    }

    public SslClientAuthenticationOptions OptionsOf(X509Certificate2? certificate) => new()
    {
        TargetHost = "localhost",
        CertificateChainPolicy = Certificates.ChainPolicy(),
        ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, [], offline: true),
    };

    public async Task<Socket> ConnectAsync(IPAddress? from = null, byte[]? send = null)
    {
        Socket socket = Owned(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true });
        socket.Bind(new IPEndPoint(from ?? IPAddress.Loopback, 0));
        await socket.ConnectAsync(IPAddress.Loopback, Plain.Url.Port);
        if (send is not null)
            await socket.SendAsync(send);
        return socket;
    }

    public async Task<SslStream> HandshakeAsync(SslClientAuthenticationOptions options, Socket? connected = null)
    {
        SslStream stream = Owned(new SslStream(new NetworkStream(connected ?? await ConnectAsync())));
        await stream.AuthenticateAsClientAsync(options);
        return stream;
    }

    /// <summary>True when bytes arrive; false when the server closes or resets the connection.</summary>
    public static async Task<bool> ReceivesAsync(Socket socket)
    {
        try
        {
            return await socket.ReceiveAsync(new byte[4096]).WaitAsync(Wait.Long) > 0;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    public static Task UntilClosedAsync(Socket socket) => Wait.UntilAsync("the connection ends", async () => !await ReceivesAsync(socket));

    public static async Task ShouldBeServedAsync(HttpClient client) =>
        (await client.GetAsync("/kv/b/missing")).StatusCode.ShouldBe(HttpStatusCode.NotFound);

    public Task UntilAuditedAsync(string text) => Wait.UntilAsync(
        $"\"{text}\" is audited", () => Access.Events.Any(each => each.IsRefusal && each.Detail.Contains(text, StringComparison.Ordinal)));

    public async ValueTask DisposeAsync()
    {
        foreach (IDisposable client in _clients)
            client.Dispose();
        await Plain.DisposeAsync();
        Certs.Dispose();
        _warnings.ShouldBeEmpty();
    }

    private T Owned<T>(T client)
        where T : IDisposable
    {
        _clients.Add(client);
        return client;
    }

    private sealed class WarningLog(ConcurrentQueue<string> warnings) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel) && eventId.Name is not ("ConnectionLimit" or "HeartbeatSlow"))
                warnings.Enqueue($"{formatter(state, exception)} {exception}");
        }

        public void Dispose()
        {
        }
    }
}
