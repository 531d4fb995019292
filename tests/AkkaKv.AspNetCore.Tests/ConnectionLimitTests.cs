using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Listeners.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.AspNetCore.Tests;

public class ConnectionLimitTests
{
    private const string GetKey = "GET /kv/b/k HTTP/1.1\r\nHost: h\r\n\r\n";

    [Fact]
    public async Task At_the_limit_the_connection_that_was_silent_for_longest_is_closed_for_a_new_one()
    {
        var clock = new FakeTimeProvider();
        await using var server = await TestServer.StartAsync(options => options with { ConnectionsMax = 2 }, clock: clock);
        using Socket silent = await AskAsync(server);
        using Socket used = await AskAsync(server);
        await server.UntilPlacesAreFreeAsync();
        clock.Advance(TimeSpan.FromSeconds(20));
        await AskAsync(used);

        using Socket added = await AskAsync(server);

        (await IsClosedAsync(silent)).ShouldBeTrue();
        await AskAsync(used);
        await AskAsync(added);
    }

    [Fact]
    public async Task Watchers_leave_a_quarter_of_the_connections_to_other_clients()
    {
        await using var server = await TestServer.StartAsync(options => options with { ConnectionsMax = 8 });
        using var waiting = new SemaphoreSlim(0);
        var page = new TaskCompletionSource<KvResult<KeyEventPage>>();
        server.Node.Poll = (_, _) =>
        {
            waiting.Release();
            return page.Task;
        };
        Task<HttpResponseMessage>[] watchers = [.. Enumerable.Range(0, 6).Select(_ => server.GetAsync("/watch/b"))];
        foreach (Task _ in watchers)
            (await waiting.WaitAsync(TimeSpan.FromMinutes(1))).ShouldBeTrue();

        (await server.GetAsync("/watch/b")).StatusCode.ShouldBe(HttpStatusCode.TooManyRequests);
        (await server.PutAsync("/kv/b/k", "v")).StatusCode.ShouldBe(HttpStatusCode.NoContent);

        page.SetResult(new KeyEventPage([], "cursor", []));
        (await Task.WhenAll(watchers)).ShouldAllBe(response => response.IsSuccessStatusCode);
    }

