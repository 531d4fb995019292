using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Pbm;
using AkkaKv.Node.Tests.Support;

namespace AkkaKv.Node.Tests.Pbm;

/// <summary>One connection to a command host.</summary>
internal sealed class CommandClient : IDisposable
{
    private readonly CancellationTokenSource _limit = new(Waiting.Max);
    private readonly TcpClient _tcp;
    private Stream _stream;

    public CommandClient(int port)
    {
        _tcp = new TcpClient("127.0.0.1", port) { NoDelay = true };
        _stream = _tcp.GetStream();
    }

    public Task ReadGreetingAsync() => new PbmLines(_stream).ReadAsync<PbmGreeting>(_limit.Token);

    public Task SecureAsync(X509ChainPolicy policy, X509Certificate2? certificate)
    {
        var secure = new SslStream(_stream);
        _stream = secure;
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1", CertificateChainPolicy = policy, AllowTlsResume = false,
            LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate!,
        };
        return secure.AuthenticateAsClientAsync(options, _limit.Token);
    }

    public ValueTask SendAsync(PbmRequest request) => new PbmLines(_stream).WriteAsync(request, _limit.Token);

    public ValueTask SendAsync(byte[] bytes) => _stream.WriteAsync(bytes, _limit.Token);

    /// <summary>The lines that the command has printed so far.</summary>
    public List<string> Printed { get; } = [];

    /// <exception cref="IOException">The host has closed the connection.</exception>
    public async Task<PbmResponse> ReadEndAsync()
    {
        var lines = new PbmLines(_stream);
        while (true)
        {
            PbmResponse response = await lines.ReadAsync<PbmResponse>(_limit.Token);
            if (response.End is not null)
                return response;
            Printed.Add(response.Text!);
        }
    }

    /// <summary>A reset counts too.</summary>
    public async Task WaitUntilClosedAsync()
    {
        await _stream.CopyToAsync(Stream.Null, _limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _limit.Token.ThrowIfCancellationRequested();
    }

    public void Dispose()
    {
        _stream.Dispose();
        _tcp.Dispose();
        _limit.Dispose();
    }
}
