using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.AspNetCore.Connections;
using AkkaKv.AspNetCore.Tests.Access;
using AkkaKv.AspNetCore.Tests.Tls;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Serving.Budget;
using AkkaKv.Tests.Shared;

namespace AkkaKv.AspNetCore.Tests;

public sealed class Http2Tests
{
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task One_port_serves_the_same_keys_by_both_versions()
    {
        await using var server = await TestServer.StartAsync();
        using HttpClient client = ClientOf(server);

        (await client.PutAsync("/kv/b/a%2F%FF", new StringContent("v"))).Version.ShouldBe(HttpVersion.Version20);

        (await server.Client.GetStringAsync("/kv/b?key=a/%FF")).ShouldBe("v");
        (await client.GetStringAsync("/")).ShouldContain($"http://{server.Url.Authority}/ready");
    }

    [Theory]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "\0\0")]
    [InlineData("PRINT / HTTP/1.1\r\nHost: localhost\r\n\r\n", "HT")]
    public async Task The_first_bytes_may_arrive_one_by_one(string sent, string expected)
    {
        await using var server = await TestServer.StartAsync();
        using var socket = new TcpClient { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, server.Url.Port);
        foreach (char one in sent)
        {
            await socket.GetStream().WriteAsync(new[] { (byte)one });

            // A round trip gives the server time to read the byte.
            await server.GetAsync("/alive");
        }

        var start = new byte[2];
        await socket.GetStream().ReadExactlyAsync(start).AsTask().WaitAsync(Wait.Long);
        Encoding.ASCII.GetString(start).ShouldBe(expected);
    }

    [Fact]
    public async Task A_connection_that_stalls_within_the_preface_is_closed()
    {
        await using var server = await TestServer.StartAsync(options => options with { HeadersTimeout = TimeSpan.FromMilliseconds(1) });
        (await server.RawAsync("PR").WaitAsync(Wait.Long)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Concurrent_requests_of_one_connection_each_have_their_own_user()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await test.SetUserAsync("ann");
        await using TestServer server = await test.ServeAsync();
        using HttpClient client = ClientOf(server);
        (string? Header, int Status)[] users = [(Credentials.Basic("admin"), 404), (Credentials.Basic("ann"), 403), (null, 401)];

        await Task.WhenAll(Enumerable.Range(0, 300).Select(index => users[index % 3]).Select(async user =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/kv/b/k");
            (request.Version, request.VersionPolicy) = (client.DefaultRequestVersion, client.DefaultVersionPolicy);
            request.Headers.TryAddWithoutValidation("Authorization", user.Header);
            ((int)(await client.SendAsync(request)).StatusCode).ShouldBe(user.Status);
        }));
    }

    [Theory]
    [InlineData(RequestGate.SmallBodyBytes, true)]
    [InlineData(RequestGate.SmallBodyBytes + 1, false)]
    public async Task A_reset_stream_cannot_free_the_memory_of_a_large_write(int bytes, bool isCancellable)
    {
        await using var server = await TestServer.StartAsync(node: new() { Limits = new(KeyBytesMax: 64, ValueBytesMax: 1 << 20) });
        using HttpClient client = ClientOf(server);
        bool? found = null;
        server.Node.Before = token => Task.FromResult(found = token.CanBeCanceled);

        await client.PutAsync("/kv/b/k", new ByteArrayContent(new byte[bytes]));

        found.ShouldBe(isCancellable);
    }

    [Fact]
    public async Task Cancelled_requests_leave_their_connection_usable_and_nothing_reserved()
    {
        await using var server = await TlsServer.StartAsync();
        HttpClient client = server.Client(server.Certs.Alice, "2.0");
        RequestGate gate = RequestGate.Of(server.Plain.Node);
        server.Plain.Node.Before = _released.Task.WaitAsync;
        using var leaving = new CancellationTokenSource();
        Task all = Task.WhenAll(Enumerable.Range(0, 100).Select(_ => client.PutAsync("/kv/b/k", new StringContent("v"), leaving.Token)));
        await Wait.UntilAsync("all requests have arrived", () => gate.Requests == 100);

        await leaving.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(all);
        await server.Plain.UntilPlacesAreFreeAsync();
        gate.Bytes.ShouldBe(0);
        _released.SetResult();
        await TlsServer.ShouldBeServedAsync(client);
    }

    [Fact]
    public async Task Streams_past_the_budget_are_refused_and_a_new_connection_is_served()
    {
        var node = new FakeAkkaKv { Limits = new(KeyBytesMax: 64, ValueBytesMax: 64) { RequestBytesInFlightMax = StreamBudget.BytesMin } };
        node.Before = _released.Task.WaitAsync;
        await using var server = await TestServer.StartAsync(node: node);
        using HttpClient first = ClientOf(server), second = ClientOf(server), third = ClientOf(server);
        Array.ForEach([first, second, third], client => client.DefaultRequestHeaders.Add("X-Padding", new string('x', 32 << 10)));
        Task<HttpResponseMessage>[] sent = [.. Enumerable.Range(0, 130).Select(index => (index < 65 ? first : second).GetAsync("/kv/b/k"))];

        await Should.ThrowAsync<HttpRequestException>(await Task.WhenAny(sent));
        node.ShedRequests.ShouldBePositive();
        (await third.GetAsync("/alive")).StatusCode.ShouldBe(HttpStatusCode.OK);

        _released.SetResult();
        await Should.ThrowAsync<HttpRequestException>(Task.WhenAll(sent));
        sent.Count(one => one.IsCompletedSuccessfully).ShouldBeGreaterThan(100);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => first.GetAsync("/kv/b/k")));
    }

    [Fact]
    public async Task A_server_that_stops_completes_its_open_streams()
    {
        await using var server = await TestServer.StartAsync(
            options => options with { DrainTimeout = Wait.Long }, new() { Before = _released.Task.WaitAsync });
        using HttpClient client = ClientOf(server);
        var writes = Task.WhenAll(Enumerable.Range(0, 10).Select(index => client.PutAsync($"/kv/b/{index}", new StringContent("v"))));
        await Wait.UntilAsync("all requests have arrived", () => RequestGate.Of(server.Node).Requests == 10);

        Task stopped = server.StopAsync();
        _released.SetResult();

        (await writes).ShouldAllBe(response => response.StatusCode == HttpStatusCode.NoContent);
        await stopped;
    }

    private static HttpClient ClientOf(TestServer server) => new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = server.Url, DefaultRequestVersion = HttpVersion.Version20,
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };
}
