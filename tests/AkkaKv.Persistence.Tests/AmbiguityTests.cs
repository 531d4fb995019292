using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Hosting;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Tests.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Persistence.Tests;

/// <summary>Each ambiguous program here ignores the bucket of the journal "akkakv", and uses that of "orders".</summary>
public sealed class AmbiguityTests : IStrongStore
{
    private const string Hocon = "akka.persistence.journal.orders.bucket = \"strong:journal.akkakv\"";

    private readonly ConcurrentDictionary<string, FakeStore> _buckets = new();
    private readonly Warnings _warnings = new();

    public static TheoryData<string, string> Programs => new()
    {
        { "two defaults", "IsDefaultPlugin = false" },
        { "three defaults", "IsDefaultPlugin = false" },
        { "earlier HOCON", "the option Bucket" },
        { "appended HOCON", "the option Bucket" },
    };

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task A_program_that_would_hide_its_events_does_not_start(string program, string remedy)
    {
        (await PersistAsync("one journal")).ShouldBe(1);

        (await Record.ExceptionAsync(() => PersistAsync(program))).ShouldNotBeNull().ToString().ShouldContain(remedy);

        (await PersistAsync("one default")).ShouldBe(2);
        (await PersistAsync("prepended HOCON")).ShouldBe(3);
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public async Task An_ambiguous_program_keeps_its_journal_and_gets_a_warning(string program, string remedy)
    {
        (await PersistAsync(program, warning: remedy)).ShouldBe(1);
        (await PersistAsync("one journal")).ShouldBe(1);

        (await PersistAsync(program)).ShouldBe(2);
    }

    ValueTask<KvResult<StrongResult>> IStrongStore.ExecuteAsync(StrongRequest request, CancellationToken cancellationToken) =>
        new(_buckets.GetOrAdd(request.Bucket, _ => new()).Run(request.Steps.Single()));

    private static void Orders(AkkaKvPersistenceOptions options) => options.Identifier = "orders";

    private static AkkaConfigurationBuilder Configure(AkkaConfigurationBuilder akka, string program) => program switch
    {
        "two defaults" => akka.WithAkkaKvPersistence().WithAkkaKvPersistence(Orders),
        "three defaults" => akka.WithAkkaKvPersistence().WithAkkaKvPersistence(options => options.Identifier = "b").WithAkkaKvPersistence(Orders),
        "one default" => akka.WithAkkaKvPersistence().WithAkkaKvPersistence(options => (options.Identifier, options.IsDefaultPlugin) = ("orders", false)),
        "earlier HOCON" => akka.AddHocon(Hocon, HoconAddMode.Prepend).WithAkkaKvPersistence(Orders),
        "appended HOCON" => akka.WithAkkaKvPersistence(Orders).AddHocon(Hocon, HoconAddMode.Append),
        "prepended HOCON" => akka.WithAkkaKvPersistence(Orders).AddHocon(Hocon, HoconAddMode.Prepend),
        _ => akka.WithAkkaKvPersistence(),
    };

    private async Task<long> PersistAsync(string program, string? warning = null)
    {
        using IHost host = new HostBuilder().ConfigureServices(services => services.AddAkka(
            "program", akka => Configure(_warnings.Listen(akka).AddSetup(new AkkaKvPersistenceSetup(_ => this)), program))).Build();
        await host.StartAsync();
        ActorSystem system = host.Services.GetRequiredService<ActorSystem>();
        long number = await system.ActorOf(Props.Create(() => new Diary("a"))).Ask<long>(new object[] { "event" }, Wait.Long);
        await Wait.UntilAsync("the warning is logged", () => warning is null || _warnings.With(warning).Length > 0);
        await host.StopAsync();
        return number;
    }
}
