using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Testing;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Persistence.Tests;

public sealed class EmbeddedProjectionTests(NodeProgram node) : ProjectionTests(node.Embedded), IClassFixture<NodeProgram>;

[Trait(Tier.Name, Tier.Full)]
public sealed class HttpProjectionTests(NodeProgram node) : ProjectionTests(node.Http), IClassFixture<NodeProgram>;

[Trait(Tier.Name, Tier.Full)]
public sealed class TestStoreProjectionTests(TestStoreProjectionTests.Store store)
    : ProjectionTests(store.Nodes.Nodes[0].Client), IClassFixture<TestStoreProjectionTests.Store>
{
    [Fact]
    public async Task A_projection_continues_after_its_process_has_lost_the_majority()
    {
        Counting projection = await StartAsync();
        await PersistAsync("a");
        await CaughtUpAsync(projection);

        await store.Nodes.CutAsync(store.Nodes.Nodes[0]);
        await Wait.UntilAsync("it has lost the lead", () => !projection.IsLeader);
        await store.Nodes.HealAsync();
        await PersistAsync("b");
        await CaughtUpAsync(projection);

        (await Seen.GetAsync("all")).ShouldBe("ab");
    }

    public sealed class Store : IAsyncLifetime
    {
        public TestStore Nodes { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Nodes = await TestStore.StartAsync(new() { Nodes = 3 });

        public async ValueTask DisposeAsync() => await Nodes.DisposeAsync();
    }
}

/// <summary>Projections that append the text of each event to a strong key.</summary>
public abstract class ProjectionTests : IAsyncLifetime
{
    private readonly string _bucket = $"strong:{Guid.NewGuid():N}";
    private readonly ConcurrentQueue<Exception> _failures = [];
    private readonly List<Counting> _running = [];
    private readonly IAkkaKvClient _client;
    private readonly ActorSystem _system;
    private readonly IActorRef _actor;

    protected ProjectionTests(IAkkaKvClient client)
    {
        Config config = ConfigurationFactory.ParseString("""
            akka.loglevel = OFF
            akka.persistence.journal.akkakv {
              event-adapters.note = "AkkaKv.Persistence.Tests.NoteAdapter, AkkaKv.Persistence.Tests"
              event-adapter-bindings { "AkkaKv.Persistence.Tests.Note, AkkaKv.Persistence.Tests" = note }
            }
            """).WithFallback(new AkkaKvPersistenceOptions { Bucket = $"{_bucket}.journal" }.ToConfig());
        _system = ActorSystem.Create("projections", BootstrapSetup.Create().WithConfig(config).And(new AkkaKvPersistenceSetup(_ => client)));
        (_client, _actor, Seen) = (client, _system.ActorOf(Props.Create(() => new Diary("diary"))), client.Bucket<string>(_bucket));
    }

    protected IBucket<string> Seen { get; }

    private AkkaKvReadJournal Journal => _system.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier);

    [Fact]
    public async Task A_failing_event_stops_the_projection_exactly_there_until_the_handler_succeeds()
    {
        await PersistAsync("a", "b", "c", "d");
        bool fails = true;
        Counting projection = await StartAsync(before: (text, _) => fails && text == "c" ? throw new FormatException() : Task.CompletedTask);

        await Wait.UntilAsync("the failure is logged", () => !_failures.IsEmpty);

        (await Seen.GetAsync("all")).ShouldBe("ab");
        _failures.First().Message.ShouldContain("event 3 of 'diary'");
        (await projection.GetLagAsync()).ShouldBeGreaterThan(TimeSpan.Zero);
        await Wait.UntilAsync("the gauge shows the lag", () => GaugeOfLag() > 0);
        fails = false;
        await CaughtUpAsync(projection);
        (await Seen.GetAsync("all")).ShouldBe("abcd");
        await Wait.UntilAsync("the gauge shows no lag", () => GaugeOfLag() == 0);
    }

    [Fact]
    public async Task The_commit_of_a_deposed_leader_fails_on_the_offset_although_its_handler_reads_nothing()
    {
        TaskCompletionSource entered = new(), resumed = new();
        Counting deposed = await StartAsync(lease: TimeSpan.FromHours(1), handle: async (_, transaction) =>
        {
            entered.TrySetResult();
            await resumed.Task;
            transaction.Put(Seen, "all", "deposed");
        });
        await PersistAsync("a");
        await entered.Task.WaitAsync(Wait.Long);
        IStrongBucket locks = _client.StrongBucket(_bucket);
        var leader = new StrongStep(StepKind.Inspect, System.Text.Encoding.ASCII.GetBytes($"{_bucket}/leader"));
        string? holder = (await locks.ExecuteAsync([leader])).Value.Steps[0].Holder;
        await locks.ExecuteAsync([leader with { Kind = StepKind.Release, Owner = holder }]);
        Counting next = await StartAsync();
        await CaughtUpAsync(next);
        await next.StopAsync(default);

        deposed.Handle = AppendAsync;
        resumed.SetResult();
        await PersistAsync("b");
        await CaughtUpAsync(deposed);

        (await Seen.GetAsync("all")).ShouldBe("ab");
    }

    [Fact]
    public async Task A_batch_never_ends_between_the_parts_of_an_event()
    {
        await PersistAsync(new Note("n"), "untagged");
        int calls = 0;
        Counting projection = await StartAsync(
            new(_bucket, "notes") { BatchEventsMax = 1 }, (_, _) => ++calls == 2 ? throw new FormatException() : Task.CompletedTask);

        await CaughtUpAsync(projection);

        (await Seen.GetAsync("all"), calls).ShouldBe(("nadapted", 4));
    }

    [Fact]
    public async Task A_batch_whose_writes_exceed_a_commit_is_divided()
    {
        await PersistAsync([.. Enumerable.Range(0, 30).Select(number => new Tagged($"{number}", ["many"]))]);

        await CaughtUpAsync(await StartAsync(new(_bucket, "many"), before: (text, transaction) =>
        {
            for (int key = 0; key < (text == "3" ? 900 : 50); key++)
                transaction.Put(Seen, $"{{{text}}}{key}", text);
            return Task.CompletedTask;
        }));

        (await Seen.GetAsync("all"), await Seen.KeysAsync("{").CountAsync()).ShouldBe((string.Concat(Enumerable.Range(0, 30)), 900 + (29 * 50)));
        _failures.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("deleted")]
    [InlineData("trimmed")]
    [InlineData("trimmed from its tag")]
    public async Task A_projection_stops_at_an_event_that_is_gone_and_says_why(string fate)
    {
        var options = new ProjectionOptions(_bucket, fate == "trimmed from its tag" ? "t" : null);
        await PersistAsync(new Tagged("a", ["t"]), new Tagged("b", ["t"]));
        await PersistAsync(new Tagged("c", ["t"]));
        Offset second = (await Journal.CurrentAllEvents(Offset.NoOffset()).RunAsAsyncEnumerable(_system).ToListAsync())[1].Offset;
        await (fate switch
        {
            "deleted" => _actor.Ask<DeleteMessagesSuccess>(2L, Wait.Long),
            "trimmed" => Journal.TrimAllEventsAsync(second),
            _ => Journal.DeleteEventsByTagAsync("t", second),
        });

        Counting projection = await StartAsync(options);
        await Wait.UntilAsync("the failure is logged", () => !_failures.IsEmpty);

        _failures.First().Message.ShouldContain(fate == "deleted" ? "'diary' has deleted its event 1" : "were trimmed");
        _failures.First().Message.ShouldContain($"put {((Sequence)second).Value} into");
        (await Seen.GetAsync("all")).ShouldBeNull();
        (await projection.GetLagAsync()).ShouldBeGreaterThan(TimeSpan.Zero);
        await projection.StopAsync(default);
        await CaughtUpAsync(await StartAsync(options with { SkipsDeletedEvents = true }));
        (await Seen.GetAsync("all")).ShouldBe("c");
    }

    [Fact]
    public async Task A_projection_continues_past_an_erased_entity_and_a_rejected_event()
    {
        IActorRef erased = _system.ActorOf(Props.Create(() => new Diary("erased")));
        await erased.Ask<long>(new object[] { "x", "y" }, Wait.Long);
        await erased.Ask<DeleteMessagesSuccess>(1L, Wait.Long);
        await Journal.EraseAsync(["erased"]);
        await _actor.Ask<Exception>(new object[] { new Tagged("rejected", [new string('t', 2000)]) }, Wait.Long);
        await PersistAsync("a");

        await CaughtUpAsync(await StartAsync());

        (await Seen.GetAsync("all"), _failures.Count).ShouldBe(("a", 0));
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_running.Select(projection => projection.StopAsync(default)));
        _running.ForEach(projection => projection.Dispose());
        await _system.Terminate();
    }

    protected static Task CaughtUpAsync(ProjectionService projection) =>
        Wait.UntilAsync("the projection has all events", async () => await projection.GetLagAsync() == TimeSpan.Zero);

    protected Task PersistAsync(params object[] events) => _actor.Ask<long>(events, Wait.Long);

    protected async Task<Counting> StartAsync(
        ProjectionOptions? options = null,
        Func<string, KvTransaction, Task>? before = null,
        Func<string, KvTransaction, Task>? handle = null,
        TimeSpan? lease = null)
    {
        var projection = new Counting(_system, _client, (options ?? new(_bucket)) with { Bucket = _bucket }, new FailureLog(_failures))
        {
            Lease = lease ?? TimeSpan.FromSeconds(5),
            Handle = handle ?? (async (text, transaction) =>
            {
                await (before?.Invoke(text, transaction) ?? Task.CompletedTask);
                await AppendAsync(text, transaction);
            }),
        };
        _running.Add(projection);
        await projection.StartAsync(default);
        return projection;
    }

    private async Task AppendAsync(string text, KvTransaction transaction) => await transaction.UpdateAsync(Seen, "all", all => all + text);

    private double? GaugeOfLag()
    {
        double? lag = null;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "akkakv.projection.lag")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, value, labels, _) => lag = _bucket.Equals(labels[0].Value) ? value : lag);
        listener.Start();
        listener.RecordObservableInstruments();
        return lag;
    }

    protected sealed class Counting(ActorSystem system, IAkkaKvClient client, ProjectionOptions options, ILogger log)
        : ProjectionService(system, client, options, log)
    {
        public required Func<string, KvTransaction, Task> Handle { get; set; }

        protected override Task HandleAsync(EventEnvelope envelope, KvTransaction transaction, CancellationToken cancellationToken) =>
            Handle($"{envelope.Event}", transaction);
    }

    private sealed class FailureLog(ConcurrentQueue<Exception> failures) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (exception is not null)
                failures.Enqueue(exception);
        }
    }
}
