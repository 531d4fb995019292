namespace AkkaKv.Api;

/// <summary>Consistent copies of one node's store, for backups. The node serves requests meanwhile.</summary>
public interface ICheckpoints
{
    /// <summary>The most bytes that one read returns.</summary>
    internal const int PartBytesMax = 1 << 20;

    /// <summary>Opens a checkpoint with every write that the node has acknowledged.</summary>
    /// <remarks>Its files keep their disk space until it is closed, or until two minutes pass without a read.</remarks>
    ValueTask<KvResult<CheckpointInfo>> OpenCheckpointAsync(CancellationToken cancellationToken = default);

    /// <summary>Reads up to 1 MiB of a file from a byte offset.</summary>
    /// <returns>No bytes when only zeros follow; <see cref="KvErrorCode.NoCheckpoint"/> for an unknown checkpoint or file.</returns>
    ValueTask<KvResult<byte[]>> ReadCheckpointAsync(string id, string file, long offset, CancellationToken cancellationToken = default);

    /// <summary>Closes a checkpoint and returns its description.</summary>
    ValueTask<KvResult<CheckpointInfo>> CloseCheckpointAsync(string id, CancellationToken cancellationToken = default);
}

/// <summary>Checkpoints that read into the caller's buffer. A follower reads all that a cluster writes, so it allocates nothing.</summary>
/// <remarks>An internal member of <see cref="ICheckpoints"/> would keep proxies from implementing that interface.</remarks>
internal interface ICheckpointBuffers
{
    ValueTask<KvResult<PartRead>> ReadIntoAsync(string id, string file, long offset, Memory<byte> into, CancellationToken stop);
}

internal static class CheckpointReads
{
    /// <summary>As <see cref="ICheckpoints.ReadCheckpointAsync"/>, into the caller's buffer.</summary>
    public static async ValueTask<KvResult<PartRead>> ReadIntoAsync(
        this ICheckpoints source, string id, string file, long offset, Memory<byte> into, CancellationToken stop)
    {
        if (source is ICheckpointBuffers buffers)
            return await buffers.ReadIntoAsync(id, file, offset, into, stop).ConfigureAwait(false);
        KvResult<byte[]> read = await source.ReadCheckpointAsync(id, file, offset, stop).ConfigureAwait(false);
        if (!read.TryGetValue(out byte[]? part, out KvError? error))
            return error;
        int count = Math.Min(part.Length, into.Length);
        part.AsMemory(0, count).CopyTo(into);
        return new PartRead(count);
    }
}

/// <summary>The start of the caller's buffer has so many bytes of a file.</summary>
internal sealed record PartRead(int Bytes);

/// <summary>An open checkpoint.</summary>
/// <param name="Id">Its name in later calls.</param>
/// <param name="Node">The name of the node.</param>
/// <param name="Keys">The number of the node's keys at about that time, including deleted ones that are not reaped yet.</param>
/// <param name="Files">The files that make up the store.</param>
public sealed record CheckpointInfo(string Id, string Node, long Keys, IReadOnlyList<CheckpointFile> Files);

/// <summary>A file of a checkpoint.</summary>
/// <param name="Name">Its name, without a directory.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="Tag">Files with the same name and tag have the same content. Null when the content may still change.</param>
public sealed record CheckpointFile(string Name, long Bytes, string? Tag = null);
