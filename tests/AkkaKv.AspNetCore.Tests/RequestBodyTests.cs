using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Serving.Budget;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.AspNetCore.Tests;

public class RequestBodyTests
{
    private const int ValueBytes = 1 << 20;
    private static readonly KvLimits OneValue = new(64, ValueBytes) { RequestBytesInFlightMax = ValueBytes };

    [Fact]
    public async Task Bytes_that_are_announced_and_not_sent_keep_no_one_out()
    {
        await using var server = await TestServer.StartAsync(node: new FakeAkkaKv { Limits = OneValue });
        using Socket first = await SendAsync(server, 10);
        using Socket second = await SendAsync(server, 10);
        (await PutAsync(server, ValueBytes - (100 << 10))).ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task A_body_that_stopped_arriving_is_refused_when_others_need_its_memory()
    {
        var clock = new FakeTimeProvider();
        await using var server = await TestServer.StartAsync(node: new FakeAkkaKv { Limits = OneValue }, clock: clock);
        using Socket stalled = await SendAsync(server, ValueBytes - 1);
        // A write before the server has read the stalled body could take the memory, and get that body refused at once.
        RequestGate gate = server.Services.GetRequiredService<RequestGate>();
        await Wait.UntilAsync("the server has read the stalled body", () => gate.Bytes >= ValueBytes - 1);
        (await PutAsync(server, ValueBytes / 2)).ShouldBe(HttpStatusCode.TooManyRequests);

        clock.Advance(TimeSpan.FromSeconds(3));
        await PutAsync(server, ValueBytes / 2);

        var answer = new byte[12];
        await stalled.ReceiveAsync(answer);
        Encoding.ASCII.GetString(answer).ShouldBe("HTTP/1.1 408");
        (await PutAsync(server, ValueBytes / 2)).ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task A_GET_with_a_body_is_refused()
    {
        await using var server = await TestServer.StartAsync();
        foreach (string path in (string[])["/cluster/overview", "/security/whoami", "/security/session", "/ids/ulid", "/alive"])
            await (await server.SendAsync("GET", path, new StringContent("x"))).ProblemAsync(400, "unexpected-body");
    }

    private static async Task<HttpStatusCode> PutAsync(TestServer server, int bytes) =>
        (await server.SendAsync("PUT", "/kv/b/k?lww=true", new ByteArrayContent(new byte[bytes]))).StatusCode;

    /// <summary>Announces the largest value and sends a part of it.</summary>
    private static async Task<Socket> SendAsync(TestServer server, int bytes)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, server.Url.Port);
        await socket.SendAsync(Encoding.ASCII.GetBytes($"PUT /kv/b/slow HTTP/1.1\r\nHost: h\r\nContent-Length: {ValueBytes}\r\n\r\n"));
        for (int sent = 0; sent < bytes;)
            sent += await socket.SendAsync(new byte[bytes - sent]);
        return socket;
    }
}
