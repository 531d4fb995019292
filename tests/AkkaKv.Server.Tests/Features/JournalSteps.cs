using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Tests.Features;

/// <summary>A program with a persistent actor, and a projection that must handle each of its events once.</summary>
internal sealed class JournalSteps(FeatureWorld world) : IAsyncDisposable
{
    private const string Handled = "strong:handled";

    private ActorSystem? _system;
    private IActorRef? _actor;

    /// <summary>The projection has said that events were deleted before it got them.</summary>
    private bool _hasGivenUp;

    public bool IsUsed { get; private set; }

    private ActorSystem Program => _system ??= ActorSystem.Create("program", BootstrapSetup.Create()
        .WithConfig(ConfigurationFactory.ParseString("akka { loglevel = off, stdout-loglevel = off }").WithFallback(new AkkaKvPersistenceOptions().ToConfig()))
        .And(new AkkaKvPersistenceSetup(_ => world.Cluster.Node)));

    private IActorRef Actor => _actor ??= Program.ActorOf(Props.Create(() => new Entity()));

    public async Task PersistAsync()
    {
        string mark = world.NextMark();
        world.Say($"persist {mark}");
        (world.Model, IsUsed) = (world.Model with { Events = world.Model.Events.Add(mark) }, true);
        (await Actor.Ask<string>(mark, Wait.Long)).ShouldBe(string.Concat(world.Model.Events));
    }

    public async Task DeleteEventsAsync()
    {
        await PersistAsync();
        world.Say("save a snapshot, and delete the events");
        await Actor.Ask<DeleteMessagesSuccess>(Order.Compact, Wait.Long);
        world.Model = world.Model with { DeletedEvents = world.Model.Events.Count };
    }

    /// <summary>Runs the projection until it has every event, or until it says that it cannot get them.</summary>
    public async Task ProjectAsync()
    {
        if (_hasGivenUp)
            return;
        world.Say("project the events");
        IsUsed = true;
        (IAkkaKvClient client, var log, string all) = (world.Client, new FailureLog(), string.Concat(world.Model.Events));
        using var projection = new Appending(Program, client, log);
        await projection.StartAsync(CancellationToken.None);
        await Wait.UntilAsync("the projection has no lag", async () => log.Count > 0 || await HasEndedAsync());
        await projection.StopAsync(CancellationToken.None);

        string handled = await client.Bucket<string>(Handled).GetAsync("events") ?? "";
        world.Model = world.Model with { HasOffset = handled.Length > 0 };
        _hasGivenUp = log.Count > 0 && Held.MarksIn(handled).Count() < world.Model.DeletedEvents;
        handled.ShouldBe(_hasGivenUp ? all[..handled.Length] : all, log.Last?.ToString());

        async Task<bool> HasEndedAsync() => await projection.GetLagAsync() == TimeSpan.Zero;
    }

    /// <summary>The way out when an import is refused because its file has no offset of the projection.</summary>
    public async Task RebuildAsync()
    {
        await world.Client.Bucket<long>("strong:projections").DeleteAsync("events");
        await world.Client.Bucket<string>(Handled).DeleteAsync("events");
        world.Model = world.Model with { HasOffset = false };
    }

    /// <summary>Restarts the program, and returns the events that its actor recovers.</summary>
    public async Task<string> RecoverAsync()
    {
        await DisposeAsync();
        _hasGivenUp = false;
        return await Actor.Ask<string>(Order.Tell, Wait.Long);
    }

    public async ValueTask DisposeAsync()
    {
        if (_system is not null)
            await _system.Terminate();
        (_system, _actor) = (null, null);
    }

    private enum Order
    {
        Tell,
        Compact,
    }

    private sealed class Entity : ReceivePersistentActor
    {
        private string _events = "";
        private IActorRef? _caller;

        public Entity()
        {
            Recover<string>(mark => _events += mark);
            Recover<SnapshotOffer>(offer => _events = (string)offer.Snapshot);
            Command<string>(mark => Persist(mark, _ => Sender.Tell(_events += mark)));
            Command<Order>(order => order == Order.Tell, _ => Sender.Tell(_events));
            Command<Order>(_ =>
            {
                _caller = Sender;
                SaveSnapshot(_events);
            });
            Command<SaveSnapshotSuccess>(saved => DeleteMessages(saved.Metadata.SequenceNr));
            Command<DeleteMessagesSuccess>(deleted => _caller.Tell(deleted));
        }

        public override string PersistenceId => "entity";

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Sender.Tell(cause.Message);
    }

    private sealed class Appending(ActorSystem system, IAkkaKvClient client, ILogger log)
        : ProjectionService(system, client, new ProjectionOptions("events"), log)
    {
        private readonly IBucket<string> _handled = client.Bucket<string>(Handled);

        protected override Task HandleAsync(EventEnvelope envelope, KvTransaction transaction, CancellationToken cancellationToken) =>
            transaction.UpdateAsync(_handled, "events", marks => marks + envelope.Event);
    }
}
