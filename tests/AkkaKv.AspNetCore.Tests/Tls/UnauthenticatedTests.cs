using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Listeners.Connections;
using AkkaKv.Listeners.Tls;
using AkkaKv.Security.Tests.Certificates;
using AkkaKv.Tests.Shared;
using static AkkaKv.AspNetCore.Tests.Tls.TlsServer;

namespace AkkaKv.AspNetCore.Tests.Tls;

public sealed class UnauthenticatedTests
{
    [Theory]
    [InlineData(1024, ConnectionLimits.UnauthenticatedMax + 20)]
    [InlineData(3, 40)]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_flood_of_half_open_handshakes_displaces_only_itself(int connectionsMax, int floodSize)
    {
        await using var server = await StartAsync(connectionsMax);
        HttpClient idle = server.Client(server.Certs.Alice);
        await ShouldBeServedAsync(idle);
        server.Clock.Advance(TimeSpan.FromMinutes(1));
        Socket slow = await server.ConnectAsync();
        byte[] hello = await ClientHello.BytesAsync();

        var flood = new List<Socket>();
        while (flood.Count < floodSize)
        {
            flood.Add(await server.ConnectAsync(Attacker, hello));
            (await ReceivesAsync(flood[^1])).ShouldBeTrue();
        }

        await ShouldBeServedAsync(idle);
        await ShouldBeServedAsync(server.Client(server.Certs.Alice));
        await ShouldBeServedAsync(server.Client(server.Certs.Alice, connected: slow));
        await Task.WhenAll(flood.Take(20).Select(UntilClosedAsync));
        await server.UntilAuditedAsync("Too many connections");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_burst_of_clients_from_one_address_is_served()
    {
        await using var server = await StartAsync();
        server.Access.RequiresLogin = false;
        Socket[] burst = await Task.WhenAll(Enumerable.Range(0, 300).Select(_ => server.ConnectAsync()));

        await Task.WhenAll(burst.Select(socket => ShouldBeServedAsync(server.Client(certificate: null, connected: socket))));

        server.Access.Events.ShouldBeEmpty();
    }

    [Fact]
    public async Task Only_a_login_takes_the_place_of_an_idle_client()
    {
        await using var server = await StartAsync(connectionsMax: 1);
        HttpClient idle = server.Client(server.Certs.Alice);
        await ShouldBeServedAsync(idle);
        server.Clock.Advance(TimeSpan.FromMinutes(1));
        (await server.Client(certificate: null).GetAsync("/kv/b/k")).StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        await ShouldBeServedAsync(idle);

        // The earlier requests of a connection have ended before its next one begins.
        await idle.GetStringAsync("/alive");
        server.Clock.Advance(TimeSpan.FromMinutes(1));
        await ShouldBeServedAsync(server.Client(server.Certs.Alice));

        await Should.ThrowAsync<HttpRequestException>(() => ShouldBeServedAsync(idle));
    }

    [Fact]
    public async Task The_deadline_ends_connections_without_a_login_and_a_probe_is_asked_to_reconnect_before()
    {
        await using var server = await StartAsync();
        (Socket silent, Socket encrypted) = (await server.ConnectAsync(), await server.ConnectAsync());
        await server.HandshakeAsync(server.OptionsOf(certificate: null), encrypted);
        (HttpClient user, HttpClient probe) = (server.Client(server.Certs.Alice), server.Client(certificate: null));
        await ShouldBeServedAsync(user);
        (await probe.GetAsync("/alive")).Headers.ConnectionClose.ShouldBeNull();

        server.Clock.Advance(ConnectionLimits.LoginTimeout / 2);
        (await probe.GetAsync("/alive")).Headers.ConnectionClose.ShouldBe(true);
        server.Access.Events.ShouldBeEmpty();
        server.Clock.Advance(ConnectionLimits.LoginTimeout / 2);

        server.Access.Events.Count.ShouldBe(2);
        await Task.WhenAll(UntilClosedAsync(silent), UntilClosedAsync(encrypted));
        await ShouldBeServedAsync(user);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_replayed_ClientHello_gets_a_limited_number_of_signatures()
    {
        await using var server = await StartAsync();
        byte[] hello = await ClientHello.BytesAsync();

        // A completed handshake does not count.
        await ShouldBeServedAsync(server.Client(server.Certs.Alice, connected: await server.ConnectAsync(Attacker)));

        // One with a foreign certificate does.
        await server.Client(TestCertificates.Foreign("CN=alice", issuer: null), connected: await server.ConnectAsync(Attacker)).GetAsync("/alive");
        for (int replays = 1; replays < HandshakeLimits.UnfinishedMax; replays++)
            (await IsAnsweredAsync()).ShouldBeTrue();

        (await IsAnsweredAsync()).ShouldBeFalse();
        await server.UntilAuditedAsync("abandoned too many");
        await ShouldBeServedAsync(server.Client(server.Certs.Alice));
        server.Clock.Advance(HandshakeLimits.AbandonedInterval);
        (await IsAnsweredAsync(), await IsAnsweredAsync()).ShouldBe((true, false));

        async Task<bool> IsAnsweredAsync()
        {
            using Socket socket = await server.ConnectAsync(Attacker, hello);
            return await ReceivesAsync(socket);
        }
    }

    [Fact]
    public async Task An_HTTP_2_connection_may_send_many_large_headers_only_after_a_login()
    {
        await using var server = await StartAsync();

        await SendAsync(server.Client(server.Certs.Alice, "2.0"));
        await Should.ThrowAsync<HttpRequestException>(() => SendAsync(server.Client(certificate: null, "2.0")));

        static async Task SendAsync(HttpClient client)
        {
            client.DefaultRequestHeaders.Add("X-Large", new string('x', 30_000));
            for (int sent = 0; sent < 6; sent++)
                await client.GetAsync("/kv/b/k");
        }
    }

    [Fact]
    public async Task A_handshake_computes_on_the_thread_pool_with_a_core_and_reads_at_most_16_KiB()
    {
        var pipe = new Pipe(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        using var cores = new SemaphoreSlim(1);
        await using var stream = new TransportStream(new Pipes(pipe.Reader, pipe.Writer), cores);
        Task<(int, bool, int)> reading = ReadAsync();
        cores.CurrentCount.ShouldBe(1);

        new Thread(() => pipe.Writer.AsStream().Write(new byte[20 << 10])).Start();

        (await reading.WaitAsync(Wait.Long)).ShouldBe((16 << 10, true, 0));
        await Should.ThrowAsync<IOException>(ReadAsync);
        stream.EndHandshake();
        (await stream.ReadAsync(new byte[32 << 10]), cores.CurrentCount).ShouldBe((4 << 10, 1));

        async Task<(int, bool, int)> ReadAsync() =>
            (await stream.ReadAsync(new byte[32 << 10]).ConfigureAwait(false), Thread.CurrentThread.IsThreadPoolThread, cores.CurrentCount);
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
