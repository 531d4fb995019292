using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Serving.Budget;
using AkkaKv.Cluster.Tests.Processes;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.AspNetCore.Tests;

public class ResponseBudgetTests
{
    private const int ValueBytes = 16 << 20;

    [Fact]
    public async Task A_large_object_is_loaded_only_after_its_size_was_reserved()
    {
        await using var server = await LargeAsync(budget: 4L * ValueBytes);
        server.Node.LargestReads.Clear();
        (await server.GetAsync("/kv/b/k")).Content.Headers.ContentLength.ShouldBe(ValueBytes);
        server.Node.LargestReads.ShouldBe([64 << 10, ValueBytes]);
    }

    [Fact]
    public async Task Responses_that_clients_do_not_take_are_bounded_and_the_next_read_is_busy()
    {
        await using var server = await LargeAsync(budget: (4L * ValueBytes) - 1);
        await server.PutAsync("/kv/b/small", "value");
        using (Socket first = await AskAsync(server))
        using (Socket second = await AskAsync(server))
        {
            (await StatusAsync(server, HttpStatusCode.TooManyRequests)).ShouldBe(HttpStatusCode.TooManyRequests);
            (await server.GetAsync("/kv/b/small")).StatusCode.ShouldBe(HttpStatusCode.OK, "small values are not kept out");
        }

        (await StatusAsync(server, HttpStatusCode.OK)).ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_large_read_that_waits_for_a_silent_owner_does_not_keep_the_next_one_out()
    {
        await using var server = await LargeAsync(budget: 8L * ValueBytes);
        var budget = new ResponseBudget(server.Node);
        var reads = new LargeReads(server.Node, budget);
        var (key, patient) = (EntryKey.FromText("b", "k"), new RequestOptions(Timeout: TimeSpan.FromMinutes(1)));
        var silence = new TaskCompletionSource();
        using ResponseLease first = budget.Open(), second = budget.Open();
        server.Node.Before = _ => silence.Task;
        var stalled = reads.ReadAsync(key, patient, ValueBytes, first, default);
        server.Node.Before = _ => Task.CompletedTask;

        (await reads.ReadAsync(key, patient, ValueBytes, second, default)).IsSuccess.ShouldBeTrue();

        silence.SetResult();
        (await stalled).IsSuccess.ShouldBeTrue();
    }

    [Fact]
    public async Task Large_reads_wait_for_memory_without_a_place_and_are_refused_at_once_when_too_many_wait()
    {
        var limits = new KvLimits { RequestsInFlightMax = 1, ResponseBytesInFlightMax = 8 << 20, RequestTimeout = TimeSpan.FromMinutes(1) };
        await using var server = await TestServer.StartAsync(node: new FakeAkkaKv { Limits = limits });
        await server.PutAsync("/kv/b/k", new string('v', 100_000));
        await server.UntilPlacesAreFreeAsync();
        await server.PutAsync("/kv/b/small", "value");
        RequestGate gate = RequestGate.Of(server.Node);
        List<Task<HttpResponseMessage>> reads = [];
        using (ResponseLease unread = gate.Responses.Open())
        {
            unread.TryHold(6 << 20).ShouldBeTrue();
            while (reads.Count < 4)
            {
                await server.UntilPlacesAreFreeAsync();
                reads.Add(server.GetAsync("/kv/b/k"));
                await Wait.UntilAsync("the read waits", () => gate.Responses.Waiting == reads.Count);
            }

            string refusal = await (await server.GetAsync("/kv/b/k")).Content.ReadAsStringAsync();
            refusal.ShouldContain("4 large reads that wait", customMessage: refusal);
            await server.UntilPlacesAreFreeAsync();
            (await server.GetAsync("/kv/b/small")).StatusCode.ShouldBe(HttpStatusCode.OK);
        }

        (await Task.WhenAll(reads)).ShouldAllBe(read => read.Content.Headers.ContentLength == 100_000);
        await Wait.UntilAsync("all is given back", () => (gate.Requests, gate.Responses.Bytes, gate.Responses.PlacesLent) == (0, 0, 0));
    }

    [Fact]
    public async Task A_key_larger_than_the_budget_is_read_by_one_client_at_a_time()
    {
        await using var server = await LargeAsync(budget: 1 << 20);
        (await server.GetAsync("/kv/b/k")).Content.Headers.ContentLength.ShouldBe(ValueBytes);
        using (Socket silent = await AskAsync(server))
            (await StatusAsync(server, HttpStatusCode.TooManyRequests)).ShouldBe(HttpStatusCode.TooManyRequests);
        (await StatusAsync(server, HttpStatusCode.OK)).ShouldBe(HttpStatusCode.OK);
        (await server.SendAsync("HEAD", "/kv/b/k", null)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_client_that_reads_nothing_is_disconnected_and_its_memory_serves_the_next_read()
    {
        var clock = new FakeTimeProvider();
        await using var server = await LargeAsync(budget: 1 << 20, clock);
        using Socket silent = await AskAsync(server);
        (await StatusAsync(server, HttpStatusCode.TooManyRequests)).ShouldBe(HttpStatusCode.TooManyRequests);

        clock.Advance(TimeSpan.FromMinutes(1));

        (await StatusAsync(server, HttpStatusCode.OK)).ShouldBe(HttpStatusCode.OK, "the silent client's socket is still open");
    }

    [Fact]
    public async Task Head_has_the_size_of_a_value_that_no_replica_sent()
    {
        await using var server = await LargeAsync(budget: ValueBytes);
        var head = await server.SendAsync("HEAD", "/kv/b/k", null);
        head.Content.Headers.ContentLength.ShouldBe(ValueBytes);
        server.Node.LastOptions!.WithoutValues.ShouldBeTrue();
        (await server.GetAsync("/kv/b/k")).Headers.ETag.ShouldBe(head.Headers.ETag);
        server.Node.LastOptions!.WithoutValues.ShouldBeFalse();
    }

    private static async Task<TestServer> LargeAsync(long budget, TimeProvider? clock = null)
    {
        var limits = new KvLimits(64, ValueBytes) { ResponseBytesInFlightMax = budget };
        var server = await TestServer.StartAsync(node: new FakeAkkaKv { Limits = limits }, clock: clock);
        (await server.SendAsync("PUT", "/kv/b/k", new ByteArrayContent(new byte[ValueBytes]))).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        return server;
    }

    /// <summary>Sends a request and reads only the beginning of the response, which is larger than what the system buffers.</summary>
    private static async Task<Socket> AskAsync(TestServer server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 64 << 10 };
        await socket.ConnectAsync(IPAddress.Loopback, server.Url.Port);
        await socket.SendAsync(Encoding.ASCII.GetBytes("GET /kv/b/k HTTP/1.1\r\nHost: h\r\n\r\n"));
        (await socket.ReceiveAsync(new byte[16])).ShouldBeGreaterThan(0);
        return socket;
    }

    // The server notices some time later that a client has begun or ended.
    private static async Task<HttpStatusCode> StatusAsync(TestServer server, HttpStatusCode expected)
    {
        using var waiting = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        HttpStatusCode status;
        do
            status = (await server.GetAsync("/kv/b/k")).StatusCode;
        while (status != expected && !waiting.IsCancellationRequested);
        return status;
    }
}
