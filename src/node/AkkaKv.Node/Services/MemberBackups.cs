using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Core.Node;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Node.Services;

/// <summary>Serves the requests of a backup that concern this member, and so its part of a cut. See ADR 106.</summary>
internal sealed class MemberBackups(INodeStore store, CheckpointService checkpoints, HealthService health, TimeProvider clock)
{
    private const int FollowerIdLengthMax = 64;

    private static readonly BackupReceipt Done = new([]);

    // The store continues by itself much earlier. This only frees the files of a cut whose coordinator has gone.
    private static readonly TimeSpan CutLifetime = TimeSpan.FromSeconds(3);

    // One at a time: the checkpoint of a second cut would wait for the pause of the first, and the other way round on another node.
    private PendingCut? _cut;

    public async Task<KvResult<BackupReceipt>> ServeAsync(BackupOrder order) => order switch
    {
        { Action: BackupAction.Probe } => Done,
        { Action: BackupAction.Open } => ReceiptOf(await checkpoints.OpenCheckpointAsync()),
        { Action: BackupAction.Close, Id: { } id } => ReceiptOf(await checkpoints.CloseCheckpointAsync(id)),
        { Action: BackupAction.Read, Id: { } id, File: { } file, Offset: >= 0 } => await ReadAsync(id, file, order.Offset),
        { Action: BackupAction.Pause, Id: { } id } => await PauseAsync(id),
        { Action: BackupAction.Resume, Id: { } id } => await ResumeAsync(id, order.From),
        { Action: BackupAction.Confirm, AgeMillis: >= 0 } => await Task.Run(() => Confirm(health.LastBackup, order.AgeMillis)),
        { Action: BackupAction.ConfirmInstant, AgeMillis: >= 0 } => await Task.Run(() => Confirm(health.LastInstant, order.AgeMillis)),
        { Action: BackupAction.Keep, Id: { Length: <= FollowerIdLengthMax } id } => Keep(id, FirstSegmentIn(order.From)),
        _ => new KvError(KvErrorCode.InvalidMetadata, "The request lacks the id or the file of its checkpoint, or has a negative number."),
    };

    private static KvResult<BackupReceipt> ReceiptOf(KvResult<CheckpointInfo> result) =>
        result.Error is { } error ? error : new BackupReceipt([result.Value]);

    private static KvError Continued() =>
        new(KvErrorCode.Busy, "It has continued before all members had paused. Check the load and the disks.", Retryable: true);

    private async Task<KvResult<BackupReceipt>> ReadAsync(string id, string file, long offset) =>
        (await checkpoints.ReadCheckpointAsync(id, file, offset)).TryGetValue(out byte[]? bytes, out KvError? error)
            ? Done with { Bytes = bytes }
            : error;

    private async Task<KvResult<BackupReceipt>> PauseAsync(string id)
    {
        var cut = new PendingCut(id);
        if (Interlocked.CompareExchange(ref _cut, cut, null) is not null)
            return NodeErrors.AtLimit("one pause for a backup at a time");
        if (checkpoints.Begin(cut.Made, pauses: true) is { } refusal)
        {
            TryTake(cut);
            return refusal;
        }

        _ = ExpireAsync(cut, await cut.Made.Task);
        return Done;
    }

    private async Task<KvResult<BackupReceipt>> ResumeAsync(string id, IReadOnlyDictionary<string, uint>? from)
    {
        if (Volatile.Read(ref _cut) is not { } cut || cut.Id != id || !TryTake(cut))
            return Continued();
        bool hasPaused = cut.Made.Task.IsCompleted;
        StoreCheckpoint files = await cut.Made.Task;

        // During the pause, so that no fact is newer than the checkpoint.
        LogEnd[]? logs = from is null ? null : [LogOf(files)];
        if (files.ResumeWrites() && hasPaused)
        {
            CheckpointInfo opened = await Task.Run(() => checkpoints.RegisterAsync(cut.Made.Task, id, FirstSegmentIn(from)));
            return new BackupReceipt([opened]) { Logs = logs };
        }

        checkpoints.Discard(files);
        return Continued();
    }

    private LogEnd LogOf(StoreCheckpoint files) => new(
        store.Identity.Node,
        files.Lineage,
        files.PurgeStamp,
        files.End.Segment,
        files.End.Offset,
        StoredCompleteness.MayLackWrites(name => store.TryReadFact(name, out ReadOnlyMemory<byte> value) ? value : default));

    private uint? FirstSegmentIn(IReadOnlyDictionary<string, uint>? from) =>
        from?.TryGetValue(store.Identity.Node, out uint first) is true ? first : null;

    private KvResult<BackupReceipt> Keep(string follower, uint? first) => store.Kept?.TryKeep(follower, first) switch
    {
        true => Done,
        false => NodeErrors.AtLimit($"{KeptSegments.FollowersMax} continuous backups"),
        null => NodeErrors.NoFiles(store.Identity.Node),
    };

    private async Task ExpireAsync(PendingCut cut, StoreCheckpoint files)
    {
        await Task.Delay(CutLifetime, clock);
        if (TryTake(cut))
            checkpoints.Discard(files);
    }

    private bool TryTake(PendingCut cut) => ReferenceEquals(Interlocked.CompareExchange(ref _cut, null, cut), cut);

    private static KvResult<BackupReceipt> Confirm(LastBackup last, long ageMillis)
    {
        try
        {
            last.Note(ageMillis);
            return Done;
        }
        catch (IOException failure)
        {
            return new KvError(KvErrorCode.InsufficientStorage, $"It could not save the time of the backup: {failure.Message}");
        }
    }

    private sealed record PendingCut(string Id)
    {
        public TaskCompletionSource<StoreCheckpoint> Made { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
