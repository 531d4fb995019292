using Akka;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Tests.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Persistence.Tests;

public sealed class HostingTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task An_entity_persists_while_its_program_stops_and_is_remembered_at_the_next_start()
    {
        using var data = new TempDirectory();
        int[] ports = FreePorts.Take(2);
        for (int start = 0; start < 2; start++)
        {
            // The region starts before the node.
            await using WebApplication app = NodeProgram.Build(data.Path, ports[0], akka => akka
                .WithRemoting("127.0.0.1", ports[1])
                .WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://program@127.0.0.1:{ports[1]}"] })
                .WithShardRegion<Diary>(
                    "diaries",
                    id => Props.Create(() => new Diary(id)),
                    HashCodeMessageExtractor.Create(2, _ => "a"),
                    new ShardOptions
                    {
                        StateStoreMode = StateStoreMode.Persistence,
                        RememberEntities = true,
                        HandOffStopMessage = "last event",
                    })
                .WithAkkaKvPersistence());
            await app.StartAsync();
            IActorRef region = app.Services.GetRequiredService<IRequiredActor<Diary>>().ActorRef;

            await Wait.UntilAsync("the entity is back", async () => start == 0
                || (await region.Ask<CurrentShardRegionState>(GetShardRegionState.Instance, Wait.Long)).Shards.Any(shard => shard.EntityIds.Count > 0));
            (await region.Ask<long>(new object[] { "event" }, Wait.Long)).ShouldBe((2 * start) + 1);
            await app.StopAsync();
        }
    }

    [Fact]
    public async Task A_restarted_actor_waits_for_the_open_write_of_its_predecessor()
    {
        var store = new FakeStore();
        TaskCompletionSource sent = new(), healed = new();
        var link = new FakeStore.Link(step =>
        {
            bool isLost = FakeStore.IsEntry(step) && !healed.Task.IsCompleted;
            if (isLost)
                sent.TrySetResult();
            return Task.FromResult(isLost ? KvResult<StrongResult>.Failure(FakeStore.Unknown) : store.Run(step));
        });
        using IHost host = Build(akka => akka.AddSetup(new AkkaKvPersistenceSetup(_ => link))
            .WithAkkaKvPersistence(options => options.Identifier = "orders")
            .WithAkkaKvPersistence(options => options.IsDefaultPlugin = false));
        await host.StartAsync();
        ActorSystem system = host.Services.GetRequiredService<ActorSystem>();
        IActorRef first = system.ActorOf(Props.Create(() => new Diary("a")));
        first.Tell(new object[] { "open" }, ActorRefs.NoSender);
        await sent.Task.WaitAsync(Wait.Long);
        system.Stop(first);

        Task<long> next = system.ActorOf(Props.Create(() => new Diary("a"))).Ask<long>(new object[] { "next" }, Wait.Long);
        healed.SetResult();

        (await next).ShouldBe(2);
        system.Settings.Config.GetString("akka.persistence.journal.plugin").ShouldBe("akka.persistence.journal.orders");
        await host.StopAsync();
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_program_gives_its_last_events_their_offsets_before_it_stops()
    {
        (var store, var stopping) = (new FakeStore(), new TaskCompletionSource<Done>(TaskCreationOptions.RunContinuationsAsynchronously));
        var link = new FakeStore.Link(async step =>
        {
            await (FakeStore.KeyOf(step) == "index" ? stopping.Task : Task.CompletedTask);
            return store.Run(step);
        });
        using IHost host = Build(akka => akka.AddSetup(new AkkaKvPersistenceSetup(_ => link)).WithAkkaKvPersistence());
        await host.StartAsync();
        ActorSystem system = host.Services.GetRequiredService<ActorSystem>();
        string[] keys = [];
        During(CoordinatedShutdown.PhaseClusterExitingDone, () => stopping.SetResult(Done.Instance));

        // An embedded node stops in this phase.
        During(CoordinatedShutdown.PhaseClusterShutdown, () => keys = [.. store.Keys.Keys]);
        await system.ActorOf(Props.Create(() => new Diary("a"))).Ask<long>(new object[] { "event" }, Wait.Long);

        await host.StopAsync();

        keys.ShouldContain("all");

        void During(string phase, Action action) => CoordinatedShutdown.Get(system).AddTask(phase, "test", () =>
        {
            action();
            return Task.FromResult(Done.Instance);
        });
    }

    [Fact]
    public async Task The_health_check_follows_the_servers_while_no_actor_runs()
    {
        (var store, bool areDead) = (new FakeStore(), false);
        var link = new FakeStore.Link(step => Task.FromResult(areDead ? KvResult<StrongResult>.Failure(FakeStore.Unknown) : store.Run(step)));
        using IHost host = Build(akka => akka.AddSetup(new AkkaKvPersistenceSetup(_ => link))
            .WithAkkaKvPersistence(options => options.Journal = journal => journal.WithHealthCheck()));
        await host.StartAsync();
        await Wait.UntilAsync("it is healthy", async () => (await CheckAsync()).Status == HealthStatus.Healthy);

        areDead = true;
        HealthReportEntry outage = await CheckAsync();
        areDead = false;

        (outage.Status, outage.Description).ShouldBe((HealthStatus.Unhealthy, "The journal cannot be read. No reply."));
        await Wait.UntilAsync("it is healthy again", async () => (await CheckAsync()).Status == HealthStatus.Healthy);
        await host.StopAsync();

        async Task<HealthReportEntry> CheckAsync() =>
            (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Values.Single();
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Appends_continue_without_the_sequencer_and_the_log_and_the_health_check_say_so()
    {
        (var store, var warnings, bool isDown) = (new FakeStore(), new Warnings(), true);
        var link = new FakeStore.Link(step => Task.FromResult(isDown && FakeStore.KeyOf(step) == "order" ? FakeStore.Unknown : store.Run(step)));
        using IHost host = Build(akka => warnings.Listen(akka).AddSetup(new AkkaKvPersistenceSetup(_ => link))
            .WithAkkaKvPersistence(options => options.Journal = journal => journal.WithHealthCheck()));
        await host.StartAsync();
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        IActorRef actor = host.Services.GetRequiredService<ActorSystem>().ActorOf(Props.Create(() => new Diary("a")));

        for (int number = 1; number <= 100; number++)
            (await actor.Ask<long>(new object[] { "event" }, Wait.Long)).ShouldBe(number);

        HealthReportEntry outage = (await health.CheckHealthAsync()).Entries.Values.Single();
        outage.Status.ShouldBe(HealthStatus.Degraded);
        outage.Description.ShouldNotBeNull().ShouldContain("is open");
        await Wait.UntilAsync("one warning is logged", () => warnings.With("is open").Length == 1);
        isDown = false;
        await Wait.UntilAsync("it is healthy", async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_program_without_a_client_does_not_start()
    {
        using IHost host = Build(akka => akka.WithAkkaKvPersistence());

        (await Record.ExceptionAsync(() => host.StartAsync())).ShouldNotBeNull().ToString().ShouldContain("AddAkkaKvClient");
    }

    [Theory]
    [InlineData("a.b", null, 1, "Identifier")]
    [InlineData("a", "journal", 1, "Bucket")]
    [InlineData("a", "strong:", 1, "Bucket")]
    [InlineData("a", null, 0, "RefreshInterval")]
    public void An_invalid_option_is_named(string identifier, string? bucket, int seconds, string name)
    {
        var options = new AkkaKvPersistenceOptions { Identifier = identifier, Bucket = bucket, RefreshInterval = TimeSpan.FromSeconds(seconds) };

        Should.Throw<ArgumentException>(() => options.ToConfig()).Message.ShouldStartWith(name);
    }

    private static IHost Build(Action<AkkaConfigurationBuilder> configure) =>
        new HostBuilder().ConfigureServices(services => services.AddHealthChecks().Services.AddAkka("program", configure)).Build();
}
