using System.Globalization;
using System.Net.Sockets;
using System.Text;
using AkkaKv.AspNetCore.Tests.Access;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Serving.Budget;
using AkkaKv.Tests.Shared;
using static AkkaKv.Tests.Shared.RequestMutator;

namespace AkkaKv.AspNetCore.Tests;

/// <summary>Valid requests with some parts exchanged or repeated. Each gets a response, and none is an internal error.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class FuzzTests
{
    private const int Seeds = 6000;

    private static readonly (string Head, string Body)[] Corpus =
    [
        ("GET /kv/b/k%20%C3%A4?n=3&r=2&quorum=strict&timeout=1.5s&sibling=1 HTTP/1.1\r\nAccept: multipart/mixed;q=0.5, */*", ""),
        ("HEAD /kv/b/a%2Fb?key=base64url HTTP/1.1\r\nAccept: application/json", ""),
        ("PUT /kv/b/k?w=2&lww=true&ttl=90s HTTP/1.1\r\nContent-Type: text/plain; charset=utf-8\r\nX-AkkaKv-Context: MSwy", "value"),
        ("DELETE /kv/b/k?w=1&timeout=200ms HTTP/1.1\r\nX-AkkaKv-Context: MSwy", ""),
        ("GET /ids/snowflake?count=12 HTTP/1.1", ""),
        ("GET /cluster/keys?bucket=b&cursor=18446744073709551615 HTTP/1.1", ""),
        ("POST /cluster/changes HTTP/1.1\r\nContent-Type: application/json",
            """{"kind":"join","node":"n4","member":{"name":"n4","endpoint":"h:1","weight":1.5,"zone":"a"}}"""),
        ("POST /cluster/commit HTTP/1.1\r\nContent-Type: application/json", """{"epoch":7}"""),
        ("POST /cluster/abort HTTP/1.1\r\nContent-Type: application/json", """{"dead":["n4","n5"]}"""),
    ];

    // These are answered before a login, or are the login.
    private static readonly string[] PublicHeads =
    [
        "GET /ready HTTP/1.1\r\nAccept: application/json",
        "GET /ui/app.js?v=1 HTTP/1.1\r\nAccept-Encoding: gzip, br;q=0.5\r\nIf-None-Match: \"a\", W/\"b\"\r\nRange: bytes=0-9",
        "GET /security/session HTTP/1.1\r\nAuthorization: Bearer akv_a\r\nSec-Fetch-Site: same-origin",
        "POST /security/login HTTP/1.1\r\nAuthorization: Basic YWRtaW46eA==\r\nContent-Length: 0",
        "OPTIONS /kv/b/k HTTP/1.1\r\nOrigin: https://a.b\r\nAccess-Control-Request-Method: PUT",
    ];

    [Fact]
    public async Task Changed_requests_get_a_response_and_leave_nothing_behind()
    {
        await using var server = await TestServer.StartAsync();
        var statuses = new HashSet<int>();
        for (int seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            (string head, string body) = Corpus[seed % Corpus.Length];
            (head, body) = body.StartsWith('{') ? (head, Change(random, body)) : (Change(random, head), body);

            string response =
                await server.RawAsync($"{head}\r\nHost: h\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}");

            response.ShouldMatch(@"^HTTP/1\.1 ([234]\d\d|505) ", $"seed {seed}: {head} {body}");
            statuses.Add(int.Parse(response.AsSpan(9, 3), CultureInfo.InvariantCulture));
        }

        new[] { 200, 204, 400 }.ShouldBeSubsetOf(statuses);
        await server.StopAsync();
        RequestGate gate = RequestGate.Of(server.Node);
        (gate.Requests, gate.Bytes, gate.Responses.Bytes).ShouldBe((0, 0, 0));
    }

    [Fact]
    public async Task Changed_requests_without_valid_credentials_reach_nothing()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using TestServer server = await test.ServeAsync();
        string token = await test.TokenAsync("admin");
        var statuses = new HashSet<string>(StringComparer.Ordinal);
        for (int seed = 0; seed < Seeds / 3; seed++)
        {
            var random = new Random(seed);
            string[] texts = random.GetItems([.. Parts, "admin", "akv_", token[..^1]], 2);
            string[] credentials =
            [
                Credentials.Basic(texts[0], texts[1]), $"Bearer {texts[0]}", $"{texts[0]} {token}",
                $"Basic {Convert.ToBase64String(random.GetItems<byte>([0, 58, 97, 0xC3, 0xED, 0xA0], random.Next(1200)))}",
            ];
            string head = Change(random, $"{Corpus[seed % Corpus.Length].Head}\r\nHost: a.b:1\r\nOrigin: http://a.b:1\r\n"
                + $"Authorization: {credentials[random.Next(credentials.Length)]}");

            string response = await server.RawAsync($"{head}\r\nConnection: close\r\n\r\n");

            // A changed target may be that of the welcome page.
            if (!response.Contains("Content-Type: text/plain", StringComparison.Ordinal) && !head.Contains(" /?", StringComparison.Ordinal))
                response.ShouldMatch(@"^HTTP/1\.1 (4\d\d|505) ", $"seed {seed}: {head}");
            statuses.Add(response[9..12]);
        }

        new[] { "400", "401", "403", "429" }.ShouldBeSubsetOf(statuses);
        server.Node.LastKey.ShouldBeNull();
    }

    [Fact]
    public async Task Changed_requests_to_the_public_routes_cause_no_internal_error()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using TestServer server = await test.ServeAsync();
        var statuses = new HashSet<string>(StringComparer.Ordinal);
        for (int seed = 0; seed < Seeds / 4; seed++)
        {
            string head = Change(new Random(seed), PublicHeads[seed % PublicHeads.Length]);

            string response = await server.RawAsync($"{head}\r\nHost: h\r\nConnection: close\r\n\r\n");

            response.ShouldMatch(@"^HTTP/1\.1 ([234]\d\d|505) ", $"seed {seed}: {head}");
            statuses.Add(response[9..12]);
        }

        new[] { "200", "400", "401" }.ShouldBeSubsetOf(statuses);
        server.Node.LastKey.ShouldBeNull();
    }

    [Fact]
    public async Task Changed_frames_of_HTTP2_without_credentials_end_their_connection_and_reach_nothing()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using TestServer server = await test.ServeAsync();
        test.Events.Clear();
        for (int seed = 0; seed < Seeds / 4; seed++)
        {
            var random = new Random(seed);
            byte[] frames = Http2Put();
            for (int changes = random.Next(1, 4); changes > 0; changes--)
                frames[random.Next(frames.Length)] ^= (byte)(random.Next(2) == 0 ? 1 << random.Next(8) : random.Next(256));

            Task sending = SendUntilClosedAsync(server, frames);

            await Should.NotThrowAsync(sending.WaitAsync(Wait.Long), $"seed {seed}: {Convert.ToHexString(frames)}");
        }

        (await server.GetAsync("/alive")).EnsureSuccessStatusCode();
        await server.StopAsync();
        test.Events.ShouldContain(entry => entry.IsRefusal, "some changed requests must get as far as the login");
        server.Node.LastKey.ShouldBeNull();
        RequestGate gate = RequestGate.Of(server.Node);
        (gate.Requests, gate.Bytes, gate.Responses.Bytes).ShouldBe((0, 0, 0));
    }

    // The frames of RFC 9113, section 6. The fields have the forms of HPACK (RFC 7541): indexed, literal, and with Huffman codes.
    private static byte[] Http2Put() =>
    [
        .. Frame(type: 4, flags: 0, stream: 0, [0, 4, 0, 1, 0, 0]),
        .. Frame(type: 1, flags: 0, stream: 1, [.. Field(0x02, "PUT"), 0x86, .. Field(0x44, "/kv/b/k"), .. Field(0x41, "localhost")]),
        .. Frame(type: 9, flags: 4, stream: 1, [.. Field(0x57, "Bearer akv_a"), 0x58, 0x86, 0xA8, 0xEB, 0x10, 0x64, 0x9C, 0xBF]),
        .. Frame(type: 8, flags: 0, stream: 1, [0, 0, 1, 0]),
        .. Frame(type: 0, flags: 9, stream: 1, [2, .. "value"u8, 0, 0]),
        .. Frame(type: 6, flags: 0, stream: 0, new byte[8]),
    ];

    private static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
        [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];

    private static byte[] Field(byte name, string value) => [name, (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    // The last bytes fill any frame whose length has changed, and then announce one that is too large.
    private static async Task SendUntilClosedAsync(TestServer server, byte[] frames)
    {
        using var client = new TcpClient("127.0.0.1", server.Url.Port);
        byte[] sent = [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. frames, .. Enumerable.Repeat((byte)0xFF, 17 << 10)];
        NetworkStream stream = client.GetStream();
        try
        {
            await stream.WriteAsync(sent);
            await stream.CopyToAsync(Stream.Null);
        }
        catch (IOException)
        {
            // A connection with unread bytes ends with a reset.
        }
    }
}