    [Fact]
    public async Task While_all_connections_are_busy_operators_are_served_and_clients_are_told_to_come_back()
    {
        await using var server = await TestServer.StartAsync(options => options with { ConnectionsMax = 1 });
        var (inside, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        server.Node.Before = _ =>
        {
            inside.TrySetResult();
            return release.Task;
        };
        Task<string> held = server.RawAsync(GetKey);
        await inside.Task;

        string alive = await server.RawAsync("GET /alive HTTP/1.1\r\nHost: h\r\n\r\n");
        string members = await server.RawAsync("GET /cluster/members HTTP/1.1\r\nHost: h\r\n\r\n");
        string refused = await server.RawAsync(GetKey);

        alive.ShouldStartWith("HTTP/1.1 200");
        alive.ShouldContain("Connection: close");
        members.ShouldStartWith("HTTP/1.1 200");
        refused.ShouldStartWith("HTTP/1.1 429");
        refused.ShouldContain("Limits:ConnectionsMax");
        server.Node.ShedRequests.ShouldBe(1);
        release.SetResult();
        (await held).ShouldStartWith("HTTP/1.1 404");
    }

    [Fact]
    public async Task While_the_reserve_is_full_of_requests_a_new_connection_waits_for_its_turn()
    {
        var clock = new FakeTimeProvider();
        var table = new ConnectionTable(new ConnectionLimits(ConnectionsMax: 0, DescriptorMax: 192), clock, _ => { });
        using var ended = new CancellationTokenSource();
        var first = new DefaultConnectionContext { ConnectionClosed = ended.Token };
        table.TryAdd(first, 10, hasRequest: true).ShouldBeTrue();
        for (int others = 1; others < ConnectionLimits.ReservedMax; others++)
            table.TryAdd(new DefaultConnectionContext(), 10, hasRequest: true).ShouldBeTrue();

        table.IsPastLimits(10, out Task? place).ShouldBeTrue();
        place.ShouldNotBeNull().IsCompleted.ShouldBeFalse();
        await ended.CancelAsync();
        place.IsCompleted.ShouldBeTrue();

        IsReserved(table, 10).ShouldBe(true);
        table.IsPastLimits(10, out place);
        (place is null).ShouldBeTrue("the last one has sent nothing, so it makes way");
        table.TryAdd(new DefaultConnectionContext(), 10, hasRequest: true).ShouldBeTrue();
        clock.Advance(TimeSpan.FromSeconds(2));
        table.IsPastLimits(10, out place);
        (place is null).ShouldBeTrue("the reserve does not move");
    }

    [Fact]
    public void Descriptors_past_the_clients_share_are_left_to_operators_peers_and_the_store()
    {
        var clock = new FakeTimeProvider();
        var table = new ConnectionTable(new ConnectionLimits(ConnectionsMax: 1000, DescriptorMax: 192), clock, _ => { });
        IsReserved(table, 192).ShouldBe(false);
        for (int operators = 0; operators < ConnectionLimits.ReservedMax; operators++)
            IsReserved(table, 193 + operators).ShouldBe(true);
        table.MustWait(192 + ConnectionLimits.ReservedMax).ShouldBeFalse();
        table.MustWait(193 + ConnectionLimits.ReservedMax).ShouldBeTrue();
        clock.Advance(TimeSpan.FromSeconds(10));
        table.MustWait(193 + ConnectionLimits.ReservedMax).ShouldBeFalse("a silent connection was closed");
        table.MustWait(193 + ConnectionLimits.ReservedMax).ShouldBeTrue("there is no other");
    }

    [Fact]
    public void A_limit_that_is_reached_again_and_again_is_logged_once_a_minute()
    {
        var clock = new FakeTimeProvider();
        var logged = new List<string>();
        var table = new ConnectionTable(new ConnectionLimits(ConnectionsMax: 1, DescriptorMax: 192), clock, logged.Add);
        for (int connection = 0; connection < 100; connection++)
            IsReserved(table, 10);
        logged.ShouldHaveSingleItem();
        clock.Advance(TimeSpan.FromMinutes(1));
        IsReserved(table, 10);
        logged.Count.ShouldBe(2);
        logged[1].ShouldContain("closed 1 silent");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_failed_accept_the_listener_waits_and_tries_again(bool isResetOnMacOS)
    {
        var clock = new FakeTimeProvider();
        var table = new ConnectionTable(new ConnectionLimits(ConnectionsMax: 10, DescriptorMax: int.MaxValue), clock, _ => { });
        using var listening = new Socket(SocketType.Stream, ProtocolType.Tcp);
        listening.Bind(new IPEndPoint(IPAddress.IPv6Loopback, 0));
        listening.Listen();
        int attempts = 0;
        await using var listener = new ClientListener(listening, static () => null, MemoryPool<byte>.Shared, table, clock)
        {
            Accept = cancellation => ++attempts < 3
                ? ValueTask.FromException<Socket>(
                    isResetOnMacOS ? new ArgumentException("No address.") : new SocketException((int)SocketError.TooManyOpenSockets))
                : listening.AcceptAsync(cancellation),
        };
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listening.LocalEndPoint!);

        Task<ConnectionContext?> accepted = listener.AcceptAsync().AsTask();

        attempts.ShouldBe(1);
        clock.Advance(TimeSpan.FromMilliseconds(99));
        attempts.ShouldBe(1);
        clock.Advance(TimeSpan.FromMilliseconds(1));
        attempts.ShouldBe(2);
        clock.Advance(TimeSpan.FromMilliseconds(100));
        await using ConnectionContext connection = (await accepted).ShouldNotBeNull();
        attempts.ShouldBe(3);
    }

    private static bool? IsReserved(ConnectionTable table, int descriptor)
    {
        var connection = new DefaultConnectionContext();
        return table.TryAdd(connection, descriptor) ? connection.Features.Get<OpenConnection>()!.IsReserved : null;
    }

    private static async Task<bool> IsClosedAsync(Socket socket)
    {
        try
        {
            return await socket.ReceiveAsync(new byte[1]) == 0;
        }
        catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
        {
            return true;
        }
    }

    private static async Task<Socket> AskAsync(TestServer server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, server.Url.Port);
        await AskAsync(socket);
        return socket;
    }

    private static async Task AskAsync(Socket socket)
    {
        await socket.SendAsync(Encoding.ASCII.GetBytes(GetKey));
        var answer = new byte[4096];
        int count = 0;
        int read;
        while (!Encoding.ASCII.GetString(answer, 0, count).EndsWith('}') && (read = await socket.ReceiveAsync(answer.AsMemory(count))) > 0)
            count += read;
        Encoding.ASCII.GetString(answer, 0, count).ShouldStartWith("HTTP/1.1 404");
    }
}
