using AkkaKv.Api;
using AkkaKv.Backup;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Cli.Tests.Backup;

public sealed class NodeDownloadTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_checkpoint_is_closed_if_the_backup_is_cancelled_while_it_opens(bool hasWorkingUrl)
    {
        using var stop = new CancellationTokenSource();
        var node = new CancellingNode(stop);
        ICheckpoints direct = hasWorkingUrl ? node : new CancellingNode(stop) { IsUnreachable = true };
        var progress = new ProgressLine(_ => { }, TimeProvider.System, TimeSpan.Zero);

        await using (var download = new NodeDownload("n", direct, relayed: hasWorkingUrl ? new CancellingNode(stop) : node, progress))
            await download.OpenAsync(stop.Token);

        node.Calls.ShouldBe(["open", "close id"]);
    }

    /// <summary>The user cancels after the node has opened a checkpoint, and before its response arrives.</summary>
    private sealed class CancellingNode(CancellationTokenSource user) : ICheckpoints
    {
        private static readonly CheckpointInfo Checkpoint = new("id", "n", Keys: 0, []);

        public bool IsUnreachable { get; init; }

        public List<string> Calls { get; } = [];

        public async ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken = default)
        {
            if (IsUnreachable)
                return new KvError(KvErrorCode.NotReady, "No route.");
            Calls.Add("open");
            await user.CancelAsync();
            cancellationToken.ThrowIfCancellationRequested();
            return Checkpoint;
        }

        public ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken = default)
        {
            Calls.Add($"close {id}");
            return new(Checkpoint);
        }

        public ValueTask<KvResult<byte[]>> ReadCheckpointAsync(string id, string file, long offset, CancellationToken cancellationToken = default) =>
            throw new NotSupportedException();
    }
}
