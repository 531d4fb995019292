using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Log;

namespace AkkaKv.Backup.Following;

/// <summary>Keeps one node's copy in a continuous backup up to date.</summary>
/// <param name="inBase">The node's log when the base was made.</param>
/// <param name="bytesCopied">The bytes of later records that the copy has already.</param>
internal sealed class NodeTail(LogEnd inBase, TailWriter writer, long bytesCopied)
{
    // A restore reads all records after the base, also the superseded ones. A small store still should not need a base every minute.
    private const long TailBytesMin = 8L << 30;

    private bool _isPurged;
    private bool _isRelayed;
    private bool _hasUrlWorked;

    public string Name => inBase.Node;

    public LogPosition End => writer.End;

    /// <summary>The node's log no longer continues the copy.</summary>
    public bool IsLost { get; private set; }

    /// <summary>The size of the node's copy in the base.</summary>
    public required long BaseBytes { get; init; }

    /// <summary>Why the node needs a new base; null when it does not.</summary>
    public string? BaseReason =>
        IsLost ? $"the log of {Name} does not continue its copy"
        : _isPurged ? $"{Name} has purged its files"
        : bytesCopied + writer.BytesWritten > Math.Max(TailBytesMin, BaseBytes) ? $"the later records of {Name} are larger than its base"
        : null;

    /// <summary>Copies the records up to a cut.</summary>
    /// <param name="direct">The way by the node's URL; null if it has none.</param>
    /// <param name="relayed">The slower way through another node.</param>
    /// <returns>Why the instant must do without this node; null when the copy has reached the cut.</returns>
    /// <exception cref="IOException">The disk of the backup failed.</exception>
    public async Task<string?> CopyAsync(BackupReceipt cut, ICheckpoints? direct, ICheckpoints relayed, CancellationToken stop)
    {
        CheckpointInfo checkpoint = cut.Checkpoints.Single(one => one.Node == Name);
        LogEnd log = cut.Logs!.Single(one => one.Node == Name);

        // The relay is too slow for a busy node, so only a URL that has never worked is given up for good.
        _isRelayed &= !_hasUrlWorked;

        // A base holds the files of all members, so it would make the purge of a slower one fail.
        _isPurged = log.PurgeStamp != inBase.PurgeStamp && !cut.IsPurging;
        try
        {
            IsLost = log.Lineage != inBase.Lineage || !await writer.TryAppendAsync(new LogPosition(log.Segment, log.Offset), ReadAsync);
            return IsLost ? $"The log of {Name} does not continue its copy." : null;
        }
        catch (AkkaKvException failure) when (!failure.Error.IsAccessDenied)
        {
            return failure.Error.Detail;
        }

        async Task<int> ReadAsync(string file, long offset, Memory<byte> buffer)
        {
            if (!checkpoint.Files.Any(one => one.Name == file))
                return 0;
            PartRead? part = direct is null || _isRelayed
                ? null
                : (await direct.ReadIntoAsync(checkpoint.Id, file, offset, buffer, stop)).ValueOrDefault;
            _hasUrlWorked |= part is not null;
            if (part is null)
            {
                part = (await relayed.ReadIntoAsync(checkpoint.Id, file, offset, buffer, stop)).Value;

                // The node works, so its URL is at fault. The next reads do not wait for it again.
                _isRelayed = true;
            }

            return part.Bytes;
        }
    }
}
