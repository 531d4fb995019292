using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence;

/// <summary>The snapshot store plugin.</summary>
internal sealed class SnapshotActor : SnapshotStore
{
    private readonly PluginContext _plugin;
    private readonly PayloadCodec _codec;
    private readonly EntitySnapshots _entities;
    private readonly EntityFences _fences;
    private readonly WriteQueues<string> _writes = new();

    // The metadata of failed saves, by identity.
    private readonly ConditionalWeakTable<SnapshotMetadata, object> _failedSaves = [];

    public SnapshotActor(Config config)
    {
        // Akka names a plugin's actor by the plugin's id.
        string id = Self.Path.Name;
        (_plugin, _codec) = (PluginContext.Of(Context.System, config), new PayloadCodec(Context.System, id));
        PluginContext journal = _plugin.OfPlugin(id.Replace(".snapshot-store.", ".journal.", StringComparison.Ordinal));
        (_entities, _fences) = (new EntitySnapshots(_plugin.Snapshots, _plugin.Events, journal.Events), journal.Fences);
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _plugin.Health.CheckAsync(cancellationToken);

    protected override bool AroundReceive(Receive receive, object message)
    {
        EntityFences.Serve(Sender);
        if (message is LoadSnapshot load)
            _fences.Renew(load.PersistenceId);
        return base.AroundReceive(receive, message);
    }

    protected override Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _plugin.RecoverAsync<SelectedSnapshot?>(async cancellation =>
        {
            await _writes.WhenIdle(persistenceId).WaitAsync(cancellation);
            if (await _entities.LoadAsync(persistenceId, info => Matches(criteria, info), cancellation) is not { } found)
                return null;
            var metadata = new SnapshotMetadata(persistenceId, found.Info.SequenceNr, new DateTime(found.Info.Ticks, DateTimeKind.Utc));
            try
            {
                return new SelectedSnapshot(metadata, _codec.Deserialize(found.Payload));
            }
            catch (Exception cause) when (cause is not OutOfMemoryException)
            {
                throw PayloadCodec.Unreadable($"Snapshot {metadata.SequenceNr} of '{persistenceId}'", cause);
            }
        });

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        (EntityFence fence, Payload payload) = (_fences.Of(metadata.PersistenceId), _codec.SerializeChecked(snapshot));
        (long number, long ticks) = (metadata.SequenceNr, metadata.Timestamp.Ticks);
        await _writes.RunAsync(fence.PersistenceId, () => _entities.SaveAsync(fence, number, ticks, payload, _plugin.Stopping));
    }

    // Akka shows a failed save here, and then deletes it by its metadata.
    protected override bool ReceivePluginInternal(object message)
    {
        if (message is SaveSnapshotFailure failure)
            _failedSaves.AddOrUpdate(failure.Metadata, this);
        return false;
    }

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        // A save is stored whole or not at all, so a failed one leaves nothing to delete. The snapshot with its number is either an
        // earlier one, or this one after it has replaced that. In both cases it may be the only copy of the actor's state.
        if (_failedSaves.Remove(metadata))
            return Task.CompletedTask;
        (long number, DateTime time) = (metadata.SequenceNr, metadata.Timestamp);
        var criteria = new SnapshotSelectionCriteria(number, time == DateTime.MinValue ? DateTime.MaxValue : time, number, time);
        return DeleteAsync(metadata.PersistenceId, criteria, cancellationToken);
    }

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        EntityFence fence = _fences.Of(persistenceId);
        return _writes.RunAsync(persistenceId, () => _entities.DeleteAsync(fence, info => Matches(criteria, info), _plugin.Stopping));
    }

    private static bool Matches(SnapshotSelectionCriteria criteria, SnapshotInfo info) =>
        info.SequenceNr >= criteria.MinSequenceNr && info.SequenceNr <= criteria.MaxSequenceNr
        && info.Ticks >= (criteria.MinTimestamp?.Ticks ?? 0) && info.Ticks <= criteria.MaxTimeStamp.Ticks;
}
