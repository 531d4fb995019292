using System.Net.Security;
using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Security.Certificates;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Samples.Tests;

public sealed partial class ManagementTests
{
    private const int Seeds = 400;

    private static readonly string[] Heads =
    [
        "GET /alive HTTP/1.1\r\nHost: a.b:1\r\nUser-Agent: kube-probe/1.30",
        "GET /bootstrap/seed-nodes HTTP/1.1\r\nHost: a\r\nAuthorization: Basic YTpi",
        "POST /ready?a=1&b=%20 HTTP/1.1\r\nHost: a\r\nContent-Length: 0",
    ];

    [Fact]
    public async Task Changed_requests_without_a_certificate_cause_no_internal_error_and_get_no_seeds()
    {
        CertificateDirectory own = Authority("own");
        await StartAsync(Listed(0), own);
        var statuses = new HashSet<string>(StringComparer.Ordinal);
        for (int seed = 0; seed < Seeds; seed++)
        {
            string head = RequestMutator.Change(new Random(seed), Heads[seed % Heads.Length]);
            using TcpClient tcp = ConnectAsStranger(seed);
            await using var stream = new SslStream(tcp.GetStream());
            await HandshakeAsync(stream, own, file: null);

            string response = await SendHeadAsync(stream, $"{head}\r\n");

            response.ShouldMatch(@"^HTTP/1\.1 (200|4\d\d|503|505) ", $"seed {seed}: {head}");
            response.ShouldNotContain("selfNode", Case.Insensitive, $"seed {seed}: {head}");
            statuses.Add(response[9..12]);
        }

        new[] { "200", "400", "403", "404" }.ShouldBeSubsetOf(statuses);
        (await SendByTlsAsync(own, own.NodePath("node-0"), "GET /bootstrap/seed-nodes")).ShouldContain("selfNode");
    }

    [Fact]
    public async Task Changed_handshakes_end_only_their_connection()
    {
        CertificateDirectory own = Authority("own");
        await StartAsync(Listed(0), own);
        byte[] hello = await ClientHello.BytesAsync();
        for (int seed = 0; seed < Seeds; seed++)
        {
            (byte[] bytes, var random) = (hello.ToArray(), new Random(seed));
            for (int changes = 1 << random.Next(6); changes > 0; changes--)
                bytes[random.Next(random.Next(bytes.Length) + 1)] = (byte)random.Next(256);
            using TcpClient tcp = ConnectAsStranger(seed);

            await Should.NotThrowAsync(SendUntilClosedAsync(tcp.Client, bytes).WaitAsync(Wait.Long), $"seed {seed}");
        }

        await UntilAuditedAsync("The TLS handshake failed");
        (await SendByTlsAsync(own, own.NodePath("node-0"), "GET /bootstrap/seed-nodes")).ShouldStartWith("HTTP/1.1 200");
    }

    private static async Task SendUntilClosedAsync(Socket socket, byte[] bytes)
    {
        try
        {
            await socket.SendAsync(bytes);
            socket.Shutdown(SocketShutdown.Send);
            await using var stream = new NetworkStream(socket);
            await stream.CopyToAsync(Stream.Null);
        }
        catch (Exception cause) when (cause is SocketException or IOException)
        {
            // A connection with unread bytes ends with a reset.
        }
    }

    // The limit of handshakes would refuse a single address before its bytes are parsed.
    private TcpClient ConnectAsStranger(int seed) => Connect($"127.0.0.{2 + (seed % 16)}");
}
