using AkkaKv.Api;
using AkkaKv.Api.Backups;

namespace AkkaKv.Backup.Clusters;

/// <summary>The checkpoints of a member without a URL, through the connections between the nodes.</summary>
/// <param name="turns">Shared by all members, because the node that passes the requests on takes only a few at a time.</param>
internal sealed class RelayedCheckpoints(IBackupRelay relay, string member, SemaphoreSlim turns) : ICheckpoints
{
    /// <summary>The number of turns.</summary>
    public const int AtOnce = 2;

    public ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken = default) =>
        SendAsync(new(BackupAction.Open, [member]), static receipt => receipt.Checkpoints[0], cancellationToken);

    public ValueTask<KvResult<byte[]>> ReadCheckpointAsync(
        string id, string file, long offset, CancellationToken cancellationToken = default) =>
        SendAsync(new(BackupAction.Read, [member], id, file, offset), static receipt => receipt.Bytes!, cancellationToken);

    public ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken = default) =>
        SendAsync(new(BackupAction.Close, [member], id), static receipt => receipt.Checkpoints[0], cancellationToken);

    private async ValueTask<KvResult<T>> SendAsync<T>(BackupOrder order, Func<BackupReceipt, T> resultOf, CancellationToken cancellation)
        where T : class
    {
        await turns.WaitAsync(cancellation);
        try
        {
            KvResult<BackupReceipt> sent = await relay.SendAsync(order, cancellation);
            return sent.Error is { } error ? KvResult<T>.Failure(error) : KvResult<T>.Success(resultOf(sent.Value));
        }
        finally
        {
            turns.Release();
        }
    }
}
