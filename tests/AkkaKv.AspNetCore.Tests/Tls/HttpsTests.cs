using System.Net;
using System.Net.Http.Json;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Security.Tests.Certificates;
using AkkaKv.Tests.Shared;

namespace AkkaKv.AspNetCore.Tests.Tls;

public sealed class HttpsTests
{
    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task The_largest_value_is_written_and_read(string version)
    {
        await using var server = await TlsServer.StartAsync();
        HttpClient client = server.Client(server.Certs.Alice, version);
        byte[] value = new byte[1 << 20];
        new Random(1).NextBytes(value);

        (await client.PutAsync("/kv/b/%FF%2F", new ByteArrayContent(value))).StatusCode.ShouldBe(HttpStatusCode.NoContent);

        (await client.GetByteArrayAsync("/kv/b/%FF%2F")).AsSpan().SequenceEqual(value).ShouldBeTrue();
        server.Plain.Node.LastKey.ShouldBe(new EntryKey("b", new byte[] { 0xFF, 0x2F }));
        (await client.GetStringAsync("/")).ShouldContain("https://127.0.0.1");
    }

    [Fact]
    public async Task HTTP_2_bodies_without_a_length_follow_the_same_rules_and_a_refusal_keeps_the_connection()
    {
        await using var server = await TlsServer.StartAsync();
        HttpClient client = server.Client(server.Certs.Alice, "2.0");
        using var delete = new HttpRequestMessage(HttpMethod.Delete, "/kv/b/k") { Version = new(2, 0), Content = JsonContent.Create(1) };

        (await client.PutAsJsonAsync("/kv/b/k", 7)).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        (await client.PutAsJsonAsync("/kv/b/k", new string('x', 1 << 20))).StatusCode.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
        (await (await client.SendAsync(delete)).Content.ReadAsStringAsync()).ShouldContain(Problems.UnexpectedBody().Title);

        client.DefaultRequestHeaders.Add("X-As-Long-As-A-Context", new string('x', 24_602));
        (await client.GetStringAsync("/kv/b/k")).ShouldBe("7");
    }

    [Fact]
    public async Task An_HTTP_2_connection_is_not_idle_while_one_of_its_requests_runs()
    {
        await using var server = await TlsServer.StartAsync(connectionsMax: 1);
        HttpClient client = server.Client(server.Certs.Alice, "2.0");
        var (entered, release) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        server.Plain.Node.Before = _ => entered.TrySetResult() ? release.Task : Task.CompletedTask;
        Task slow = TlsServer.ShouldBeServedAsync(client);
        await entered.Task.WaitAsync(Wait.Long);
        await TlsServer.ShouldBeServedAsync(client);
        server.Clock.Advance(TimeSpan.FromSeconds(11));

        Socket reserved = await server.ConnectAsync();
        (await server.Client(server.Certs.Alice, "2.0", reserved).GetAsync("/kv/b/k")).StatusCode.ShouldBe(HttpStatusCode.TooManyRequests);

        await Wait.UntilAsync("the reserved connection ends", () => reserved.SafeHandle.IsClosed);
        release.SetResult();
        await slow;
    }

    [Fact]
    public async Task Plain_text_is_refused_with_a_hint_and_audited()
    {
        await using var server = await TlsServer.StartAsync();
        server.Access.RequiresLogin = false;

        (await server.Plain.RawAsync("GET /kv/b/k HTTP/1.1\r\nHost: localhost\r\n\r\n")).ShouldEndWith("requires TLS. Use https://.\n");

        server.Plain.Node.LastKey.ShouldBeNull();
        await server.UntilAuditedAsync("plain text");
        await TlsServer.ShouldBeServedAsync(server.Client(certificate: null));
    }

    [Fact]
    public async Task A_foreign_certificate_gets_a_reason_and_causes_no_download()
    {
        await using var server = await TlsServer.StartAsync();
        using var trap = new TcpListener(IPAddress.Loopback, 0);
        trap.Start();
        string[] urls = [$"http://{trap.LocalEndpoint}/issuer"];
        X509Certificate2 foreign = TestCertificates.Foreign(
            "CN=alice", TestCertificates.ForeignAuthority("CN=other"), new X509AuthorityInformationAccessExtension(urls, urls));

        var problem = await (await server.Client(foreign).GetAsync("/kv/b/k")).ProblemAsync(401, "unauthenticated");

        problem.GetProperty("detail").GetString().ShouldStartWith("The certificate is not from an authority");
        trap.Pending().ShouldBeFalse();
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task New_connections_get_a_renewed_certificate_and_open_ones_stay(SslProtocols version)
    {
        await using var server = await TlsServer.StartAsync();
        HttpClient open = server.Client(server.Certs.Alice);
        await TlsServer.ShouldBeServedAsync(open);
        SslClientAuthenticationOptions options = server.OptionsOf(certificate: null);
        options.EnabledSslProtocols = version;
        X509Certificate? before = (await server.HandshakeAsync(options)).RemoteCertificate;

        server.Certs.Files.Renew(server.Certs.NodePath);
        server.Certificates.Reload();

        (await server.HandshakeAsync(options)).RemoteCertificate.ShouldNotBe(before);
        await TlsServer.ShouldBeServedAsync(open);
    }

    [Theory]
    [InlineData("http/1.1", "PUT /kv/b/k HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n")]
    [InlineData("h2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")]
    public async Task A_forged_record_ends_the_connection_without_an_error_in_the_log(string protocol, string start)
    {
        await using var server = await TlsServer.StartAsync();
        SslClientAuthenticationOptions options = server.OptionsOf(server.Certs.Alice);
        options.ApplicationProtocols = [new(protocol)];
        Socket socket = await server.ConnectAsync();
        SslStream stream = await server.HandshakeAsync(options, socket);
        await stream.WriteAsync(Encoding.ASCII.GetBytes(start));
        await stream.ReadExactlyAsync(new byte[1]);

        await socket.SendAsync((byte[])[0x17, 3, 3, 0, 32, .. new byte[32]]);

        await TlsServer.UntilClosedAsync(socket);
        server.Plain.Node.LastPut.ShouldBeNull();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Damaged_handshakes_and_records_end_only_their_connection(int seed)
    {
        await using var server = await TlsServer.StartAsync();
        (byte[] hello, var random) = (await ClientHello.BytesAsync(), new Random(seed));
        var ends = new List<Task>();
        for (int round = 0; round < 200; round++)
        {
            byte[] bytes = [.. hello, .. hello];
            for (int changes = random.Next(1, 4); changes > 0; changes--)
                bytes[random.Next(random.Next(2) == 0 ? 12 : bytes.Length)] = (byte)random.Next(random.Next(2) == 0 ? 4 : 256);
            Socket socket = await server.ConnectAsync();
            if (round % 20 == 0)
                await server.HandshakeAsync(server.OptionsOf(certificate: null), socket);
            await socket.SendAsync(bytes[..random.Next(1, bytes.Length)]);
            ends.Add(TlsServer.UntilClosedAsync(socket));
        }

        // Handshakes compute in their order, so this one follows the others. The incomplete ones end at their deadline.
        await TlsServer.ShouldBeServedAsync(server.Client(server.Certs.Alice));
        server.Clock.Advance(TimeSpan.FromMinutes(1));
        await Task.WhenAll(ends);
        await server.UntilAuditedAsync("The TLS handshake failed");
        await TlsServer.ShouldBeServedAsync(server.Client(server.Certs.Alice));
    }
}
