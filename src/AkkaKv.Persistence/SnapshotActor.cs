using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence;

/// <summary>The snapshot store plugin.</summary>
internal sealed class SnapshotActor(Config config) : SnapshotStore
{
    private readonly PluginContext _plugin = PluginContext.Of(Context.System, config);
    private readonly WriteQueues _writes = new();

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _plugin.Health.CheckAsync(cancellationToken);

    protected override Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _plugin.RecoverAsync<SelectedSnapshot?>(async cancellation =>
        {
            await _writes.WhenIdle(persistenceId).WaitAsync(cancellation);
            if (await _plugin.Snapshots.LoadAsync(persistenceId, info => Matches(criteria, info), cancellation) is not { } found)
                return null;
            var metadata = new SnapshotMetadata(persistenceId, found.Info.SequenceNr, new DateTime(found.Info.Ticks, DateTimeKind.Utc));
            return new SelectedSnapshot(metadata, _plugin.Deserialize(found.Payload));
        });

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        Payload payload = _plugin.Serialize(snapshot);
        string id = metadata.PersistenceId;
        await _writes.RunAsync(id, async () =>
        {
            await _plugin.Events.RegisterAsync(_plugin.StreamOf(id), _plugin.Stopping);
            await _plugin.Snapshots.SaveAsync(id, metadata.SequenceNr, metadata.Timestamp.Ticks, payload, _plugin.Stopping);
        });
    }

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        DateTime latest = metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp;
        var criteria = new SnapshotSelectionCriteria(metadata.SequenceNr, latest, metadata.SequenceNr);
        return DeleteAsync(metadata.PersistenceId, criteria, cancellationToken);
    }

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _writes.RunAsync(
            persistenceId, () => _plugin.Snapshots.DeleteAsync(persistenceId, info => Matches(criteria, info), _plugin.Stopping));

    private static bool Matches(SnapshotSelectionCriteria criteria, SnapshotInfo info) =>
        info.SequenceNr >= criteria.MinSequenceNr && info.SequenceNr <= criteria.MaxSequenceNr
        && info.Ticks >= (criteria.MinTimestamp?.Ticks ?? 0) && info.Ticks <= criteria.MaxTimeStamp.Ticks;
}
