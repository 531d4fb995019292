using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Storage;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Node.Services;

/// <summary>The open checkpoints of a node. One that is not read expires, so that an interrupted backup holds no disk space.</summary>
internal sealed class CheckpointService(INodeStore store, TimeProvider clock) : ICheckpoints, ICheckpointBuffers
{
    private const int CheckpointsMax = 4;

    // Larger arrays would be large objects. Every few megabytes of those start a full garbage collection, which stops the commits.
    private const int ReadBytesMax = 64 << 10;

    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, OpenCheckpoint> _open = new(StringComparer.Ordinal);

    // Includes those that wait for the store's writer.
    private int _count;
    private volatile BackupProgress? _lastEnded;

    /// <summary>The open checkpoints, and the last one that has ended. Those of a follower's instants are too brief to show.</summary>
    public IReadOnlyList<BackupProgress> Progress() =>
    [
        .. _open.Values.Where(static open => open.IsWhole).Select(static open => open.ProgressAs(BackupState.Running))
            .Append(_lastEnded).OfType<BackupProgress>(),
    ];

    public async ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken = default)
    {
        var made = new TaskCompletionSource<StoreCheckpoint>(TaskCreationOptions.RunContinuationsAsynchronously);
        return Begin(made, pauses: false) is { } refusal
            ? refusal
            : await RegisterAsync(made.Task, Guid.NewGuid().ToString("n")).WaitAsync(cancellationToken);
    }

    /// <summary>Asks the store for a checkpoint, which the caller must register or discard.</summary>
    /// <param name="pauses">It is part of a cut. Its backup closes an earlier checkpoint next, so it may exceed the limit by one.</param>
    public KvError? Begin(TaskCompletionSource<StoreCheckpoint> made, bool pauses)
    {
        bool hasRoom = Interlocked.Increment(ref _count) <= CheckpointsMax + (pauses ? 1 : 0);
        if (hasRoom && store.TryBeginCheckpoint(OnMade))
            return null;
        Interlocked.Decrement(ref _count);
        return hasRoom ? NodeErrors.NoFiles(store.Identity.Node) : NodeErrors.AtLimit($"{CheckpointsMax} backups at a time");

        void OnMade(StoreCheckpoint files)
        {
            if (pauses)
                files.PauseWrites();
            made.SetResult(files);
        }
    }

    public void Discard(StoreCheckpoint files)
    {
        files.Dispose();
        Interlocked.Decrement(ref _count);
    }

    public async ValueTask<KvResult<byte[]>> ReadCheckpointAsync(
        string id, string file, long offset, CancellationToken cancellationToken = default)
    {
        var bytes = new byte[ReadBytesMax];
        return (await ReadIntoAsync(id, file, offset, bytes, cancellationToken)).TryGetValue(out PartRead? part, out KvError? error)
            ? part.Bytes == bytes.Length ? bytes : bytes[..part.Bytes]
            : error;
    }

    public async ValueTask<KvResult<PartRead>> ReadIntoAsync(
        string id, string file, long offset, Memory<byte> into, CancellationToken stop)
    {
        if (!_open.TryGetValue(id, out OpenCheckpoint? open))
            return Unknown();
        try
        {
            open.Expiry.Change(IdleMax, Timeout.InfiniteTimeSpan);
            // The caller may be a thread that serves sockets, which must not wait for the disk.
            if (await Task.Run(() => open.Files.Read(file, offset, into.Span), stop) is not { } count)
                return Unknown();
            open.MarkRead(file, count == 0 ? long.MaxValue : offset + count, clock.GetUtcNow());
            return new PartRead(count);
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
        new(Task.Run(() => Close(id, BackupState.Closed), CancellationToken.None));

    /// <summary>Runs even if the caller has stopped waiting, so that the checkpoint expires.</summary>
    /// <param name="firstSegment">The first one that a follower needs; null for all files.</param>
    public async Task<CheckpointInfo> RegisterAsync(Task<StoreCheckpoint> made, string id, uint? firstSegment = null)
    {
        StoreCheckpoint files = await made;
        if (firstSegment is { } first)
            files.ReleaseBefore(first);
        var info = new CheckpointInfo(
            id,
            store.Identity.Node,
            store.Status.Keys,
            [.. files.Files().Select(static file => new CheckpointFile(file.Name, file.Bytes, file.Tag))]);
        ITimer expiry = clock.CreateTimer(_ => Close(info.Id, BackupState.Expired), null, IdleMax, Timeout.InfiniteTimeSpan);
        _open[info.Id] = new OpenCheckpoint(info, files, expiry, clock.GetUtcNow()) { IsWhole = firstSegment is null };
        return info;
    }

    private KvResult<CheckpointInfo> Close(string id, BackupState end)
    {
        if (!_open.TryRemove(id, out OpenCheckpoint? open))
            return Unknown();
        if (open.IsWhole)
            _lastEnded = open.ProgressAs(end);
        open.Expiry.Dispose();
        Discard(open.Files);
        return open.Info;
    }

    private KvError Unknown() => NodeErrors.NoCheckpoint(store.Identity.Node);

    private sealed record OpenCheckpoint(CheckpointInfo Info, StoreCheckpoint Files, ITimer Expiry, DateTimeOffset OpenedAt)
    {
        private readonly ConcurrentDictionary<string, (long End, DateTimeOffset At)> _reads = new(
            Info.Files.Select(file => KeyValuePair.Create(file.Name, (0L, OpenedAt))), StringComparer.Ordinal);

        public required bool IsWhole { get; init; }

        public void MarkRead(string file, long end, DateTimeOffset now)
        {
            if (_reads.ContainsKey(file))
                _reads[file] = (end, now);
        }

        public BackupProgress ProgressAs(BackupState state) => new(
            OpenedAt,
            _reads.Max(static read => read.Value.At),
            Info.Files.Sum(file => Math.Min(file.Bytes, _reads[file.Name].End)),
            Info.Files.Sum(static file => file.Bytes),
            state);
    }
}
