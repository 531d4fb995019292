using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Storage;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Node.Services;

/// <summary>The open checkpoints of a node. One that is not read expires, so that an interrupted backup holds no disk space.</summary>
internal sealed class CheckpointService(INodeStore store, TimeProvider clock) : ICheckpoints
{
    private const int CheckpointsMax = 4;

    // Larger arrays would be large objects. Every few megabytes of those start a full garbage collection, which stops the commits.
    private const int ReadBytesMax = 64 << 10;

    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, OpenCheckpoint> _open = new(StringComparer.Ordinal);

    // Includes those that wait for the store's writer.
    private int _count;

    public async ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken = default)
    {
        var made = new TaskCompletionSource<StoreCheckpoint>(TaskCreationOptions.RunContinuationsAsynchronously);
        bool hasRoom = Interlocked.Increment(ref _count) <= CheckpointsMax;
        if (hasRoom && store.TryBeginCheckpoint(made.SetResult))
            return await RegisterAsync(made.Task).WaitAsync(cancellationToken);
        Interlocked.Decrement(ref _count);
        return hasRoom ? NodeErrors.NoFiles(store.Identity.Node) : NodeErrors.AtLimit($"{CheckpointsMax} backups at a time");
    }

    public async ValueTask<KvResult<byte[]>> ReadCheckpointAsync(
        string id, string file, long offset, CancellationToken cancellationToken = default)
    {
        if (!_open.TryGetValue(id, out OpenCheckpoint? open))
            return Unknown();
        try
        {
            open.Expiry.Change(IdleMax, Timeout.InfiniteTimeSpan);
            // The caller may be a thread that serves sockets, which must not wait for the disk.
            return await Task.Run(() => open.Files.Read(file, offset, ReadBytesMax), cancellationToken) is { } bytes ? bytes : Unknown();
        }
        catch (ObjectDisposedException)
        {
            return Unknown();
        }
        catch (IOException failure)
        {
            return NodeErrors.FileUnreadable(store.Identity.Node, file, failure.Message);
        }
    }

    public ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken = default) =>
        new(Task.Run(() => Close(id), CancellationToken.None));

    // Runs even if the caller has stopped waiting, so that the checkpoint expires.
    private async Task<CheckpointInfo> RegisterAsync(Task<StoreCheckpoint> made)
    {
        StoreCheckpoint files = await made;
        var info = new CheckpointInfo(
            Guid.NewGuid().ToString("n"),
            store.Identity.Node,
            store.Status.Keys,
            [.. files.Files().Select(static file => new CheckpointFile(file.Name, file.Bytes, file.Tag))]);
        _open[info.Id] = new OpenCheckpoint(info, files, clock.CreateTimer(_ => Close(info.Id), null, IdleMax, Timeout.InfiniteTimeSpan));
        return info;
    }

    private KvResult<CheckpointInfo> Close(string id)
    {
        if (!_open.TryRemove(id, out OpenCheckpoint? open))
            return Unknown();
        open.Expiry.Dispose();
        open.Files.Dispose();
        Interlocked.Decrement(ref _count);
        return open.Info;
    }

    private KvError Unknown() => NodeErrors.NoCheckpoint(store.Identity.Node);

    private sealed record OpenCheckpoint(CheckpointInfo Info, StoreCheckpoint Files, ITimer Expiry);
}
