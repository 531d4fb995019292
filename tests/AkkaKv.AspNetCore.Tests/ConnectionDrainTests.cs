using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.AspNetCore.Tests;

public sealed class ConnectionDrainTests
{
    private static readonly TimeSpan Step = ConnectionDrain.QuietTime / 3;

    [Fact]
    public async Task Each_request_is_served_and_ends_its_connection()
    {
        var clock = new FakeTimeProvider();
        await using var server = await TestServer.StartAsync(clock: clock);
        (await server.PutAsync("/kv/b/k", "before")).Headers.ConnectionClose.ShouldBeNull();

        Task drained = DrainOf(server).DrainAsync(CancellationToken.None);
        using HttpResponseMessage during = await server.PutAsync("/kv/b/k", "during");
        during.StatusCode.ShouldBe(HttpStatusCode.NoContent);
        during.Headers.ConnectionClose.ShouldBe(true);

        (await PassAsync(clock, drained)).ShouldBeGreaterThanOrEqualTo(ConnectionDrain.QuietTime, "others may wait to be accepted");
    }

    [Fact]
    public async Task A_pause_of_the_process_is_no_quiet_time()
    {
        var clock = new FakeTimeProvider();
        await using var server = await TestServer.StartAsync(clock: clock);
        (await server.GetAsync("/alive")).StatusCode.ShouldBe(HttpStatusCode.OK);

        // Without the test's scheduler, the drain continues within Advance.
        await Task.Run(() =>
        {
            Task drained = DrainOf(server).DrainAsync(CancellationToken.None);
            clock.Advance(2 * ConnectionDrain.QuietTime);
            drained.IsCompleted.ShouldBeFalse();
            return PassAsync(clock, drained);
        });
    }

    [Fact]
    public async Task An_idle_connection_is_waited_for_until_the_quiet_time_is_over()
    {
        var clock = new FakeTimeProvider();
        await using var server = await TestServer.StartAsync(clock: clock);
        (await server.GetAsync("/alive")).StatusCode.ShouldBe(HttpStatusCode.OK);

        TimeSpan waited = await PassAsync(clock, DrainOf(server).DrainAsync(CancellationToken.None));

        waited.ShouldBeGreaterThanOrEqualTo(ConnectionDrain.QuietTime);
    }

    [Fact]
    public async Task Clients_that_go_on_sending_are_waited_for_up_to_the_limit()
    {
        var clock = new FakeTimeProvider();
        await using var server = await TestServer.StartAsync(clock: clock);
        (await server.GetAsync("/alive")).StatusCode.ShouldBe(HttpStatusCode.OK);

        Task drained = DrainOf(server).DrainAsync(CancellationToken.None);
        TimeSpan waited = await PassAsync(
            clock, drained, async () => (await server.GetAsync("/alive")).StatusCode.ShouldBe(HttpStatusCode.OK));

        waited.ShouldBeGreaterThanOrEqualTo(ConnectionDrain.TimeMax);
    }

    [Fact]
    public async Task A_cancelled_drain_throws()
    {
        await using var server = await TestServer.StartAsync(clock: new FakeTimeProvider());
        (await server.GetAsync("/alive")).StatusCode.ShouldBe(HttpStatusCode.OK);
        using var over = new CancellationTokenSource();

        Task drained = DrainOf(server).DrainAsync(over.Token);
        await over.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(drained);
    }

    [Fact]
    public async Task A_program_that_stops_drains_the_connections_of_its_endpoints()
    {
        var clock = new FakeTimeProvider();
        await using var program = await TestServer.StartProgramAsync(
            app => app.MapAkkaKv("/akkakv"), configure: services => services.AddSingleton<TimeProvider>(clock));
        (await program.PutAsync("/akkakv/kv/b/k", "before")).Headers.ConnectionClose.ShouldBeNull();

        Task stopping = Task.Run(program.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication);
        bool? closes;
        do
        {
            using HttpResponseMessage during = await program.PutAsync("/akkakv/kv/b/k", "during");
            during.StatusCode.ShouldBe(HttpStatusCode.NoContent);
            closes = during.Headers.ConnectionClose;
        }
        while (closes is null);

        await PassAsync(clock, stopping);
    }

    private static ConnectionDrain DrainOf(TestServer server) => server.Services.GetRequiredService<ConnectionDrain>();

    /// <summary>Lets time pass in steps, with <paramref name="each"/> before each, until the task has ended.</summary>
    private static async Task<TimeSpan> PassAsync(FakeTimeProvider clock, Task ends, Func<Task>? each = null)
    {
        long began = clock.GetTimestamp();
        while (!ends.IsCompleted)
        {
            if (each is not null)
                await each();
            clock.Advance(Step);
            await Task.Yield();
        }

        await ends;
        return clock.GetElapsedTime(began);
    }
}
