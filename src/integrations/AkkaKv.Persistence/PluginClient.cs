using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;

namespace AkkaKv.Persistence;

/// <summary>Uses any journal and snapshot store by the messages that a persistent actor would send.</summary>
internal sealed class PluginClient
{
    // Akka drops a request to a plugin that has failed to start.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly ActorSystem _system;
    private readonly CancellationToken _cancellation;
    private readonly IActorRef _journal;
    private readonly IActorRef _snapshots;
    private readonly IReadJournal _queries;

    public PluginClient(ActorSystem system, PersistencePlugins plugins, CancellationToken cancellation)
    {
        (_system, _cancellation) = (system, cancellation);
        PersistenceExtension persistence = Akka.Persistence.Persistence.Instance.Apply(system);
        Config config = system.Settings.Config;
        if (Array.Find([plugins.Journal, plugins.SnapshotStore, plugins.ReadJournal], id => !config.HasPath($"{id}.class")) is { } missing)
            throw new ArgumentException($"The actor system has no plugin {missing}.");
        if (config.GetConfig($"{plugins.Journal}.event-adapter-bindings") is { IsEmpty: false })
            throw new ArgumentException($"The event adapters of {plugins.Journal} would change the events. Copy in a system without them.");
        (_journal, _snapshots) = (persistence.JournalFor(plugins.Journal), persistence.SnapshotStoreFor(plugins.SnapshotStore));
        (EventCodec, SnapshotCodec) = (new PayloadCodec(system, plugins.Journal), new PayloadCodec(system, plugins.SnapshotStore));
        _queries = system.ReadJournalFor<IReadJournal>(plugins.ReadJournal);
        if (_queries is not (ICurrentAllEventsQuery and ICurrentEventsByTagQuery and ICurrentPersistenceIdsQuery))
            throw new ArgumentException($"{plugins.ReadJournal} must have CurrentAllEvents, CurrentEventsByTag and CurrentPersistenceIds.");
    }

    public CancellationToken Cancellation => _cancellation;

    public PayloadCodec EventCodec { get; }

    public PayloadCodec SnapshotCodec { get; }

    public IAsyncEnumerable<string> Ids() => ((ICurrentPersistenceIdsQuery)_queries).CurrentPersistenceIds().RunAsAsyncEnumerable(_system);

    /// <param name="tag">Null for all events.</param>
    public IAsyncEnumerable<EventEnvelope> Events(string? tag) => (tag is null
        ? ((ICurrentAllEventsQuery)_queries).CurrentAllEvents(Offset.NoOffset())
        : ((ICurrentEventsByTagQuery)_queries).CurrentEventsByTag(tag, Offset.NoOffset())).RunAsAsyncEnumerable(_system);

    public async Task<(IPersistentRepresentation[] Events, long Highest)> ReplayAsync(string id, long from, long to, int max)
    {
        List<object> replies =
            await AskAsync(_journal, self => new ReplayMessages(from, to, max, id, self), static all => all[^1] is RecoverySuccess);
        long highest = ((RecoverySuccess)replies[^1]).HighestSequenceNr;
        return ([.. replies.OfType<ReplayedMessage>().Select(static one => one.Persistent)], highest);
    }

    public async Task<long> HighestAsync(string id) => (await ReplayAsync(id, from: 0, long.MaxValue, max: 1)).Highest;

    /// <summary>One atomic write, so that a rejected event leaves no gap before later ones.</summary>
    public Task WriteAsync(IImmutableList<IPersistentRepresentation> events) => AskAsync(
        _journal, self => new WriteMessages([new AtomicWrite(events)], self, actorInstanceId: 1), all => all.Count > events.Count);

    public Task DeleteAsync(string id, long to) => AskAsync(_journal, self => new DeleteMessagesTo(id, to, self));

    /// <summary>The newest snapshot up to a sequence number, or null.</summary>
    public async Task<SelectedSnapshot?> LoadAsync(string id, long to) => to < 0
        ? null
        : ((LoadSnapshotResult)(await AskAsync(_snapshots, _ => new LoadSnapshot(id, new SnapshotSelectionCriteria(to), to)))[0]).Snapshot;

    public Task SaveAsync(SelectedSnapshot snapshot) => AskAsync(_snapshots, _ => new SaveSnapshot(snapshot.Metadata, snapshot.Snapshot));

    private static Exception? FailureOf(object reply) => reply switch
    {
        ReplayMessagesFailure failed => failed.Cause,
        WriteMessagesFailed failed => failed.Cause,
        WriteMessageRejected failed => failed.Cause,
        DeleteMessagesFailure failed => failed.Cause,
        LoadSnapshotFailed failed => failed.Cause,
        SaveSnapshotFailure failed => failed.Cause,
        _ => null,
    };

    private async Task<List<object>> AskAsync(IActorRef plugin, Func<IActorRef, object> request, Predicate<List<object>>? areAll = null)
    {
        _cancellation.ThrowIfCancellationRequested();
        var done = new TaskCompletionSource<List<object>>(TaskCreationOptions.RunContinuationsAsynchronously);
        List<object> replies = [];
        IActorRef receiver = _system.ActorOf(Props.Create<ReplyActor>(new Action<object>(Receive)).WithDeploy(Deploy.Local));
        try
        {
            plugin.Tell(request(receiver), receiver);
            return await done.Task.WaitAsync(Timeout, TimeProvider.System, _cancellation);
        }
        finally
        {
            _system.Stop(receiver);
        }

        void Receive(object reply)
        {
            replies.Add(reply);
            if (FailureOf(reply) is { } cause)
                done.TrySetException(new IOException($"{plugin.Path.Name} has failed. {cause.Message}", cause));
            else if (areAll?.Invoke(replies) != false)
                done.TrySetResult(replies);
        }
    }

    private sealed class ReplyActor(Action<object> receive) : UntypedActor
    {
        protected override void OnReceive(object message) => receive(message);
    }
}
