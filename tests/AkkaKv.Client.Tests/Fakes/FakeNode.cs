using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace AkkaKv.Fakes;

/// <summary>One request as it came over the wire; the target is not decoded.</summary>
public sealed record FakeRequest(string Method, string Target, IReadOnlyDictionary<string, string> Headers, byte[] Body)
{
    public string? ClientSerial { get; init; }

    public string Path => Target.Split('?')[0];

    public string Query => Target.Contains('?', StringComparison.Ordinal) ? Target[(Target.IndexOf('?', StringComparison.Ordinal) + 1)..] : "";

    public string? Header(string name) => Headers.GetValueOrDefault(name);
}

/// <summary>An answer; or none: the connection is closed (<see cref="Abort"/>) or stays silent (<see cref="Hang"/>).</summary>
public sealed record FakeAnswer(int Status, byte[] Body, params (string Name, string Value)[] Headers)
{
    /// <summary>The header that every successful response about a key has.</summary>
    public static (string, string) Siblings(int count) => ("X-AkkaKv-Siblings", $"{count}");

    public static FakeAnswer Abort { get; } = new(-1, []);

    public static FakeAnswer Hang { get; } = new(-2, []);

    public static FakeAnswer Json(int status, string json, params (string Name, string Value)[] headers) =>
        new(status, Encoding.UTF8.GetBytes(json), [("Content-Type", "application/json"), .. headers]);

    public static FakeAnswer Problem(int status, string slug, string outcome, bool retryable, params (string Name, string Value)[] headers)
    {
        string json = $$"""{"type":"urn:akkakv:problem:{{slug}}","title":"t","status":{{status}},"detail":"said by the fake","needed":2,"got":1,"nodes":["node-3"],"outcome":"{{outcome}}","retryable":{{(retryable ? "true" : "false")}}}""";
        return new(status, Encoding.UTF8.GetBytes(json), [("Content-Type", "application/problem+json"), .. headers]);
    }
}

/// <summary>A small HTTP/1.1 server on a free port, whose answers a test decides.</summary>
public sealed class FakeNode : IDisposable
{
    private readonly TcpListener _listener;
    private readonly X509Certificate2? _certificate;
    private readonly ConcurrentDictionary<TcpClient, byte> _clients = new();
    private readonly Func<FakeRequest, FakeAnswer> _answer;

    public FakeNode(Func<FakeRequest, FakeAnswer> answer, X509Certificate2? certificate = null, string host = "127.0.0.1")
    {
        _answer = answer;
        _certificate = certificate;
        _listener = new TcpListener(IPAddress.Parse(host), 0);
        _listener.Start();
        Url = new Uri($"{(certificate is null ? "http" : "https")}://{_listener.LocalEndpoint}");
        _ = AcceptAsync();
    }

    public Uri Url { get; }

    public ConcurrentQueue<FakeRequest> Requests { get; } = new();

    public void Dispose()
    {
        _listener.Stop();
        foreach (var client in _clients.Keys)
            client.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                // Wine 8 sometimes completes an asynchronous accept without an address, which ends the process.
                var client = await (OperatingSystem.IsWindows()
                    ? Task.Factory.StartNew(_listener.AcceptTcpClient, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                    : _listener.AcceptTcpClientAsync());
                client.NoDelay = true;
                _clients[client] = 0;
                _ = Task.Run(() => ServeAsync(client));
            }
        }
        catch (Exception closed) when (closed is SocketException or InvalidOperationException)
        {
            // The test is over.
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        try
        {
            await using Stream stream = _certificate is null ? client.GetStream() : new SslStream(client.GetStream());
            string? serial = stream is SslStream tls ? await HandshakeAsync(tls) : null;
            var buffered = new BufferedStream(stream);
            while (await ReadAsync(buffered) is { } request)
            {
                request = request with { ClientSerial = serial };
                Requests.Enqueue(request);
                var answer = _answer(request);
                if (answer == FakeAnswer.Hang)
                    await new TaskCompletionSource().Task;
                if (answer == FakeAnswer.Abort)
                    break;
                await stream.WriteAsync(Encode(request, answer));
            }
        }
        catch (Exception closed) when (closed is IOException or AuthenticationException or ObjectDisposedException)
        {
            // The other side went away.
        }
        client.Dispose();
        _clients.TryRemove(client, out _);
    }

    private async Task<string?> HandshakeAsync(SslStream tls)
    {
        await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificate = _certificate,
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = static (_, client, _, _) => client is null or X509Certificate2,
        });
        return tls.RemoteCertificate?.GetSerialNumberString();
    }

    private static byte[] Encode(FakeRequest request, FakeAnswer answer)
    {
        var head = new StringBuilder($"HTTP/1.1 {answer.Status} Fake\r\n");
        foreach (var (name, value) in answer.Headers)
            head.Append($"{name}: {value}\r\n");
        if (answer.Status != 204)
            head.Append($"Content-Length: {answer.Body.Length}\r\n");
        head.Append("\r\n");
        byte[] bytes = Encoding.Latin1.GetBytes(head.ToString());
        return request.Method == "HEAD" || answer.Status == 204 ? bytes : [.. bytes, .. answer.Body];
    }

    private static async Task<FakeRequest?> ReadAsync(BufferedStream stream)
    {
        var head = new List<byte>();
        var one = new byte[1];
        while (head.Count < 4 || !(head[^4] == '\r' && head[^3] == '\n' && head[^2] == '\r' && head[^1] == '\n'))
        {
            if (await stream.ReadAsync(one) == 0)
                return null;
            head.Add(one[0]);
        }
        string[] lines = Encoding.Latin1.GetString([.. head]).Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
        string[] first = lines[0].Split(' ');
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (string line in lines.Skip(1))
            headers[line[..line.IndexOf(':', StringComparison.Ordinal)]] = line[(line.IndexOf(':', StringComparison.Ordinal) + 1)..].Trim();
        var body = new byte[headers.TryGetValue("Content-Length", out string? length) ? int.Parse(length) : 0];
        await stream.ReadExactlyAsync(body);
        return new FakeRequest(first[0], first[1], headers, body);
    }
}

/// <summary>An address that refuses every connection: bound, so that no other socket gets it, and not listening.</summary>
public sealed class ClosedPort : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public ClosedPort()
    {
        _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Url = new Uri($"http://127.0.0.1:{((IPEndPoint)_socket.LocalEndPoint!).Port}");
    }

    public Uri Url { get; }

    public void Dispose() => _socket.Dispose();
}
