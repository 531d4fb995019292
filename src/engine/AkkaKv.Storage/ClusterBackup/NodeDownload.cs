using AkkaKv.Api;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Folders;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Backup;

/// <summary>Reads a checkpoint of one node for a backup, with retries and progress.</summary>
/// <param name="direct">The way by the node's URL; null if it has none.</param>
/// <param name="relayed">The slower way through another node.</param>
internal sealed class NodeDownload(string name, ICheckpoints? direct, ICheckpoints relayed, ProgressLine progress) : IAsyncDisposable
{
    private const int AttemptsMax = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private ICheckpoints _node = direct ?? relayed;

    public string Name => name;

    /// <summary>Null until it is open.</summary>
    public CheckpointInfo? Checkpoint { get; private set; }

    /// <summary>The bytes that came over the network.</summary>
    public long BytesCopied { get; private set; }

    /// <summary>Opens a checkpoint, in the place of an earlier one.</summary>
    public async Task OpenAsync(CancellationToken cancellation)
    {
        await DisposeAsync();
        bool mayRelay = _node != relayed;
        Checkpoint = await RetryAsync(OpenOnceAsync, cancellation);
        if (Checkpoint.Node != name)
        {
            throw new AkkaKvException(new KvError(
                KvErrorCode.NoCheckpoint, $"{Checkpoint.Node} responds at the URL of {name}. Correct the URL with 'akkakv cluster move'."));
        }

        // Behind a mapping of ports or a proxy, the user reaches the cluster, but not the URLs that its members announce.
        async ValueTask<KvResult<CheckpointInfo>> OpenOnceAsync()
        {
            var opened = await OpenAtAsync(_node);
            if (opened.Error is not { IsAccessDenied: false } || !mayRelay)
                return opened;
            mayRelay = false;
            if ((await OpenAtAsync(relayed)).ValueOrDefault is not { } checkpoint)
                return opened;
            progress.Announce($"{name} is copied through another node, because its URL has failed: {opened.Error.Detail}");
            _node = relayed;
            return checkpoint;
        }

        Task<KvResult<CheckpointInfo>> OpenAtAsync(ICheckpoints way) =>
            Openings.AwaitAsync(late => way.OpenCheckpointAsync(late).AsTask(), cancellation);
    }

    /// <summary>Closes its checkpoint, and takes a later one of the node.</summary>
    public async Task ReplaceAsync(CheckpointInfo later)
    {
        await DisposeAsync();
        Checkpoint = later;
    }

    public BackupSource ToSource(BackupFolder? previous, CancellationToken cancellation) => new(
        BackupFolder.Below("", name),
        [.. Checkpoint!.Files.Select(static file => (BackupFolder.Below("", file.Name), file.Bytes, file.Tag))],
        [.. FilesIn(previous).Select(static file => (file.Name, file.Bytes, file.Tag))],
        (index, offset) => ReadAsync(index, offset, cancellation));

    // A checkpoint that cannot be closed expires.
    public async ValueTask DisposeAsync()
    {
        if (Checkpoint is not null)
            await _node.CloseCheckpointAsync(Checkpoint.Id, CancellationToken.None);
    }

    private IReadOnlyList<CheckpointFile> FilesIn(BackupFolder? backup) =>
        backup?.Manifest.Nodes.FirstOrDefault(copy => copy.Node == name)?.Files ?? [];

    private async Task<byte[]> ReadAsync(int index, long offset, CancellationToken cancellation)
    {
        string file = Checkpoint!.Files[index].Name;
        byte[] part = await RetryAsync(() => _node.ReadCheckpointAsync(Checkpoint.Id, file, offset, cancellation), cancellation);
        BytesCopied += part.Length;
        progress.Update($"{name}: file {index + 1} of {Checkpoint.Files.Count}, {Shown.Count(BytesCopied)} bytes copied");
        return part;
    }

    private async Task<T> RetryAsync<T>(Func<ValueTask<KvResult<T>>> call, CancellationToken cancellation)
        where T : class
    {
        for (int attempt = 1; ; attempt++)
        {
            if ((await call()).TryGetValue(out T? value, out KvError? error))
                return value;
            if (error.IsAccessDenied)
                throw new AkkaKvException(error);
            if (!error.Retryable || attempt == AttemptsMax)
                throw new AkkaKvException(error with { Detail = $"{error.Detail} To leave this node out, add --without {name}." });
            string reason = $"waiting for {name}, attempt {attempt} of {AttemptsMax} (--without {name} leaves it out): {error.Detail}";
            await progress.WaitAsync(reason, Pause, cancellation);
        }
    }
}
